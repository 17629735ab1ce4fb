/** Stages faults for a trace on the nodes of forwarding-nodes.ts, with one more client on their segment. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, afterEach, before } from 'node:test'
import { localRequest } from '../../../../src/adapters/http/local-request.ts'
import type { CheckResult } from '../../../../src/report/explain/check-result.ts'
import { renderText } from '../../../../src/report/text/text.ts'
import type { Observations } from '../../../../src/cli/trace/checks/observations.ts'
import { addTraces, formatTraced } from '../../../../src/cli/trace/checks/traced-explanation.ts'
import { run } from '../../../../tools/host/processes.ts'
import { until } from '../../../support/lab/timing/until.ts'
import {
  NODES,
  PORT,
  VIPS,
  exec,
  hostName,
  ip,
  podOf,
  startProxies,
} from '../data-path/forwarding-network.ts'
import { folder, removeNodes, start, startNodes } from '../data-path/forwarding-nodes.ts'
import { script } from '../layer2/packet-namespaces.ts'
import { NODE_PORT } from './trace-scene.ts'
import type { Scene } from './trace-scene.ts'
import { addNetworkNamespace } from '../../../support/lab/network/network-namespace.ts'

/** Shell commands on a host: one makes a change, and the other one undoes it. */
export type Change = readonly [host: string, apply: string, undo: string]

const applied: Change[] = []

/** Lasts until the end of the test. */
export async function change(...changes: readonly Change[]): Promise<void> {
  for (const it of changes) {
    await exec(it[0], 'sh', '-ec', it[1])
    applied.unshift(it)
  }
}

export async function undoChanges(): Promise<void> {
  for (const [host, , undo] of applied.splice(0)) await exec(host, 'sh', '-ec', undo)
}

export const rule = (
  host: string,
  hook: string,
  text: string,
  family = 'inet',
  type = 'filter',
): Change => [
  host,
  `nft 'table ${family} ${type}-${hook} { chain rules { type ${type} hook ${hook} priority 0; ${text}; }; }'`,
  `nft delete table ${family} ${type}-${hook}`,
]
export const onSwitch = (text: string): Change => rule('router', 'forward', text, 'bridge')
/** `object`: of the command `ip`. */
export const added = (host: string, object: string, text: string): Change => [
  host,
  `ip ${object} replace ${text}`,
  `ip ${object} del ${text}`,
]
export const sysctl = (host: string, name: string, value: 0 | 1): Change => [
  host,
  `sysctl -qw ${name}=${value}`,
  `sysctl -qw ${name}=${1 - value}`,
]

/** Declares the hooks of a test file. */
export function createTracedNodes(): void {
  before(async () => {
    await startNodes()
    await addNetworkNamespace(hostName('local'))
    await exec('local', 'sysctl', '-qw', 'net.ipv6.conf.default.accept_dad=0')
    await exec(
      'router',
      'sysctl',
      '-qew',
      ...['ip', 'ip6'].map((it) => `net.bridge.bridge-nf-call-${it}tables=0`),
    )
    await ip(
      'router',
      `link add to-local type veth peer name eth0 netns ${hostName('local')}`,
      'link set to-local master br0 up',
    )
    await ip(
      'local',
      'link set lo up',
      'link set eth0 up',
      'addr add 10.98.0.100/24 dev eth0',
      'addr add fd98::100/64 dev eth0 nodad',
    )
    const all = [...NODES, 'local', 'client'].map((host) =>
      start(host, process.execPath, script('diagnosis/trace-process'), folder, host),
    )
    await until('the processes', () => all.every(({ stdout }) => stdout.includes('ready')))
    await until('the link', () => exec('local', 'ping', '-c1', '-W1', 'fd98::1'))
  })
  afterEach(undoChanges)
  after(async () => {
    await removeNodes()
    await run(['ip', 'netns', 'del', hostName('local')])
  })
}

/** The kernel of node a answers for the address, as its speaker would. */
export async function stage(scene: Scene, faults: readonly Change[] = []): Promise<void> {
  const { family = 4, policy = 'Cluster', pods = ['b'], bgp } = scene
  writeFileSync(join(folder, 'scene'), JSON.stringify(scene))
  await startProxies(policy, pods)
  // `moveTo` leaves static entries.
  await ip('router', 'neigh flush nud all')
  const vip =
    family === 4 ? `${VIPS[4]}/32 dev eth0` : `${VIPS[6]}/128 dev eth0 nodad preferred_lft 0`
  await change(bgp ? added('router', 'route', `${VIPS[4]} via 10.98.0.1`) : added('a', 'addr', vip))
  await exec(
    'a',
    'nft',
    `add rule ip proxy services tcp dport ${NODE_PORT} dnat to ${podOf('b', 4)}:${PORT}`,
  )
  await change(...faults)
  // Connections of earlier tests still send packets, so a host can learn a neighbor until the faults hold. Static entries stay.
  for (const host of ['local', 'router', 'a', 'b']) await ip(host, 'neigh flush all')
}

export async function connectFrom(host = 'local'): Promise<Observations> {
  const body = await localRequest({ socketPath: join(folder, `trace-${host}`) }, 120_000)
  const seen = JSON.parse(body) as Observations
  return { ...seen, traces: new Map(seen.traces) }
}

/** Returns the output of the plugin, and the place of the first verdict: `node a`, `pod`, or `none`. */
export function judge(
  seen: Observations,
  checks: readonly CheckResult[] = [],
): { text: string; place: string } {
  const objects = { service: 'default/web', addresses: [], checks, advice: '', remedies: [] }
  const traced = addTraces({ ...objects, status: 'ok' }, [seen], [])
  const { place = 'none', node = '' } = traced.traces[0] ?? {}
  return { text: renderText(formatTraced(traced)), place: `${place} ${node}`.trim() }
}
