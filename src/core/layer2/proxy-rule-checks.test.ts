import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CHECK_INTERVAL_MS, ProxyRuleChecks, MAX_CHECKED, SILENT_MS } from './proxy-rule-checks.ts'
import { VipTable } from './vip-table.ts'
import type { Vip } from './vip-table.ts'

const vips = (count: number, checkPort = 80) =>
  Array.from(
    new VipTable(
      Array.from({ length: count }, (_, i) => ({
        ip: `10.0.${i >> 8}.${i & 255}`,
        interfaces: 'all',
        checkPort,
      })),
    ),
  )

interface Result {
  /** Times at which VIPs were found to have rules. */
  readonly found: readonly number[]
  readonly checks: number
}

/** Runs all rounds up to `untilMs`. `hasRules`: whether kube-proxy knows the VIP. */
function run(
  checks: ProxyRuleChecks,
  untilMs: number,
  hasRules: (now: number, vip: Vip) => boolean,
): Result {
  const found: number[] = []
  let count = 0
  let round: readonly Vip[] = []
  for (let now = checks.nextDeadline; now <= untilMs; now = checks.nextDeadline) {
    const answered = round.filter((vip) => hasRules(now, vip))
    found.push(...answered.map(() => now))
    round = checks.nextRound(
      now,
      answered.map(({ text }) => text),
    )
    count += round.length
    assert.ok(
      round.length === 0 || checks.nextDeadline - now < 150,
      'applications would notice the check',
    )
  }
  return { found, checks: count }
}

test('layer2/proxy-rule-checks: a new VIP is pending until it answers', () => {
  const checks = new ProxyRuleChecks()
  const [vip] = vips(1)
  assert.ok(vip)
  assert.equal(checks.nextDeadline, Infinity)
  checks.update(0, [vip])
  assert.ok(checks.isPending(vip))
  const { found } = run(checks, 5000, (now) => now >= 1000)
  assert.equal(found.length, 1)
  assert.ok(found[0] !== undefined && found[0] < 1000 + 2 * CHECK_INTERVAL_MS, `${found[0]}`)
  assert.equal(checks.isPending(vip), false)
  assert.equal(checks.nextDeadline, Infinity)
  // Still in the table until it is announced.
  checks.update(2000, [vip])
  assert.equal(checks.isPending(vip), false)
  // Another Service gets the address later.
  checks.update(3000, [])
  checks.update(4000, [vip])
  assert.ok(checks.isPending(vip))
})

test('layer2/proxy-rule-checks: a thousand VIPs need few checks until kube-proxy knows them, and then half a second', () => {
  const checks = new ProxyRuleChecks()
  checks.update(0, vips(1000))
  const before = run(checks, 2000, () => false)
  assert.ok(before.checks <= 2 * (2000 / CHECK_INTERVAL_MS + 1), `${before.checks} checks`)
  const { found, checks: after } = run(checks, 3000, () => true)
  assert.equal(found.length, 1000)
  assert.ok((found.at(-1) ?? NaN) < 2500, `${found.at(-1)} ms`)
  assert.ok(after < 1000 + MAX_CHECKED)
})

test('layer2/proxy-rule-checks: VIPs whose pods do not answer this node delay no others', () => {
  const checks = new ProxyRuleChecks()
  const all = vips(20)
  const hidden = new Set(all.slice(0, 10))
  checks.update(0, all)
  const { found } = run(checks, SILENT_MS - 1, (_, vip) => !hidden.has(vip))
  assert.equal(found.length, 10)
  assert.ok((found.at(-1) ?? NaN) < 500, `${found.at(-1)} ms`)
})

test('layer2/proxy-rule-checks: the few VIPs that kube-proxy knows do not wait for thousands of newer ones', () => {
  const checks = new ProxyRuleChecks()
  const all = vips(3000)
  const known = new Set(all.slice(0, 5))
  checks.update(0, all)
  const { found } = run(checks, 4000, (now, vip) => now >= 3000 && known.has(vip))
  assert.equal(found.length, 5)
  assert.ok((found.at(-1) ?? NaN) < 3500, `${found.at(-1)} ms`)
})

test('layer2/proxy-rule-checks: where no VIP ever answers its own node, each waits for a few seconds only', () => {
  const checks = new ProxyRuleChecks()
  const all = vips(1001)
  // The proxy may serve only connections from outside.
  for (const [now, added] of [
    [0, all.slice(0, 1000)],
    [60_000, all.slice(1000)],
  ] as const) {
    checks.update(now, added)
    run(checks, now + SILENT_MS - 1, () => false)
    assert.equal(checks.size, added.length)
    run(checks, now + 1.1 * SILENT_MS, () => false)
    assert.equal(checks.size, 0)
  }
})

test('layer2/proxy-rule-checks: a VIP waits for a few seconds only, also if others have answered', () => {
  const checks = new ProxyRuleChecks()
  const [first, second] = vips(2)
  assert.ok(first && second)
  checks.update(0, [first])
  run(checks, 100, () => true)
  checks.update(1000, [first, second])
  run(checks, 1000 + SILENT_MS - 1, () => false)
  assert.ok(checks.isPending(second))
  run(checks, 1000 + 1.1 * SILENT_MS, () => false)
  assert.equal(checks.isPending(second), false)
})

test('layer2/proxy-rule-checks: a VIP that moves here while it is new waits only for the rest of its time', () => {
  const checks = new ProxyRuleChecks()
  const [moved] = vips(1)
  assert.ok(moved)
  const isPending = (now: number, ageMs: number) => {
    checks.update(now, [])
    checks.update(now, [{ ...moved, ageMs }])
    return checks.isPending(moved)
  }
  assert.ok(isPending(1000, 100), 'the first owner may not have announced it')
  assert.ok(!isPending(SILENT_MS, SILENT_MS))
})

test('layer2/proxy-rule-checks: a VIP that is not new any more waits for nothing', () => {
  const checks = new ProxyRuleChecks()
  checks.update(0, vips(1))
  const known = Array.from(new VipTable([{ ip: '10.0.0.0', interfaces: 'all' }]))
  checks.update(0, known)
  assert.equal(checks.nextDeadline, Infinity)
  assert.ok(known.every((vip) => !checks.isPending(vip)))
})

test('layer2/proxy-rule-checks: a steady stream of new VIPs gets ten rounds a second', () => {
  const checks = new ProxyRuleChecks()
  const all = vips(200)
  let lateRounds = 0
  for (let now = 0; now < 20_000; now += 10) {
    checks.update(now, all.slice(0, 1 + now / 100))
    if (now < checks.nextDeadline) continue
    checks.nextRound(now, [])
    if (now >= 10_000) lateRounds++
  }
  assert.equal(lateRounds, 100)
})
