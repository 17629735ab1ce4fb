/** A cluster of one node, with each manifest, and the steps of docs/single-node.md. Each test continues the one before. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { after, before, test } from 'node:test'
import { CHART, helmBinary } from '../../../../tools/host/helm.ts'
import { must } from '../../../../tools/host/processes.ts'
import { NAMESPACE, manifest, ready } from '../../../support/lab/product/bellwether.ts'
import { cgroupFolders, findCgroupProcesses } from '../../../support/lab/cluster/cgroups.ts'
import { commandsBelow } from '../../../support/lab/product/documented.ts'
import { Lab } from '../../../support/lab/lab.ts'
import { runPluginOn } from '../../../support/lab/product/plugin.ts'
import { externalIp } from '../../../support/lab/product/services.ts'
import { reading } from '../../../support/lab/timing/readings.ts'
import { passes, until } from '../../../support/lab/timing/until.ts'
import { waitForNginx } from '../../../support/lab/clients/vip.ts'

const lab = new Lab({ prefix: 'bwone', nodes: 1, auditsRequests: true })
const NODE = 'w1'
/** Not the first address of the pool, which a Service would also get after a loss. */
const IP = '172.18.0.11'

before(() => lab.up())
after(() => lab.down())

async function runSection(page: string, heading: string): Promise<void> {
  for (const line of commandsBelow(page, heading).split('\n')) {
    // No shell removes the comment and the quotes.
    const [program, ...words] = line.replace(/ +#.*/, '').replaceAll("'", '').split(' ')
    if (program === 'kubectl') await lab.kubectl(...words)
  }
}

const applySingle = () => lab.kubectl('apply', '-f', 'manifests/bellwether-single-node.yaml')

async function changeToFull(): Promise<void> {
  await runSection('docs/single-node.md', 'Change to several nodes')
  await lab.kubectl('apply', '-f', 'manifests/bellwether-full.yaml')
}

/** Another Service has the first address for a moment. */
async function createService(): Promise<void> {
  await runSection('docs/tutorial.md', 'Create an address pool')
  await lab.kubectl('create', 'service', 'loadbalancer', 'first', '--tcp=80')
  await externalIp(lab, 'first')
  await runSection('docs/tutorial.md', 'Expose a Service')
  await externalIp(lab, 'nginx')
  await lab.kubectl('delete', 'service', 'first')
}

async function assertServed(): Promise<void> {
  await ready(lab)
  await lab.exec('client', 'ip neighbor flush all')
  await waitForNginx(lab, IP)
  assert.equal(await externalIp(lab, 'nginx'), IP)
}

function listControllers(): string[] {
  const commands = [...findCgroupProcesses(cgroupFolders(lab.prefix, NODE))].map((pid) => {
    try {
      return readFileSync(`/proc/${pid}/cmdline`, 'utf8')
    } catch {
      // The process has just ended.
      return ''
    }
  })
  return commands.filter((it) => it.includes('/app/controller.js'))
}

/** Fails if a controller without a Lease ever runs beside another one, or if the address changes. */
async function change(work: () => Promise<unknown>): Promise<void> {
  let hasSeenOne = false
  let twoWriters: readonly string[] = []
  const timer = setInterval(() => {
    const all = listControllers()
    hasSeenOne ||= all.length > 0
    if (all.length > 1 && all.some((it) => it.includes('--leader-elect=false'))) twoWriters = all
  }, 100)
  try {
    await work()
    await assertServed()
  } finally {
    clearInterval(timer)
  }
  assert.deepEqual({ hasSeenOne, twoWriters }, { hasSeenOne: true, twoWriters: [] })
}

async function drainAndUpdate(): Promise<void> {
  await change(async () => {
    await lab.kubectl('drain', NODE, '--ignore-daemonsets', '--timeout=120s')
    await lab.kubectl('uncordon', NODE)
  })
  await change(() =>
    lab.kubectl(
      '-n',
      NAMESPACE,
      'rollout',
      'restart',
      'deployment/controller',
      'daemonset/speaker',
    ),
  )
}

test('e2e/single-node: its manifest serves the tutorial, also after a drain and an update', async () => {
  await applySingle()
  await ready(lab)
  await createService()
  await assertServed()
  await drainAndUpdate()
  await passes('doctor to report no problem', async () => {
    const { exit, out } = await runPluginOn(lab, 'doctor')
    assert.equal(exit, 0, out)
  })
})

test('e2e/single-node: at rest, a minute passes without a write', async () => {
  const countWrites = () => {
    const writes = readFileSync(lab.auditLog, 'utf8')
      .split('\n')
      .filter((line) => /"verb":"(create|update|patch|delete)"/.test(line))
    reading('the last writes', writes.slice(-5).join('\n'))
    return writes.length
  }
  let last = { count: countWrites() || assert.fail('no request is logged'), at: Date.now() }
  await until(
    'a minute without a write',
    () => {
      const count = countWrites()
      if (count !== last.count) last = { count, at: Date.now() }
      return Date.now() - last.at > 60_000
    },
    { timeoutMs: 180_000 },
  )
})

test('e2e/single-node: the full manifest replaces it, and blocks no drain', async () => {
  await change(changeToFull)
  await drainAndUpdate()
})

test('e2e/single-node: the plain manifest blocks no drain', async () => {
  await lab.apply(manifest())
  await ready(lab)
  await drainAndUpdate()
})

test('e2e/single-node: its manifest replaces two controllers, and the way back ignores their Lease', async () => {
  await change(applySingle)
  await change(changeToFull)
})

test('e2e/single-node: the chart takes the example values, and drops them again', async () => {
  const binary = await helmBinary()
  const upgrade = (...values: string[]) =>
    must(
      [
        binary,
        'upgrade',
        '--install',
        '--create-namespace',
        '-n',
        NAMESPACE,
        'bellwether',
        CHART,
      ].concat('--set=image.repository=localhost/bellwether', values),
      { env: { KUBECONFIG: lab.kubeconfig } },
    )
  const single = '--values=examples/single-node-values.yaml'
  await lab.kubectl('delete', 'service', 'nginx')
  await lab.kubectl('delete', '-f', 'manifests/bellwether-full.yaml', '--ignore-not-found')
  await upgrade('--set=connectionForwarding=true,deadNodes=protect')
  await ready(lab)
  await createService()
  await change(() => upgrade('--reset-then-reuse-values', single))
  const controllers = listControllers()
  assert.deepEqual(
    controllers.map((it) => it.includes('--leader-elect=false')),
    [true],
    `controllers: ${JSON.stringify(controllers)}`,
  )
  await drainAndUpdate()
  await change(async () => {
    await upgrade('--reset-then-reuse-values', '--set=controller.replicas=0')
    await passes('the end of the controller', () => assert.deepEqual(listControllers(), []))
    await upgrade('--reset-values')
  })
})
