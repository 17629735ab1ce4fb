/** The table of home-state.ts. The home node is `h`, the other node `o`. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MAX_AWAY_MS, RESTART_LOOP_MS, START_MS, nextHomeRecord } from './home-state.ts'
import type { HomeRecord } from './home-state.ts'

interface Moment {
  readonly owner?: string
  /** Of `h`. */
  readonly state?: string
  /** One letter is one node; null: beside MetalLB. */
  readonly stable?: string | null
  readonly stored?: string | null
  readonly now?: number
  readonly hasFirstCandidate?: true
}

const HERE = { owner: 'h', state: 'alive', stable: 'ho' }
const UNABLE = { state: 'alive', stable: 'ho' }
const [HELD, LEFT, DEAD] = [{ state: 'alive' }, { state: 'left' }, { state: 'dead' }]
const METALLB = { stable: null, stored: 'o' }

const CASES: readonly (readonly [string, readonly Moment[], string])[] = [
  ['a failover is final', [HERE, DEAD, {}, HELD], 'here lost lost lost'],
  ['a drain is final', [HERE, UNABLE, LEFT], 'here lost lost'],
  ['a replaced speaker is awaited', [HERE, LEFT, {}, HELD, HERE], 'here away away starting here'],
  [
    'a restart loop is final',
    [HERE, LEFT, HERE, LEFT, HERE, LEFT],
    'here away here away here lost',
  ],
  [
    'rare restarts are no loop',
    [HERE, LEFT, HERE, LEFT, HERE, { ...LEFT, now: RESTART_LOOP_MS }],
    'here away here away here away',
  ],
  ['the wait ends', [{}, { now: MAX_AWAY_MS - 1 }, { now: MAX_AWAY_MS }], 'away away lost'],
  ['a hold-down can have any length', [HELD, { ...HELD, now: MAX_AWAY_MS }], 'starting starting'],
  ['a node without a pod has some time', [UNABLE, { ...UNABLE, now: START_MS }], 'starting lost'],
  [
    'that time begins with the first pod of any node',
    [
      { ...UNABLE, now: 2 * START_MS, hasFirstCandidate: true },
      { ...UNABLE, now: 3 * START_MS - 1 },
      { ...UNABLE, now: 3 * START_MS },
    ],
    'starting starting lost',
  ],
  ['a later Service follows its first pod', [{ ...UNABLE, now: START_MS }], 'lost'],
  ['a node that fails in its start is lost', [HELD, DEAD], 'starting lost'],
  [
    'a node that was cut off keeps nothing',
    [HERE, DEAD, { ...DEAD, stable: '' }, DEAD],
    'here lost away away',
  ],
  ['a removed annotation changes nothing', [{}, { stored: null }], 'away away'],
  ['no address waits for a requested node', [{ stored: 'o' }, {}], 'here lost'],
  [
    'the choice of MetalLB counts until it is stored',
    [{ ...HERE, ...METALLB }, { ...DEAD, ...METALLB }, { ...DEAD, stored: 'o' }, DEAD],
    'inherited inherited inherited away',
  ],
]

for (const [what, moments, expected] of CASES) {
  test(`home-nodes/home-state: ${what}`, () => {
    let record: HomeRecord | undefined
    const states = moments.map((moment) => {
      const {
        owner = 'o',
        state,
        stable = 'o',
        stored = 'h',
        now = 0,
        hasFirstCandidate = false,
      } = moment
      const members = {
        usable: new Set(state === 'alive' ? 'ho' : 'o'),
        stable: stable === null ? undefined : new Set(stable),
        member: (name: string) =>
          state === undefined || name !== 'h' ? undefined : { state, changedAt: 0 },
      }
      const facts = {
        owner,
        hasFirstCandidate,
        stored: stored ?? undefined,
        candidates: ['h', 'o'],
      }
      record = nextHomeRecord(record, facts, members, now)
      return record?.state
    })
    assert.deepEqual([states.join(' '), record?.node], [expected, 'h'])
  })
}
