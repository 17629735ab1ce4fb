/** Status of a BGPPeer from the ConfigurationStates of the speakers. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeClock, flushPromises } from '../../../test/fakes/clock.ts'
import { FakeCluster } from '../../../test/fakes/cluster.ts'
import { MemoryLog } from '../../../test/fakes/memory-log.ts'
import { NODE_NAME_LABEL } from '../../core/config/crd/configuration-state.ts'
import { ApiError } from '../../ports/cluster.ts'
import { BGP_PEERS, CONFIGURATION_STATES, NODES } from '../../ports/resources.ts'
import { writePeerStatuses } from './peer-status-writer.ts'

const namespace = 'metallb-system'
const SINCE = '2026-01-01T00:00:00Z'
const session = (error?: string) => ({
  peer: 'router',
  established: error === undefined,
  since: SINCE,
  ...(error !== undefined && { error }),
})
const lastSessions = ['w1', 'w2'].map((node) => ({ node, since: SINCE }))
const isReady = (status: 'True' | 'Unknown') => ({
  conditions: [{ type: 'Ready', status, lastTransitionTime: '2026-01-02T00:00:00Z' }],
})

async function setUp() {
  const cluster = new FakeCluster()
  const clock = new FakeClock()
  await cluster.create(BGP_PEERS, { metadata: { name: 'router', namespace } })
  for (const node of ['w1', 'w2']) {
    await cluster.create(NODES, { metadata: { name: node }, status: isReady('True') })
    await cluster.create(CONFIGURATION_STATES, {
      metadata: { name: `speaker-${node}`, namespace, labels: { [NODE_NAME_LABEL]: node } },
      status: { result: 'Valid', bgpSessions: [session()] },
    })
  }
  const { signal } = new AbortController()
  writePeerStatuses({ cluster, clock, log: new MemoryLog(), signal }, namespace)
  const status = async () => {
    await flushPromises()
    await clock.advance(1000)
    return (await cluster.get(BGP_PEERS, { namespace, name: 'router' }))['status']
  }
  const setSession = (node: string, error?: string) =>
    cluster.patch(
      CONFIGURATION_STATES,
      { namespace, name: `speaker-${node}` },
      { status: { bgpSessions: [session(error)] } },
    )
  return { cluster, clock, status, setSession }
}

test('controller/peer-status-writer: reports the failing nodes, and writes only changes', async () => {
  const { cluster, status, setSession } = await setUp()
  assert.deepEqual(await status(), {
    nodes: 2,
    establishedNodes: 2,
    failingNodes: [],
    lastSessions,
  })
  await setSession('w2', 'connection refused')
  assert.deepEqual(await status(), {
    nodes: 2,
    establishedNodes: 1,
    failingNodes: [{ node: 'w2', since: SINCE, error: 'connection refused' }],
    lastSessions,
  })
  const writes = () => cluster.calls.filter((call) => call.startsWith('patch bgppeers')).length
  assert.equal(writes(), 2)
  await cluster.patch(NODES, { name: 'w1' }, { metadata: { labels: { touched: 'yes' } } })
  await status()
  assert.equal(writes(), 2)
})

test('controller/peer-status-writer: the session of a node that is not ready counts as failing', async () => {
  const { cluster, status } = await setUp()
  await cluster.patch(NODES, { name: 'w1' }, { status: isReady('Unknown') })
  assert.deepEqual(await status(), {
    nodes: 2,
    establishedNodes: 1,
    failingNodes: [{ node: 'w1', since: '2026-01-02T00:00:00Z', error: 'node not ready' }],
    lastSessions: lastSessions.slice(1),
  })
})

test('controller/peer-status-writer: tries to write a missing object until the watch reports its deletion', async (t) => {
  const { cluster, clock, status } = await setUp()
  const missing = () => Promise.reject(new ApiError(404, 'NotFound', 'the kind is not served yet'))
  t.mock.method(cluster, 'patch', missing, { times: 1 })
  assert.equal(await status(), undefined)
  await clock.advance(1000)
  assert.deepEqual(await status(), {
    nodes: 2,
    establishedNodes: 2,
    failingNodes: [],
    lastSessions,
  })
})

test('controller/peer-status-writer: the last session of a node outlasts its speaker, but not the Node', async () => {
  const { cluster, status } = await setUp()
  await status()
  await cluster.delete(CONFIGURATION_STATES, { namespace, name: 'speaker-w1' })
  const one = { nodes: 1, establishedNodes: 1, failingNodes: [] }
  assert.deepEqual(await status(), { ...one, lastSessions })
  await cluster.delete(NODES, { name: 'w1' })
  assert.deepEqual(await status(), { ...one, lastSessions: lastSessions.slice(1) })
})
