import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ProxyRuleMonitor, MAX_UNFORWARDED } from './proxy-rule-monitor.ts'
import type { ProxyRuleResult } from './proxy-rule-monitor.ts'

const IPS = Array.from({ length: 20 }, (_, i) => `10.0.0.${i + 10}`)

/** Runs the rounds until `untilMs`. Returns the times at which `unforwarded` changed, and the number of checks. */
function run(
  monitor: ProxyRuleMonitor,
  [from, until]: readonly [number, number],
  own: readonly string[],
  resultOf: (ip: string, now: number) => ProxyRuleResult,
): { readonly changes: readonly number[]; readonly checks: number } {
  const changes: number[] = []
  let checks = 0
  for (let now = from; now < until; now += monitor.intervalMs) {
    const round = monitor.nextRound(now, own, (ip) => IPS.includes(ip))
    checks += round.length
    const before = new Set(monitor.unforwarded)
    monitor.update(
      now,
      round.map((ip) => [ip, resultOf(ip, now)] as const),
    )
    if (before.symmetricDifference(monitor.unforwarded).size > 0) changes.push(now)
  }
  return { changes, checks }
}

test('diagnosis/proxy-rule-monitor: reports an address whose rules are gone, after several checks', () => {
  const monitor = new ProxyRuleMonitor()
  const own = IPS.slice(0, 3)
  run(monitor, [0, 30_000], own, () => 'forwarded')
  const lost = (ip: string) => (ip === own[1] ? 'missing' : 'forwarded')
  const { changes } = run(monitor, [30_000, 60_000], own, lost)
  assert.deepEqual([...monitor.unforwarded], [own[1]])
  assert.ok(changes.length === 1 && (changes[0] ?? NaN) <= 45_000, changes.join())
})

test('diagnosis/proxy-rule-monitor: one failed check, and pods that do not answer, report nothing', () => {
  const monitor = new ProxyRuleMonitor()
  const results: ProxyRuleResult[] = ['forwarded', 'missing', 'forwarded', 'unknown', 'unknown']
  let i = 0
  run(monitor, [0, 300_000], IPS.slice(0, 1), () => results[i++ % results.length] ?? 'unknown')
  assert.ok(i > 20)
  assert.equal(monitor.unforwarded.size, 0)
})

test('diagnosis/proxy-rule-monitor: the rules of a new address may be late', () => {
  const monitor = new ProxyRuleMonitor()
  const { changes } = run(monitor, [0, 60_000], IPS.slice(0, 1), () => 'missing')
  assert.ok(changes.length === 1 && (changes[0] ?? NaN) >= 30_000, changes.join())
})

test('diagnosis/proxy-rule-monitor: an address that another node has by now is checked rarely, until its rules are back', () => {
  const monitor = new ProxyRuleMonitor()
  const own = IPS.slice(0, 1)
  run(monitor, [0, 40_000], own, () => 'missing')
  assert.equal(monitor.unforwarded.size, 1)
  const { checks } = run(monitor, [100_000, 400_000], [], () => 'unknown')
  assert.ok(checks <= 6, `${checks} checks`)
  assert.equal(monitor.unforwarded.size, 1)
  run(monitor, [500_000, 510_000], [], () => 'forwarded')
  assert.equal(monitor.unforwarded.size, 0)
})

test('diagnosis/proxy-rule-monitor: forgets an address that no Service has any more', () => {
  const monitor = new ProxyRuleMonitor()
  run(monitor, [0, 40_000], ['192.0.2.1', ...IPS.slice(0, 1)], () => 'missing')
  assert.deepEqual([...monitor.unforwarded], IPS.slice(0, 1))
})

test('diagnosis/proxy-rule-monitor: finds within a minute that all rules are gone, with few checks before', () => {
  const monitor = new ProxyRuleMonitor()
  const { checks } = run(monitor, [0, 600_000], IPS, () => 'forwarded')
  assert.ok(checks <= 8 * 60, `${checks} checks`)
  run(monitor, [600_000, 660_000], IPS, () => 'missing')
  assert.ok(monitor.unforwarded.size > MAX_UNFORWARDED[4])
})

test('diagnosis/proxy-rule-monitor: rules that are back count, also if the pods do not answer this node', () => {
  const own = IPS.slice(0, 1)
  for (const after of ['unanswered', 'unknown'] as const) {
    const monitor = new ProxyRuleMonitor()
    run(monitor, [0, 20_000], own, () => 'unanswered')
    run(monitor, [20_000, 21_000], own, () => 'missing')
    run(monitor, [23_000, 300_000], own, () => after)
    assert.equal(monitor.unforwarded.size, 0, after)
  }
})

test('diagnosis/proxy-rule-monitor: single failed checks do not add up between those that show nothing', () => {
  const monitor = new ProxyRuleMonitor()
  let i = 0
  const { changes } = run(monitor, [0, 3_600_000], IPS.slice(0, 1), () =>
    i++ % 10 === 0 ? 'missing' : 'unknown',
  )
  assert.deepEqual(changes, [])
})
