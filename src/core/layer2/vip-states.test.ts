import assert from 'node:assert/strict'
import { test } from 'node:test'
import { VipStates } from './vip-states.ts'
import type { VipPhase } from './vip-states.ts'

const ip = '10.0.0.9'
const VIP = { ip, interfaces: 'all' } as const

const EVENTS = {
  own: (it) => it.set(VIP),
  ownNew: (it) => it.set({ ...VIP, probeFirst: true }),
  release: (it) => it.set({ ...VIP, releasing: true }),
  remove: (it) => it.remove(ip),
  announced: (it) => it.onAnnounced(it.vips.getByText(ip) ?? assert.fail(), 0),
  claimed: (it) => it.onClaimed(ip),
  hostFound: (it) => it.setForeignHost(ip, true),
  hostGone: (it) => it.setForeignHost(ip, false),
} satisfies Record<string, (states: VipStates) => unknown>

const CASES: [events: (keyof typeof EVENTS)[], phase: VipPhase, withYield?: VipPhase][] = [
  [['ownNew', 'release', 'own'], 'takingOver'],
  [['ownNew', 'announced', 'hostFound', 'ownNew'], 'answering', 'yielded'],
  [['ownNew', 'hostFound', 'remove', 'ownNew'], 'leftToHost'],
  [['ownNew', 'hostFound', 'remove', 'hostGone'], 'absent'],
  [['ownNew', 'hostFound', 'hostGone'], 'probing'],
  [['ownNew', 'hostFound', 'own'], 'takingOver', 'yielded'],
  [['own', 'announced', 'hostFound', 'release'], 'releasing', 'withdrawn'],
  [['own', 'announced', 'hostFound', 'release', 'own'], 'answering', 'yielded'],
  [['own', 'announced', 'release', 'claimed', 'release'], 'takenOver'],
  [['own', 'announced', 'claimed'], 'answering'],
]

for (const [events, phase, withYield = phase] of CASES) {
  test(`layer2/vip-states: ${events.join(', ')} → ${phase}`, () => {
    const phases = [false, true].map((yields) => {
      const states = new VipStates(yields)
      for (const event of events) EVENTS[event](states)
      assert.equal(states.vips.size, phase === 'absent' ? 0 : 1)
      return states.phaseOf(ip)
    })
    assert.deepEqual(phases, [phase, withYield])
  })
}
