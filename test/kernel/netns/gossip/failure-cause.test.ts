/**
 * Failure causes that the detector reports. A firewall drops TCP connections, so only host probes by ARP or
 * neighbor discovery show whether the node of a lost speaker lives. test/simulation/gossip/failure-detector.test.ts limits the times.
 */
import assert from 'node:assert/strict'
import { before, test } from 'node:test'
import { STEADY } from '../../../../src/core/failure-detector/detector-profiles.ts'
import { ensureLabPackages } from '../../../../tools/host/packages.ts'
import { until } from '../../../support/lab/timing/until.ts'
import { disconnect, formatMessages, withSpeakers } from '../speaker/speakers.ts'
import type { Speaker } from '../speaker/speakers.ts'

before(ensureLabPackages)

/**
 * On a busy machine the monitors restart their timeouts after each process pause. The suspicion timeout of memberlist
 * could then end first, without a cause. Here it is longer than the test.
 */
const profile = { suspicionMult: 1000 }

/** The first speaker accepts connections, so that the others can join. */
const threeSpeakers = (family: 4 | 6) =>
  [false, true, true].map((firewall) => ({ family, firewall, profile }))

/** The first host probe is by TCP. Behind a firewall, the first answer comes only with the second probe, 2 s later. */
async function awaitHostAnswers(victim: Speaker, monitors: readonly Speaker[]): Promise<void> {
  for (const monitor of monitors) {
    await until(`${victim.name} to answer a host probe of ${monitor.name}`, async () => {
      const { members } = await monitor.view()
      return members.find(({ name }) => name === victim.name)?.monitoring?.answersHostProbes
    })
  }
}

/** Runs `fault` and returns the first failure cause that another speaker logs, and after how many ms. */
async function fail(
  victim: Speaker,
  others: readonly Speaker[],
  fault: () => unknown,
): Promise<{ readonly cause: string; readonly ms: number }> {
  await awaitHostAnswers(victim, others)
  const since = performance.now()
  await fault()
  await until(
    `all others to consider ${victim.name} dead`,
    () => others.every(({ members }) => !members.includes(victim.name)),
    { everyMs: 10 },
  )
  const deaths = others
    .flatMap((speaker) => speaker.findLogged('member-dead'))
    .filter(({ fields, at }) => fields['member'] === victim.name && at >= since)
  assert.ok(deaths.length > 0, `not found by the fast detector:\n${formatMessages(others)}`)
  const first = deaths.reduce((a, b) => (a.at < b.at ? a : b))
  return { cause: String(first.fields['cause']), ms: first.at - since }
}

for (const family of [4, 6] as const) {
  test(`netns/failure-cause: IPv${family}: a disconnected node is nodeGone`, async (t) => {
    await withSpeakers(threeSpeakers(family), async ([first, second, victim]) => {
      assert.ok(first && second && victim)
      const { cause, ms } = await fail(victim, [first, second], () =>
        disconnect(victim, 'nomaster'),
      )
      t.diagnostic(`${cause} after ${ms.toFixed()} ms`)
      assert.equal(cause, 'nodeGone', formatMessages([first, second]))
      assert.ok(ms >= STEADY.nodeTimeoutMs, `${ms} ms\n${formatMessages([first, second])}`)
    })
  })

  test(`netns/failure-cause: IPv${family}: a paused speaker is speakerSilent, a killed one speakerGone`, async (t) => {
    await withSpeakers(threeSpeakers(family), async ([first, second, victim]) => {
      assert.ok(first && second && victim)
      const stopped = await fail(victim, [first, second], () => victim.signal('SIGSTOP'))
      t.diagnostic(`${stopped.cause} after ${stopped.ms.toFixed()} ms`)
      assert.equal(stopped.cause, 'speakerSilent', formatMessages([first, second]))
      assert.ok(
        stopped.ms >= STEADY.speakerTimeoutMs - STEADY.pingIntervalMs,
        `${stopped.ms} ms\n${formatMessages([first, second])}`,
      )
      const killed = await fail(second, [first], async () => {
        // The kernel may close the port seconds after the signal. Until then, the speaker is silent.
        await first.pause()
        await second.stop()
        first.signal('SIGCONT')
      })
      assert.equal(killed.cause, 'speakerGone', formatMessages([first]))
    })
  })
}

test('netns/failure-cause: a speaker without a carrier does not suspect the other one', async () => {
  const two = threeSpeakers(4).slice(0, 2)
  await withSpeakers(two, async ([first, victim]) => {
    assert.ok(first && victim)
    const { cause } = await fail(victim, [first], () => disconnect(victim, 'down'))
    assert.equal(cause, 'nodeGone', formatMessages([first]))
    const suppressed = () =>
      victim.findLogged('suspicion-suppressed').map(({ fields }) => fields['reason'])
    await until('the suspicion to be suppressed', () => suppressed().includes('noCarrier'))
    assert.deepEqual(victim.findLogged('member-dead'), [])
  })
})
