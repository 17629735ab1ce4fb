import assert from 'node:assert/strict'
import { test } from 'node:test'
import { problems } from '../../../test/fakes/doctor.ts'
import { healthy, pod, view } from '../../../test/fakes/snapshot.ts'
import { formatBgp, reportBgp } from '../bgp.ts'
import { SnapshotIndex } from '../snapshot/snapshot-index.ts'
import { renderText } from '../text/text.ts'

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

const stateOf = (node: string, status: object) => ({
  metadata: { name: `speaker-${node}`, labels: { 'metallb.io/node-name': node } },
  status,
})

/** Returns the problems of a cluster whose w3 has these sessions in its ConfigurationState, and in its view. */
const problemsWith = (written: readonly object[], inView: unknown): string[] =>
  problems(
    {},
    {
      bgpPeers: [{ metadata: { name: 'router' }, spec }],
      configurationStates: ['w1', 'w2', 'w3'].map((name) =>
        stateOf(name, { bgpSessions: name === 'w3' ? written : [ESTABLISHED] }),
      ),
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

test('doctor: names an edit that waits, and the hold time that is in force', () => {
  const bgpSessions = [{ ...ESTABLISHED, holdTimeSeconds: 90, outdated: true }]
  const parts = {
    bgpPeers: [
      { metadata: { name: 'router' }, spec: { ...spec, bfdProfile: undefined, holdTime: '9s' } },
    ],
    configurationStates: ['w1', 'w2', 'w3'].map((name) => stateOf(name, { bgpSessions })),
  }
  assert.deepEqual(problems({}, parts), [
    'BGP settings warning: an edit of BGPPeer/router is not in force yet on w1, w2, w3',
    'BGP settings warning: BGPPeer/router: without bfdProfile, the router sends connections to a node that has lost power for up to 90 s',
  ])
  const table = renderText(formatBgp(reportBgp(healthy(parts), '')))
  assert.match(table, /w1 +established, edit waits +\S+ +90s/)
})

test('doctor: an edit has stopped if the node with the turn fails to connect, or is gone', () => {
  const findEdit = (node: string, session: object) =>
    problems(
      {},
      {
        bgpPeers: [
          {
            metadata: { name: 'router' },
            spec,
            status: { turn: { node, since: SINCE, sessionSince: SINCE } },
          },
        ],
        configurationStates: [
          stateOf('w1', { bgpSessions: [{ ...ESTABLISHED, ...session }] }),
          ...['w2', 'w3'].map((name) =>
            stateOf(name, { bgpSessions: [{ ...ESTABLISHED, outdated: true }] }),
          ),
        ],
      },
    ).filter((it) => it.includes('an edit'))
  const stoppedAt = (node: string) => [
    `BGP settings error: an edit of BGPPeer/router has stopped at ${node}, which has no session; the previous settings stay in force on w2, w3`,
  ]
  assert.deepEqual(findEdit('w1', { established: false, error: 'bad peer AS' }), stoppedAt('w1'))
  assert.deepEqual(findEdit('deleted', { established: false }), stoppedAt('deleted'))
  assert.deepEqual(findEdit('w1', { established: false }), [
    'BGP settings warning: an edit of BGPPeer/router is not in force yet on w2, w3; w1 has the turn',
  ])
})

test('doctor: a speaker that holds a rollout is one problem, and its layer 2 counts as working', () => {
  const networkProblems = [{ reason: 'BGPSessionsLost', message: 'no session', subjects: ['w1'] }]
  const parts = {
    pods: [
      pod('controller', 'w1'),
      { ...pod('speaker', 'w1'), status: { phase: 'Running' } },
      ...['w2', 'w3'].map((name) => pod('speaker', name)),
    ],
    configurationStates: [stateOf('w1', { networkProblems })],
    views: {
      w1: view('w1', { notReady: ['no BGP session'], problems: networkProblems }),
      w2: view('w2'),
      w3: view('w3'),
    },
  }
  assert.deepEqual(problems({}, parts), [
    'rolling update error: BGPSessionsLost, reported by w1 (no session)',
  ])
  assert.ok(new SnapshotIndex(healthy(parts)).nodeStates.hasReadySpeaker('w1'))
})
