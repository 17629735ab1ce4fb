/**
 * `make bench`: measures Bellwether in a new lab and prints each result next to a reference value. Removes
 * the lab at the end.
 */
import { fileURLToPath } from 'node:url'
import { startGatewayRouter } from '../support/lab/network/gateway-router.ts'
import { Lab } from '../support/lab/lab.ts'
import { allStable, installSteady, poolYaml } from '../support/lab/product/bellwether.ts'
import { step } from '../../tools/host/progress.ts'
import { externalIp, serviceObject } from '../support/lab/product/services.ts'
import { until } from '../support/lab/timing/until.ts'
import { owner, probe } from '../support/lab/clients/vip.ts'
import { measureAllocator } from './allocator.ts'
import { printTable } from './print-table.ts'
import type { Row } from './print-table.ts'
import { measureRouteChanges } from './route-changes.ts'
import { measureRollingUpdates } from './rolling-updates.ts'

const ARP_REQUESTS = 3000
const LINK_FAILURES = 3
const ROLLING_UPDATES = 20

const lab = new Lab({ prefix: 'bwbench', proxyMode: 'nftables' })
const rows: Row[] = []

async function measureArp(ip: string): Promise<{ p50Us: number; p99Us: number; lost: number }> {
  const prober = fileURLToPath(new URL('arp-prober.ts', import.meta.url))
  const { stdout } = await lab.exec('client', [
    process.execPath,
    prober,
    'eth0',
    ip,
    `${ARP_REQUESTS}`,
  ])
  return JSON.parse(stdout) as { p50Us: number; p99Us: number; lost: number }
}

async function compareArp(ip: string): Promise<void> {
  const node = await owner(lab, ip)
  const address = `172.18.0.${2 + Number(node.slice(1))}`
  const [vip, kernel] = [await measureArp(ip), await measureArp(address)]
  const ratio = (a: number, b: number) => `${(a / b).toFixed(1)} × the kernel's`
  rows.push([
    `ARP round trip, ${ARP_REQUESTS} requests, p50`,
    `${vip.p50Us} µs (${ratio(vip.p50Us, kernel.p50Us)})`,
    `kernel ${kernel.p50Us} µs`,
  ])
  rows.push([
    '… p99',
    `${vip.p99Us} µs (${ratio(vip.p99Us, kernel.p99Us)})`,
    `kernel ${kernel.p99Us} µs`,
  ])
  rows.push(['… lost', `${vip.lost}`, `kernel ${kernel.lost}`])
}

async function measureFailovers(ip: string): Promise<void> {
  const outages: number[] = []
  for (let i = 0; i < LINK_FAILURES; i++) {
    const before = await owner(lab, ip)
    const probing = await probe(lab, ip)
    await lab.cut(before)
    await until('another owner', async () => (await owner(lab, ip)) !== before)
    await probing.answered()
    outages.push((await probing.stop()).silentMs / 1000)
    await lab.heal(before)
    await allStable(lab)
  }
  const list = outages.map((seconds) => seconds.toFixed(1)).join(', ')
  rows.push([
    `TCP outage after a link failure of the owner, ${LINK_FAILURES} runs`,
    `${list} s`,
    'MetalLB: see make bench-compare',
  ])
}

async function reportRollingUpdates(protocol: 'layer 2' | 'BGP'): Promise<void> {
  const namespace = protocol === 'BGP' ? 'bench-bgp-updates' : 'bench-updates'
  await lab.apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } })
  const annotations = protocol === 'BGP' ? { 'metallb.io/address-pool': 'bgp-pool' } : {}
  const failures = await measureRollingUpdates(lab, namespace, ROLLING_UPDATES, annotations)
  await lab.kubectl('delete', 'namespace', namespace)
  rows.push([
    `${protocol}: failed connections in a rolling update of the only pod, policy Local, ${ROLLING_UPDATES} runs`,
    failures.join(' '),
    'at most 1',
  ])
}

async function reportBgp(): Promise<void> {
  await reportRouteChanges()
  const router = await startGatewayRouter(lab)
  await reportRollingUpdates('BGP')
  await router.remove()
}

async function reportRouteChanges(): Promise<void> {
  const { p50Ms, p99Ms, memoryMiB } = await measureRouteChanges(lab)
  rows.push([
    'BGP: change of readiness to route in the router, 100 Services, 200 changes, p99',
    `${p99Ms.toFixed(0)} ms (p50 ${p50Ms.toFixed(0)} ms)`,
    'MetalLB with FRR: 3 to 8 s',
  ])
  rows.push([
    'BGP: memory of a speaker with 100 routes, above one without',
    `${memoryMiB.toFixed(0)} MiB`,
    '',
  ])
}

function reportAllocator(): void {
  for (const times of measureAllocator()) {
    rows.push([
      `allocate one of ${times.size} addresses`,
      `${times.allocateUs.toFixed(1)} µs (release and allocate: ${times.reallocateUs.toFixed(1)} µs)`,
      `plain Map ${times.mapSetUs.toFixed(2)} µs (delete and set: ${times.mapReplaceUs.toFixed(2)} µs)`,
    ])
  }
}

reportAllocator()
await lab.up()
try {
  await step('installing Bellwether', () => installSteady(lab))
  await lab.apply(poolYaml('bench', ['172.18.32.0/19']))
  await lab.apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'bench' } })
  const container = { name: 'nginx', image: 'nginx:1.27' }
  const labels = { app: 'backend' }
  await lab.apply({
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { namespace: 'bench', name: 'backend' },
    spec: {
      replicas: 3,
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers: [container] } },
    },
  })
  await lab.kubectl('-n', 'bench', 'rollout', 'status', 'deployment/backend')
  for (const name of ['first', 'second']) await lab.apply(serviceObject('bench', name, {}))
  const ip = await externalIp(lab, 'bench/first')
  await externalIp(lab, 'bench/second')
  await allStable(lab)
  await owner(lab, ip)
  await step('ARP round trips', () => compareArp(ip))
  await step(`${LINK_FAILURES} link failures`, () => measureFailovers(ip))
  await step(`${ROLLING_UPDATES} rolling updates`, () => reportRollingUpdates('layer 2'))
  await step('BGP', reportBgp)
} finally {
  await lab.down()
}
console.log(
  '\nResults of MetalLB are from an earlier run in such a lab; those of the kernel are from this run.',
)
printTable(rows)
