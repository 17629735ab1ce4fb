/** Nodes on two segments, one for gossip and one for a VIP: what happens when the second fails. */
import assert from 'node:assert/strict'
import { before, test } from 'node:test'
import { timeLimit } from '../../../support/lab/timing/time-limit.ts'
import { ensureLabPackages } from '../../../../tools/host/packages.ts'
import { passes } from '../../../support/lab/timing/until.ts'
import { SecondSegment, nowMs, sendCandidates, setPort } from './second-segment.ts'
import { formatMessages, withSpeakers } from '../speaker/speakers.ts'

const VIP = '10.78.0.9'

before(ensureLabPackages)

for (const [what, interfaces] of [
  ['the only listed interface', ['eth1']],
  ['one of two listed interfaces, of which the other is missing,', ['eth1', 'eth9']],
] as const) {
  test(`netns/interface-states: ${what} loses its carrier: another node takes over, and no member is lost`, async (t) => {
    const two = [1, 2].map(() => ({ family: 4, firewall: false }) as const)
    await withSpeakers(two, (speakers) =>
      SecondSegment.with(speakers, VIP, async (segment) => {
        const names = speakers.map(({ name }) => name)
        sendCandidates(speakers, VIP, interfaces)
        await segment.answer(1, 0)

        const checkTime = timeLimit(t, 'answer of the other node after the port went down', 500)
        const downMs = nowMs()
        await setPort(1, 'down')
        const { atMs } = await segment.answer(2, downMs)
        checkTime(atMs - downMs)
        for (const { members } of speakers)
          assert.deepEqual([...members].sort(), names, formatMessages(speakers))

        const upMs = nowMs()
        await setPort(1, 'up')
        const { atMs: backMs } = await segment.answer(1, upMs)
        t.diagnostic(
          `the first node answered ${(backMs - upMs).toFixed(1)} ms after the port came up`,
        )
        await passes('both changes to be logged', () => {
          const states = speakers[0]
            ?.findLogged('interface-states-changed')
            .map(({ fields }) => fields['eth1'])
          assert.deepEqual(states?.slice(-2), ['down', undefined])
        })
      }),
    )
  })
}
