/** The monitors of an owner that loses its rules (w1) and of another candidate (w2). */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeClock } from '../../../test/fakes/clock.ts'
import { searchOwners } from '../../../test/fakes/owner-views.ts'
import { PODS, service } from '../../../test/fakes/services.ts'
import type { ProxyRuleResult } from '../../core/diagnosis/proxy-rule-monitor.ts'
import { PeerEvidence } from '../../core/diagnosis/peer-evidence.ts'
import { NO_CHECK_RESULTS } from '../../core/memberlist/check-results.ts'
import { formatIp } from '../../core/net/ip.ts'
import type { OwnerView } from '../messages/messages.ts'
import { AddressMonitor } from './address-monitor.ts'

/** One more than a node can publish, each in its own namespace. */
const IPS = Array.from({ length: 13 }, (_, i) => `10.0.0.${100 + i}`)
const LAST = '10.0.0.112'

/** Returns the addresses that w1 has given up after `ms`. `resultOf`: on w2; undefined: it is no candidate. */
async function loseRules(
  ms: number,
  resultOf: (ip: string, round: number) => ProxyRuleResult | undefined,
) {
  const clock = new FakeClock()
  const all = IPS.map((ip): OwnerView => ({
    service: ip,
    ip,
    owner: 'w1',
    state: 'owned',
    why: '',
  }))
  const members = ['w1', 'w2'].map((name) => ({ name, checks: { ...NO_CHECK_RESULTS } }))
  let ofOwner: ProxyRuleResult = 'forwarded'
  let givenUp: readonly string[] = []
  const receivers = members.map(({ name: self, checks }) => {
    const evidence = new PeerEvidence(self, (ip) => (resultOf(ip, 0) ? ['w1', 'w2'] : ['w1']))
    let round = 0
    const check = (ip: string) => (self === 'w1' ? ofOwner : (resultOf(ip, round) ?? 'unknown'))
    const monitor: AddressMonitor = new AddressMonitor({
      clock,
      self,
      evidence,
      owners: searchOwners(() => all),
      table: {
        homedHere: new Set(),
        keys: () => IPS,
        find: (ip) => ({
          service: service('web', { ingress: [ip], namespace: ip }),
          endpoints: PODS,
        }),
      },
      check(vips) {
        round++
        monitor.setResults(vips.map(({ ip }) => [ip, check(ip)]))
      },
      isProxied: () => true,
      onForwarded: (ips) => (checks.forwarded = ips),
      onChange({ isBroken, unforwarded, unconfirmed }) {
        checks.missing = unconfirmed
        givenUp = isBroken ? IPS : unforwarded.map(formatIp)
      },
    })
    monitor.start()
    return () => evidence.update(members, clock.now()) && monitor.checkSoon()
  })
  await clock.advance(15_000)
  ofOwner = 'missing'
  for (let left = ms; left > 0; left -= 1000) {
    await clock.advance(1000)
    for (const receive of receivers) receive()
  }
  return givenUp
}

test('speaker/address-witness: rules on another node are evidence, also if no pod accepts its check', async () => {
  for (const result of ['forwarded', 'unanswered', 'refused'] as const) {
    assert.deepEqual(await loseRules(30_000, () => result), IPS, result)
  }
  for (const result of ['missing', 'unknown'] as const) {
    assert.deepEqual(await loseRules(180_000, () => result), [], result)
  }
})

test('speaker/address-witness: a single check without an answer is no evidence', async () => {
  assert.deepEqual(
    await loseRules(60_000, (_, round) => (round % 2 ? 'unanswered' : 'missing')),
    [],
  )
})

test('speaker/address-witness: addresses without another candidate delay no other', async () => {
  assert.deepEqual(await loseRules(30_000, (ip) => (ip === LAST ? 'forwarded' : undefined)), [LAST])
})

test('speaker/address-witness: addresses that no node forwards take turns with the others', async () => {
  assert.deepEqual(await loseRules(90_000, (ip) => (ip === LAST ? 'forwarded' : 'missing')), [LAST])
})
