import assert from 'node:assert/strict'
import { test } from 'node:test'
import { problems } from '../../../test/fakes/doctor.ts'
import { view } from '../../../test/fakes/snapshot.ts'

const SINCE = '2026-01-02T03:00:00Z'
const ESTABLISHED = { peer: 'router', established: true, since: SINCE }
const IN_VIEW = { peer: 'router', state: 'established', since: Date.parse(SINCE), problems: [] }
const spec = {
  myASN: 1,
  peerASN: 2,
  peerAddress: '10.9.0.1',
  enableGracefulRestart: true,
  bfdProfile: 'fast',
}

/** Returns the problems of a cluster whose w3 has these sessions in its ConfigurationState, and in its view. */
const problemsWith = (written: readonly object[], inView: unknown): string[] =>
  problems(
    {},
    {
      bgpPeers: [{ metadata: { name: 'router' }, spec }],
      configurationStates: ['w1', 'w2', 'w3'].map((name) => ({
        metadata: { name: `speaker-${name}`, labels: { 'metallb.io/node-name': name } },
        status: { bgpSessions: name === 'w3' ? written : [ESTABLISHED] },
      })),
      views: { w1: view('w1'), w2: view('w2'), w3: view('w3', { bgp: inView }) },
    },
  )

test('doctor: sees the session of a speaker that is ready, and has not written it yet', () => {
  const inView = [{ ...IN_VIEW, lastError: null, isBfdUp: null }]
  assert.deepEqual(problemsWith([{ ...ESTABLISHED, established: false }], inView), [])
  assert.deepEqual(problemsWith([], inView), [])
})

test('doctor: sees that a session has ended before the speaker writes it', () => {
  const inView = [{ ...IN_VIEW, state: 'idle', lastError: { text: 'connection reset', since: 7 } }]
  assert.deepEqual(problemsWith([ESTABLISHED], inView), [
    'BGP sessions error: 2 of 3 established; router: connection reset (w3)',
  ])
})

test('doctor: takes the sessions from the ConfigurationState if the view has none that it understands', () => {
  for (const inView of [null, [{ peer: 'router' }], [{ ...IN_VIEW, since: 1e16 }]]) {
    assert.deepEqual(problemsWith([{ ...ESTABLISHED, established: false }], inView), [
      'BGP sessions error: 2 of 3 established; router: not established yet (w3)',
    ])
  }
})
