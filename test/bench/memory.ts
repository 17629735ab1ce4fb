/**
 * `make bench-memory`: memory and processor time of each pod that the full manifest starts, at rest with 2 Services and with
 * 1,000, in a new lab. To compare, it takes another manifest with the same names, and the docker-archives of its images.
 *
 *   node test/bench/memory.ts [SERVICES] [MANIFEST [IMAGE…]]
 */
import { readFileSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import { installFull, poolYaml, ready } from '../lab/bellwether.ts'
import { Lab } from '../lab/lab.ts'
import { startBackendOnEachNode } from '../lab/services.ts'
import { until } from '../lab/until.ts'
import { step } from '../../tools/host/progress.ts'
import { manyServices } from './many-services.ts'
import { containerPids, containerTimeMs, residentBytes, workingSetBytes } from './pod-usage.ts'
import { printTable } from './print-table.ts'

const NAMESPACE = 'bench-memory'
const FEW_SERVICES = 2
/** An address counts as new for a minute, and V8 and glibc return unused memory late. */
const SETTLE_MS = 70_000
/** The connection filter renews its rules once a minute. */
const MEASURE_MS = 60_000

const [services = '1000', manifest, ...images] = process.argv.slice(2)
const lab = new Lab({ prefix: process.env['LAB'] ?? 'bwbench', proxyMode: 'nftables' })
const rows: string[][] = [['pods', 'Services', 'resident', 'working set', 'processor']]

const toMiB = (bytes: number) => Math.round(bytes / 2 ** 20)

/** Returns a row with a value for each pod. Memory is that at the end. */
async function measurePods(component: 'controller' | 'speaker', count: number) {
  const pods = await containerPids(lab, component)
  const before = pods.map(containerTimeMs)
  const startedAt = performance.now()
  await delay(MEASURE_MS)
  const seconds = (performance.now() - startedAt) / 1000
  const millicores = pods.map((pids, i) => (containerTimeMs(pids) - (before[i] ?? NaN)) / seconds)
  return [
    component,
    `${count}`,
    `${pods.map(residentBytes).map(toMiB).join(', ')} MiB`,
    `${pods.map(workingSetBytes).map(toMiB).join(', ')} MiB`,
    `${millicores.map((it) => it.toFixed(1)).join(', ')} m`,
  ]
}

async function measure(first: number, count: number): Promise<void> {
  await step(`${count} Services`, () => manyServices(lab, NAMESPACE, first, count - first))
  await step('130 s without changes', async () => {
    await delay(SETTLE_MS)
    const both = [measurePods('controller', count), measurePods('speaker', count)]
    rows.push(...(await Promise.all(both)))
  })
}

async function install(): Promise<void> {
  if (manifest === undefined) return installFull(lab)
  for (const image of images) await lab.loadImage(image)
  await lab.apply(readFileSync(manifest, 'utf8'))
  await ready(lab)
}

await lab.up()
try {
  await step('installing', () => Promise.all([install(), startBackendOnEachNode(lab, NAMESPACE)]))
  // Webhooks may answer later than their pod is ready.
  await until('the pool', () => lab.apply(poolYaml(NAMESPACE, ['172.18.64.0/18'])))
  await measure(0, FEW_SERVICES)
  if (Number(services) > FEW_SERVICES) await measure(FEW_SERVICES, Number(services))
} finally {
  printTable(rows)
  if (process.env['KEEP_LAB'] !== '1') await lab.down()
}
