import assert from 'node:assert/strict'
import { test } from 'node:test'
import { reportMembers } from './members.ts'
import type { MembersReport } from './members.ts'
import { parseSpeakerView } from './snapshot/speaker-views.ts'
import type { SpeakerViewResults } from './snapshot/speaker-views.ts'

const NAMES = ['w1', 'w2', 'w3']
const COMPLETE = { digest: '', isBrief: false }

/** `states`: of NAMES according to this speaker; undefined: not a member. */
function view(node: string, states: readonly (string | undefined)[], owner = 'w1') {
  const members = NAMES.flatMap((name, i) => (states[i] ? [{ name, state: states[i] }] : []))
  const owners = [{ service: 'default/web', ip: '10.0.0.9', owner }]
  return { node, view: parseSpeakerView({ ...COMPLETE, node, owners, gossip: { members } }) }
}

const report = (...views: SpeakerViewResults) => reportMembers({ views, unavailable: {} })

const states = ({ members }: MembersReport) => members.map(({ name, state }) => `${name} ${state}`)

test('members: all speakers agree', () => {
  const healthy = report(...NAMES.map((name) => view(name, ['alive', 'alive', 'alive'])))
  assert.equal(healthy.agreed, true)
  assert.deepEqual(states(healthy), ['w1 alive', 'w2 alive', 'w3 alive'])
  assert.deepEqual(healthy.partitions, [NAMES])
})

test('members: neither a suspicion nor an unknown dead member is a dispute', () => {
  const result = report(
    view('w1', ['alive', 'suspect', 'dead']),
    view('w2', ['alive', 'alive', undefined]),
    { node: 'w3', view: { unavailable: 'no answer in time' } },
  )
  assert.equal(result.agreed, true)
  assert.deepEqual(states(result), ['w1 alive', 'w2 suspect', 'w3 dead'])
  assert.deepEqual(result.unavailable, [{ node: 'w3', reason: 'no answer in time' }])
})

test('members: each side of a network partition is listed', () => {
  const result = report(
    view('w1', ['alive', 'alive', 'dead'], 'w1'),
    view('w2', ['alive', 'alive', 'dead'], 'w1'),
    view('w3', ['dead', 'dead', 'alive'], 'w3'),
  )
  assert.equal(result.agreed, false)
  assert.deepEqual(result.partitions, [['w1', 'w2'], ['w3']])
  assert.deepEqual(states(result), ['w1 disputed', 'w2 disputed', 'w3 disputed'])
  assert.deepEqual(result.members[2]?.stateByObserver, { w1: 'dead', w2: 'dead', w3: 'alive' })
  assert.deepEqual(result.disputed, [{ ip: '10.0.0.9', owners: { w1: 'w1', w2: 'w1', w3: 'w3' } }])
})

test('members: a speaker without memberlist is not an observer', () => {
  const result = report({ node: 'w1', view: parseSpeakerView({ ...COMPLETE, node: 'w1' }) })
  assert.deepEqual(result.observers, [])
  const reason = 'memberlist is disabled, or its thread does not respond'
  assert.deepEqual(result.unavailable, [{ node: 'w1', reason }])
})
