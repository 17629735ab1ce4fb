import assert from 'node:assert/strict'
import { test } from 'node:test'
import { EventRecorder } from '../../adapters/kubernetes/event-recorder.ts'
import { EVENTS, PODS } from '../../ports/resources.ts'
import { MemoryLog } from '../../../test/fakes/memory-log.ts'
import { FakeClock, flushPromises } from '../../../test/fakes/clock.ts'
import { FakeCluster } from '../../../test/fakes/cluster.ts'
import { parseSpeakerOptions } from '../config/options.ts'
import { reportMissingSecret } from './missing-secret-event.ts'

const ARGS = ['--namespace=metallb-system', '--node-name=w1', '--pod-name=speaker-1']

async function setUp() {
  const parsed = parseSpeakerOptions([...ARGS, '--ml-secret-key-path=/nowhere'], {})
  const missing = parsed.ok ? undefined : parsed.missingSecret
  assert.ok(!parsed.ok && missing)
  const cluster = new FakeCluster()
  const clock = new FakeClock()
  const recorder = new EventRecorder({
    cluster,
    clock,
    log: new MemoryLog(),
    component: 'metallb-speaker',
    host: 'w1',
  })
  const metadata = { namespace: 'metallb-system', name: 'speaker-1' }
  await cluster.create(PODS, { metadata })
  const report = () => reportMissingSecret(missing, cluster, recorder, clock)
  return { cluster, clock, report, problems: parsed.problems }
}

test("speaker/missing-secret-event: records an event on the speaker's pod", async () => {
  const { cluster, report, problems } = await setUp()
  await report()
  const [event, ...others] = await cluster.list(EVENTS, { namespace: 'metallb-system' })
  assert.deepEqual(others, [])
  const message =
    'memberlist secret: file /nowhere/secretkey is missing; the controller creates the Secret, check that it runs'
  assert.partialDeepStrictEqual(event, {
    type: 'Warning',
    reason: 'GossipSecretMissing',
    message,
    involvedObject: { kind: 'Pod', name: 'speaker-1' },
  })
  assert.deepEqual(problems, [message])
})

test('speaker/missing-secret-event: stops waiting for the API server after 2 s', async () => {
  const { cluster, clock, report } = await setUp()
  cluster.gate = new Promise(() => undefined)
  let isDone = false
  void report().then(() => (isDone = true))
  await clock.advance(1999)
  await flushPromises()
  assert.equal(isDone, false)
  await clock.advance(1)
  assert.equal(isDone, true)
})

for (const [what, args, missing] of [
  ['not missing without --ml-secret-key-path', ARGS, false],
  ['missing if the file does not exist', [...ARGS, '--ml-secret-key-path=/nowhere'], true],
] as const) {
  test(`speaker/missing-secret-event: ${what}`, () => {
    const parsed = parseSpeakerOptions(args, {})
    assert.equal(!parsed.ok && parsed.missingSecret !== undefined, missing)
  })
}
