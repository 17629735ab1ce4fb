/**
 * `node test/bench/forwarding-table.ts`, as root: processor time of the connection filter and its
 * `nft` for 5,000 addresses on 10 nodes, when it gets them all, and when it gets one route.
 * The tables come from the speaker's planner. The filter has a network namespace without kube-proxy.
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { connectionFilter } from '../../src/adapters/http/connection-filter.ts'
import { must } from '../../tools/host/processes.ts'
import { TestRecords } from '../fakes/address-records.ts'
import { inNamespace } from '../kernel/netns/layer2/packet-namespaces.ts'
import { Running } from '../support/lab/clients/running.ts'
import { addNetworkNamespace } from '../support/lab/network/network-namespace.ts'
import { until } from '../support/lab/timing/until.ts'
import { ipv4 } from './large-cluster/nodes.ts'
import { printTable } from './print-table.ts'

const ADDRESSES = 5000
const NODES = 10
const RUNS = 20
/** Of the times in /proc/PID/stat. */
const TICK_MS = 10
const NAMESPACE = `bwt-${process.pid}`

const pathOf = (path: string) => fileURLToPath(new URL(`../../${path}`, import.meta.url))
const ips = Array.from({ length: ADDRESSES }, (_, i) => ipv4('10.1', i))

/** Each node is named by its address. */
function planRoutes() {
  const records = new TestRecords(ipv4('10.0', 1))
  ips.forEach((ip, i) => records.setOwners([ip], ipv4('10.0', 1 + (i % NODES)), 0))
  return records.plan(0)
}

async function measure(socket: string, pid: number | undefined): Promise<void> {
  /** With the time of the children that have ended. */
  const processorMs = () => {
    const [, fields = ''] = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')
    return fields
      .split(' ', 15)
      .slice(11)
      .reduce((sum, it) => sum + TICK_MS * Number(it), 0)
  }
  const filter = connectionFilter(socket)
  const common = { interfaces: ['eth0'] }
  const table = { ...common, ...planRoutes(), nodes: [], hasDeadline: true }
  const own = {
    ...common,
    addresses: ips,
    node: ['10.0.0.1'],
    prefixes: [],
    egress: [],
    cluster: [],
  }
  const routeOf = (i: number) => ({ ip: ipv4('10.2', i), nodes: ['10.0.0.2'], udp: 1 })
  const requests: Record<string, (count: number) => Promise<unknown>> = {
    'the whole table': () => filter.setTable(table),
    'one more route': (i) => filter.changeRoutes({ routes: [routeOf(i)], removed: [] }),
    'all own addresses': () => filter.setOwnAddresses(own),
  }
  await until('the filter', () => filter.fetchRoutes())
  const rows = [[`mean of ${RUNS} requests`, 'processor time', 'until the answer']]
  for (const [title, send] of Object.entries(requests)) {
    const [usedMs, startedAt] = [processorMs(), performance.now()]
    for (let i = 0; i < RUNS; i++) await send(i)
    const times = [processorMs() - usedMs, performance.now() - startedAt]
    rows.push([title, ...times.map((ms) => `${(ms / RUNS).toFixed(0)} ms`)])
  }
  printTable(rows)
}

const folder = mkdtempSync(join(tmpdir(), 'bellwether-bench-'))
const socket = join(folder, 'socket')
const manifest = readFileSync(pathOf('manifests/connection-filter/connection-filter.yaml'), 'utf8')
const argv = [process.execPath, ...(manifest.match(/(?<=- )--\S+/g) ?? [])]
await addNetworkNamespace(NAMESPACE)
const running = new Running(
  inNamespace(NAMESPACE, ...argv, pathOf('src/connection-filter/main.ts'), socket),
)
try {
  await must(inNamespace(NAMESPACE, 'ip', 'link', 'add', 'eth0', 'type', 'veth'))
  await measure(socket, running.pid)
} finally {
  await running.stop('SIGKILL')
  await must(['ip', 'netns', 'delete', NAMESPACE])
  rmSync(folder, { recursive: true })
}
