import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MAX_PROBLEMS } from '../adapters/process/problem-metrics.ts'
import type { ServiceProblem } from '../core/reasons/service-problems.ts'
import { ControllerMetrics } from './metrics.ts'

const SOURCES = {
  isLeader: () => true,
  queuedEvents: () => 3,
  droppedEvents: () => ({ rateLimited: 2, queueFull: 0 }),
}

async function samples(metrics: ControllerMetrics): Promise<Map<string, number>> {
  const { body } = await metrics.response()
  const lines = body.split('\n').filter((line) => line !== '' && !line.startsWith('#'))
  return new Map(
    lines.map((line) => [
      line.slice(0, line.lastIndexOf(' ')),
      Number(line.slice(line.lastIndexOf(' ') + 1)),
    ]),
  )
}

function leader(problems: readonly ServiceProblem[] = []) {
  const metrics = new ControllerMetrics()
  metrics.setSources(SOURCES)
  metrics.startTerm({ serviceWriter: { pending: 5 }, problems })
  const usage = {
    services: 2,
    assigned: { 4: 2, 6: 1 },
    retained: { 4: 0, 6: 0 },
    available: { 4: 14n, 6: 2n ** 80n },
    total: { 4: 16n, 6: 2n ** 80n + 1n },
    exhausted: { 4: true, 6: false },
  }
  metrics.setUsage(() => new Map([['a', usage]]))
  return metrics
}

test('metrics: exports the pool metrics of MetalLB with their names and label', async () => {
  const values = await samples(leader())
  for (const [name, value] of [
    ['ipv4_addresses_total', 16],
    ['ipv4_addresses_in_use_total', 2],
    ['ipv6_addresses_in_use_total', 1],
    ['addresses_in_use_total', 3],
    ['services_allocated_total', 2],
  ] as const) {
    assert.equal(values.get(`metallb_allocator_${name}{pool="a"}`), value, name)
  }
  assert.equal(values.get('bellwether_pool_exhausted{pool="a",family="ipv4"}'), 1)
  const ipv6 = values.get('metallb_allocator_ipv6_addresses_total{pool="a"}') ?? 0
  assert.ok(ipv6 >= 2 ** 80)
})

test('metrics: names a Service that has lost its address, also beside too many pending ones', async () => {
  const pending = Array.from({ length: 2 * MAX_PROBLEMS }, (_, i) => `a/${i}`)
  const metrics = leader([
    ...pending.map((service) => ({ service, reason: 'pending' }) as const),
    { service: 'shop/web', reason: 'addressLost', ip: '10.0.0.1', pool: 'a' },
  ])
  const series = [...(await samples(metrics)).keys()].filter((it) => it.includes('_problem{'))
  assert.equal(series.length, MAX_PROBLEMS)
  assert.equal(
    series[0],
    'bellwether_service_problem{service="shop/web",reason="addressLost",ip="10.0.0.1",pool="a",member=""}',
  )
})

test('metrics: drops the metrics of a deleted pool', async () => {
  const metrics = leader()
  metrics.setUsage(() => new Map())
  assert.equal(
    [...(await samples(metrics)).keys()].some((name) => name.includes('pool=')),
    false,
  )
})

test('metrics: an invalid configuration is stale, but still loaded; only the leader reports it', async () => {
  const metrics = leader()
  const bools = async () => {
    const values = await samples(metrics)
    return ['loaded', 'stale'].map((name) => values.get(`metallb_k8s_client_config_${name}_bool`))
  }
  assert.deepEqual(await bools(), [0, 0])
  metrics.setConfigurationProblems([], true)
  assert.deepEqual(await bools(), [1, 0])
  const problem = { object: 'IPAddressPool/a', path: '', message: 'wrong', transient: false }
  metrics.setConfigurationProblems([problem], false)
  assert.deepEqual(await bools(), [1, 1])
  metrics.setConfigurationProblems([{ ...problem, message: 'overlaps' }], true)
  assert.deepEqual(await bools(), [1, 0])
  metrics.setConfigurationProblems([], true)
  assert.deepEqual(await bools(), [1, 0])
  const pools = async () =>
    [...(await samples(metrics)).keys()].filter((name) => name.startsWith('metallb_allocator_'))
  assert.ok((await pools()).length > 0)
  metrics.endTerm()
  assert.deepEqual(await bools(), [undefined, undefined])
  assert.deepEqual(await pools(), [])
})

test('metrics: exports writes, latency, queues, dropped events and leadership', async () => {
  const metrics = leader()
  metrics.countWrite('services', 'ok')
  metrics.countWrite('services', 'failed')
  metrics.observeAllocation(20)
  metrics.countUpdate()
  const values = await samples(metrics)
  for (const [name, value] of [
    ['bellwether_api_writes_total{resource="services",result="ok"}', 1],
    ['metallb_k8s_client_update_errors_total', 1],
    ['metallb_k8s_client_updates_total', 1],
    ['bellwether_allocation_seconds_bucket{le="0.01"}', 0],
    ['bellwether_allocation_seconds_bucket{le="0.025"}', 1],
    ['bellwether_queue_depth{queue="services"}', 5],
    ['bellwether_queue_depth{queue="events"}', 3],
    ['bellwether_events_dropped_total{reason="rateLimited"}', 2],
    ['bellwether_leader', 1],
  ] as const) {
    assert.equal(values.get(name), value, name)
  }
})
