/**
 * Command line of the lab:
 *
 *   node test/support/lab/cli.ts up [--nodes 3] [--proxy-mode mixed|iptables|nftables|ipvs] [--second-control-plane]
 *   node test/support/lab/cli.ts down | status
 *   node test/support/lab/cli.ts exec HOST COMMAND…     (a single argument is run by the shell)
 *   node test/support/lab/cli.ts load COMMIT            (the image of a former release)
 *
 * Set LAB=prefix in the environment to use a second lab; the default prefix is `bw`.
 */
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { parseArgs } from 'node:util'
import { parseProxyMode } from './cluster/context.ts'
import { run } from '../../../tools/host/processes.ts'
import { imageOf, releaseImage } from './software/former-releases.ts'
import { orCleanUp } from '../../../tools/host/interruption.ts'
import { Lab } from './lab.ts'
import { needRoot } from '../../../tools/host/processes.ts'
import { namespace } from './network/topology.ts'
import { describeCache } from '../../../tools/host/cache.ts'
import { withoutProxies } from '../../../tools/host/environment.ts'
import { reportFailure } from '../../../tools/host/failure.ts'
import { root } from '../runner/machine.ts'
import { printExports } from './cluster/user-commands.ts'

const COMMANDS: Readonly<Record<string, (args: string[]) => Promise<void> | void>> = {
  async up(args) {
    const lab = new Lab(parseOptions(args))
    const lack = await root()
    if (lack !== undefined) throw new Error(`The lab needs ${lack}.`)
    await lab.up()
    await printExports(lab)
  },
  async down() {
    await new Lab().down()
    console.log(describeCache())
  },
  status: () => console.log(new Lab().status()),
  exec,
  load,
}

function parseOptions(args: string[]): ConstructorParameters<typeof Lab>[0] {
  const { values } = parseArgs({
    args,
    options: {
      nodes: { type: 'string', default: '3' },
      'proxy-mode': { type: 'string', default: 'mixed' },
      'second-control-plane': { type: 'boolean', default: false },
    },
  })
  const nodes = Number(values.nodes)
  if (!(Number.isInteger(nodes) && nodes >= 1 && nodes <= 90)) {
    throw new Error(`--nodes: expected 1 to 90, got ${values.nodes}`)
  }
  const proxyMode = parseProxyMode(values['proxy-mode'])
  return { nodes, proxyMode, secondControlPlane: values['second-control-plane'] }
}

async function load([commit = '']: string[]): Promise<void> {
  if (
    !/^[\da-f]{7,40}$/.test(commit) ||
    (await run(['git', 'cat-file', '-e', commit])).code !== 0
  ) {
    throw new Error(`load: expected the hash of a commit of this repository, got "${commit}"`)
  }
  needRoot()
  const lab = new Lab()
  if (!existsSync(lab.kubeconfig)) throw new Error(`no lab ${lab.prefix}: run make lab first`)
  await orCleanUp(async () => lab.loadImage(await releaseImage(commit)))
  console.log(`the nodes have ${imageOf(commit)}`)
}

/** Runs a command in a host with the terminal of the caller, so that interactive shells work. */
function exec([host, ...command]: string[]): void {
  if (host === undefined || command.length === 0) throw new Error('exec: expected HOST and COMMAND')
  const line = command.length === 1 ? (command[0] ?? '') : command
  needRoot()
  const lab = new Lab()
  if (!existsSync(`/var/run/netns/${namespace(lab.prefix, host)}`)) {
    throw new Error(`no host ${host} in lab ${lab.prefix}: ${lab.status()}`)
  }
  const [file = '', ...args] = lab.commandIn(host, line)
  const env = {
    ...withoutProxies(),
    KUBECONFIG: lab.hostKubeconfig,
    LAB_KUBECONFIG: lab.hostKubeconfig,
  }
  const { status, error } = spawnSync(file, args, { stdio: 'inherit', env })
  if (error !== undefined) throw error
  process.exitCode = status ?? 1
}

await reportFailure(async () => {
  const [name = '', ...args] = process.argv.slice(2)
  const command = COMMANDS[name]
  if (command === undefined) throw new Error(`expected one of ${Object.keys(COMMANDS).join(', ')}`)
  await command(args)
})
