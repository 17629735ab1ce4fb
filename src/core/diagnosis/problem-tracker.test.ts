import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ProblemTracker } from './problem-tracker.ts'
import type { SpeakerProblem } from './problem-texts.ts'

const GOSSIP_PORT = 7946

const udpBlocked = (...peers: string[]): SpeakerProblem[] =>
  peers.map((subject) => ({ reason: 'GossipUDPBlocked', subject, detail: '' }))

/** Calls `problemsAt` for each second and returns the events, as `second type reason peers`. */
function run(problemsAt: (second: number) => SpeakerProblem[], seconds: number): string[] {
  const tracker = new ProblemTracker(GOSSIP_PORT)
  const events: string[] = []
  for (let second = 0; second <= seconds; second++) {
    for (const { type, reason, message } of tracker.update(problemsAt(second), second * 1000)) {
      const peers = /over UDP with (.*)\. Allow/.exec(message)?.[1] ?? ''
      events.push([second, type, reason.replace('GossipUDPBlocked', '…'), peers].join(' ').trim())
    }
  }
  return events
}

for (const [name, problemsAt, seconds, events] of [
  ['no event without a problem', () => [], 100, []],
  ['one event for a lasting problem', () => udpBlocked('w2'), 600, ['3 Warning … w2']],
  [
    'a single occurrence is reported and resolved',
    (s) => (s === 0 ? udpBlocked('w2') : []),
    30,
    ['3 Warning … w2', '10 Normal …Resolved'],
  ],
  [
    'a problem is resolved ten seconds after its last occurrence',
    (s) => (s < 20 ? udpBlocked('w2') : []),
    100,
    ['3 Warning … w2', '29 Normal …Resolved'],
  ],
  [
    'a flapping problem is reported and resolved once',
    (s) => (s < 120 && s % 7 < 2 ? udpBlocked('w2') : []),
    200,
    ['3 Warning … w2', '129 Normal …Resolved'],
  ],
  [
    'peers that fail one after another are reported together',
    (s) => udpBlocked(...['w2', 'w3', 'w4'].slice(0, s + 1)),
    20,
    ['5 Warning … w2, w3, w4'],
  ],
  [
    'another peer is reported one minute after the first event',
    (s) => (s < 20 ? udpBlocked('w2') : udpBlocked('w2', 'w3')),
    200,
    ['3 Warning … w2', '63 Warning … w2, w3'],
  ],
  [
    'a smaller list of peers is reported',
    (s) => (s < 80 ? udpBlocked('w2', 'w3') : udpBlocked('w2')),
    200,
    ['3 Warning … w2, w3', '92 Warning … w2'],
  ],
  [
    'a problem that returns after it was resolved is reported again',
    (s) => (s < 5 || s >= 50 ? udpBlocked('w2') : []),
    60,
    ['3 Warning … w2', '14 Normal …Resolved', '53 Warning … w2'],
  ],
] as const satisfies readonly [string, (second: number) => SpeakerProblem[], number, string[]][]) {
  test(`diagnosis/tracker: ${name}`, () => assert.deepEqual(run(problemsAt, seconds), events))
}

test('diagnosis/tracker: active problems have an age and subjects', () => {
  const tracker = new ProblemTracker(GOSSIP_PORT)
  tracker.update(udpBlocked('w3', 'w2'), 0)
  tracker.update(udpBlocked('w3', 'w2'), 5000)
  const [active, ...others] = tracker.activeProblems
  assert.deepEqual(others, [])
  assert.deepEqual(active?.subjects, ['w2', 'w3'])
  assert.equal(active?.ageMs, 5000)
  assert.match(active?.message ?? '', /w2, w3/)
  assert.deepEqual(tracker.reportedProblems, tracker.activeProblems)
  tracker.update([], 20_000)
  assert.deepEqual(tracker.activeProblems, [])
})

test('diagnosis/tracker: a detail that changes every second causes one event', () => {
  const tracker = new ProblemTracker(GOSSIP_PORT)
  const messages: string[] = []
  for (let second = 0; second < 300; second++) {
    const detail = second % 2 ? 'no answer' : 'connection refused'
    const problem: SpeakerProblem = { reason: 'GossipPortBlocked', subject: 'w2', detail }
    messages.push(...tracker.update([problem], second * 1000).map(({ message }) => message))
  }
  assert.equal(messages.length, 1)
  assert.match(messages[0] ?? '', /connection refused/)
})

test('diagnosis/problem-tracker: another cause of failed connection forwarding replaces the first one', () => {
  const tracker = new ProblemTracker(7946)
  for (const [i, detail] of ['first cause', 'second cause'].entries())
    tracker.update([{ reason: 'ConnectionForwardingInactive', subject: '', detail }], 1000 * i)
  assert.match(tracker.activeProblems[0]?.message ?? '', /second cause/)
})
