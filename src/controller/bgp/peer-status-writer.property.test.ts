/** The writer visits only the BGPPeers that a change concerns. It must leave nothing to do for a new one, which visits all. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { FakeClock, flushPromises } from '../../../test/fakes/clock.ts'
import { FakeCluster } from '../../../test/fakes/cluster.ts'
import { MemoryLog } from '../../../test/fakes/memory-log.ts'
import { NODE_NAME_LABEL } from '../../core/config/crd/configuration-state.ts'
import { ApiError, ifFound } from '../../ports/cluster.ts'
import type { NewObject, Resource } from '../../ports/cluster.ts'
import { BGP_PEERS, CONFIGURATION_STATES, NODES } from '../../ports/resources.ts'
import { writePeerStatuses } from './peer-status-writer.ts'

const namespace = 'metallb-system'
const [SINCE, LATER] = ['2026-01-01T00:00:00Z', '2026-01-02T00:00:00Z']
/** Longer than the interval of the writer and its longest back-off together. */
const SETTLE_MS = 5000

const node = fc.constantFrom('w1', 'w2')
const peer = fc.constantFrom('a', 'b')
const session = fc.record({
  peer,
  established: fc.boolean(),
  since: fc.constantFrom(SINCE, LATER),
  outdated: fc.boolean(),
})
const step = fc.oneof(
  fc.record({ node, ready: fc.constantFrom('True', 'True', 'Unknown', 'gone') }),
  fc.record({ speaker: node, sessions: fc.uniqueArray(session, { selector: (it) => it.peer }) }),
  fc.record({ peer, change: fc.constantFrom('replace', 'clear', 'delete') }),
  fc.record({ failure: fc.constantFrom<number>(0, 409, 500) }),
  fc.record({ waitMs: fc.constantFrom<number>(250, 500, 1000) }),
)
type Step = typeof step extends fc.Arbitrary<infer T> ? T : never

const START: readonly Step[] = [
  { node: 'w1', ready: 'True' },
  { node: 'w2', ready: 'True' },
  { peer: 'a', change: 'replace' },
]

async function checkHistory(steps: readonly Step[]): Promise<void> {
  const [cluster, clock] = [new FakeCluster(), new FakeClock()]
  const patch = cluster.patch.bind(cluster)
  /** HTTP status of the writer's requests; 0: they succeed. */
  let failure = 0
  cluster.patch = (...request) =>
    failure === 0 ? patch(...request) : Promise.reject(new ApiError(failure, '', 'failed'))
  const put = async (resource: Resource, object: NewObject & { metadata: { name: string } }) =>
    (await ifFound(patch(resource, object.metadata, object))) ?? cluster.create(resource, object)

  const apply = async (it: Step): Promise<unknown> => {
    if ('waitMs' in it) return clock.advance(it.waitMs)
    if ('failure' in it) return (failure = it.failure)
    if ('speaker' in it) {
      const labels = { [NODE_NAME_LABEL]: it.speaker }
      const metadata = { namespace, name: `speaker-${it.speaker}`, labels }
      const status = { result: 'Valid', bgpSessions: it.sessions }
      return put(CONFIGURATION_STATES, { metadata, status })
    }
    if ('node' in it) {
      const metadata = { name: it.node }
      if (it.ready === 'gone') return ifFound(cluster.delete(NODES, metadata))
      const conditions = [{ type: 'Ready', status: it.ready, lastTransitionTime: LATER }]
      return put(NODES, { metadata, status: { conditions } })
    }
    const metadata = { namespace, name: it.peer }
    if (it.change === 'clear') return ifFound(patch(BGP_PEERS, metadata, { status: null }))
    await ifFound(cluster.delete(BGP_PEERS, metadata))
    return it.change === 'replace' && cluster.create(BGP_PEERS, { metadata })
  }

  const runWriter = async (history: readonly Step[]) => {
    const stop = new AbortController()
    writePeerStatuses({ cluster, clock, log: new MemoryLog(), signal: stop.signal }, namespace)
    for (const it of history.concat({ failure: 0 }, { waitMs: SETTLE_MS })) {
      await flushPromises()
      await apply(it)
    }
    stop.abort()
    return structuredClone(await cluster.list(BGP_PEERS, { namespace }))
  }
  const written = await runWriter([...START, ...steps])
  assert.deepEqual(written, await runWriter([]))
}

/** A failed write is repeated while the Node is away, so that the stored status is right for that moment. */
const retryDuring = (ready: 'gone' | 'Unknown'): Step[] => {
  const report = (isNew: boolean): Step => ({
    speaker: 'w1',
    sessions: [
      { peer: 'a', established: true, since: SINCE, outdated: isNew && ready === 'Unknown' },
    ],
  })
  const away: Step[] = [{ node: 'w1', ready }, { waitMs: 250 }, { node: 'w1', ready: 'True' }]
  const before: Step[] = ready === 'gone' ? [{ node: 'w1', ready }] : []
  const change: Step = ready === 'gone' ? { node: 'w1', ready: 'True' } : report(true)
  return [
    ...before,
    report(false),
    { waitMs: SETTLE_MS },
    { failure: 500 },
    change,
    { waitMs: 1000 },
    ...away,
  ]
}

test('controller/peer-status-writer: after any changes, the statuses are those of visiting all BGPPeers', async (t) => {
  // Both writers give a turn the same time.
  t.mock.timers.enable({ apis: ['Date'], now: Date.parse(LATER) })
  await fc.assert(fc.property(fc.array(step, { minLength: 10, maxLength: 40 }), checkHistory), {
    examples: [[retryDuring('gone')], [retryDuring('Unknown')]],
  })
})
