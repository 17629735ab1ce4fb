/** Time, memory and processor time that a load balancer takes. Rows about pods have one figure for each pod. */
import { cpus } from 'node:os'
import { setTimeout as delay } from 'node:timers/promises'
import { ADDRESS_COUNT, ALL_NODES, MAX_COUNT } from '../../src/core/config/annotations.ts'
import type { Lab } from '../support/lab/lab.ts'
import { serviceObject } from '../support/lab/product/services.ts'
import { manyServices } from './many-services.ts'
import {
  COMPONENTS,
  containerPids,
  containerTimeMs,
  residentBytes,
  workingSetBytes,
} from './pod-usage.ts'
import type { Row } from './print-table.ts'

/** V8 and glibc return unused memory late. */
const SETTLE_MS = 70_000
/** The connection filter renews its rules once a minute. */
const MEASURE_MS = 60_000

const list = (values: readonly number[], unit: string, digits = 1) =>
  `${values.map((it) => it.toFixed(digits)).join(', ')} ${unit}`
const inMiB = (bytes: readonly number[]) =>
  list(
    bytes.map((it) => it / 2 ** 20),
    'MiB',
    0,
  )

/** Returns a function for the processor time of each pod since now: in ms, divided by its argument. */
function startCounting(pods: readonly number[][]): (divisor: number) => number[] {
  const before = pods.map(containerTimeMs)
  return (divisor) => pods.map((pids, i) => (containerTimeMs(pids) - (before[i] ?? NaN)) / divisor)
}

const machineTimeMs = (): number =>
  cpus().reduce((sum, { times }) => sum + times.user + times.nice + times.sys + times.irq, 0)

const watchComponents = (lab: Lab) =>
  Promise.all(
    COMPONENTS.map(async (name) => {
      const pods = await containerPids(lab, name)
      return { name, pods, timePer: startCounting(pods) }
    }),
  ).then((all) => all.filter(({ pods }) => pods.length > 0))

export async function measureAtRest(
  lab: Lab,
  services: number,
  waitMs = SETTLE_MS,
): Promise<Row[]> {
  await delay(waitMs)
  const components = await watchComponents(lab)
  await delay(MEASURE_MS)
  return components.flatMap(({ name, pods, timePer }) => [
    [
      `${name} pods at rest, ${services} Services: processor`,
      list(timePer(MEASURE_MS / 1000), 'm'),
    ],
    ['… working set, as in `kubectl top`', inMiB(pods.map(workingSetBytes))],
    ['… resident, without child processes', inMiB(pods.map(residentBytes))],
  ])
}

/** `first`: number of Services that exist. */
export async function measureCreation(
  lab: Lab,
  namespace: string,
  first: number,
  count: number,
): Promise<Row[]> {
  const components = await watchComponents(lab)
  const machineBefore = machineTimeMs()
  const { createdS, assignedS, endpointsS, answeredS, reportedS, writes } = await manyServices(
    lab,
    namespace,
    first,
    count,
  )
  const writesText = Object.entries(writes).map(([kind, it]) => `${it.toFixed(2)} ${kind}`)
  return [
    [`${count} Services beside ${first}: first request to last answer`, list([answeredS], 's')],
    ['… to the last create, address and endpoints', list([createdS, assignedS, endpointsS], 's')],
    ['… to the last event and status', list([reportedS], 's')],
    ['… writes per Service', writesText.join(', ')],
    ...components.map(({ name, timePer }): Row => [
      `… processor time per Service, ${name} pods`,
      list(timePer(count), 'ms'),
    ]),
    ['… whole machine, with Kubernetes', list([(machineTimeMs() - machineBefore) / count], 'ms')],
  ]
}

export async function measureAllNodesCost(lab: Lab, namespace: string): Promise<Row[]> {
  const filters = await containerPids(lab, 'speaker', 'connection-filter')
  const timePer = startCounting(filters)
  const names = Array.from({ length: 7 }, (_, i) => `all-nodes-${i}`)
  const annotations = { [ADDRESS_COUNT]: '16', [ALL_NODES]: 'true' }
  const options = { annotations, spec: { externalTrafficPolicy: 'Local' } }
  await lab.kubectl('annotate', 'ipaddresspools', '-A', '--all', '--overwrite', `${MAX_COUNT}=16`)
  for (const name of names) await lab.apply(serviceObject(namespace, name, options))
  await delay(MEASURE_MS)
  const seconds = timePer(1000)
  await lab.kubectl('-n', namespace, 'delete', 'service', ...names)
  return [['connection filters, in the minute after 112 all-nodes addresses', list(seconds, 's')]]
}
