import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeClock } from '../../../test/fakes/clock.ts'
import type { KubeObject } from '../../ports/cluster.ts'
import type { DeadNodes } from '../messages/messages.ts'
import { FilterClient } from './filter-client.ts'

const WEB = {
  metadata: {
    name: 'web-x1',
    namespace: 'default',
    labels: { 'kubernetes.io/service-name': 'web' },
  },
  addressType: 'IPv4',
  endpoints: ['w1', 'w2', 'w3'].map((nodeName, i) => ({
    nodeName,
    addresses: [`10.0.0.${i + 1}`],
  })),
} as unknown as KubeObject

const dead = (...nodes: string[]): DeadNodes => ({
  nodes: nodes.map((node) => ({
    node,
    state: 'silent',
    cause: 'nodeGone',
    silentSince: 0,
    monitored: true,
  })),
  aliveSpeakers: 3 - nodes.length,
  allSpeakers: 3,
})

function setUp() {
  const clock = new FakeClock()
  const sent: string[] = []
  const problems: (string | undefined)[] = []
  const lost: string[] = []
  const state = { answering: false, error: '' }
  const client = new FilterClient({
    clock,
    setAddresses(addresses) {
      if (state.error) return Promise.reject(new Error(state.error))
      sent.push(addresses.join())
      return Promise.resolve(7)
    },
    probeNode: () => Promise.resolve(state.answering),
    addressesOf: () => [],
    onLost: (addresses) => lost.push(addresses.join()),
    onProblem: (detail) => problems.push(detail),
  })
  client.setEndpointSlice({ kind: 'upsert', key: 'default/web-x1', object: WEB })
  return { client, clock, sent, lost, problems, state }
}

test('speaker/filter-client: sends the endpoints at once, repeats them, and removes them when the node is back', async () => {
  const { client, clock, sent } = setUp()
  client.setDeadNodes(dead('w3'))
  assert.deepEqual(sent, ['10.0.0.3'])
  await clock.advance(15_000)
  assert.ok(sent.length >= 5)
  assert.deepEqual(new Set(sent), new Set(['10.0.0.3']))
  assert.deepEqual(client.view, { addresses: 1, droppedPackets: 7 })
  client.setDeadNodes(dead())
  assert.equal(sent.at(-1), '')
})

test('speaker/filter-client: does not filter a node whose kernel answers although its speaker does not', async () => {
  const { client, clock, sent, state } = setUp()
  state.answering = true
  client.setDeadNodes(dead('w3'))
  await clock.advance(1)
  assert.deepEqual(sent, ['10.0.0.3', ''])
  state.answering = false
  await clock.advance(3000)
  assert.equal(sent.at(-1), '10.0.0.3')
})

test('speaker/filter-client: leaves the addresses of a previous speaker until they expire', async () => {
  const { clock, sent } = setUp()
  await clock.advance(14_000)
  assert.deepEqual(sent, [])
  await clock.advance(2000)
  assert.deepEqual(sent, [''])
})

test('speaker/filter-client: reports why the filter has no effect, before a node dies', async () => {
  const { clock, problems, state } = setUp()
  const problemAfterCheck = async () => {
    await clock.advance(60_000)
    return problems.at(-1)
  }
  assert.equal(await problemAfterCheck(), undefined)
  state.error = 'connect ENOENT'
  assert.match((await problemAfterCheck()) ?? '', /does not work: connect ENOENT/)
})

/** Node w3 has just been shut down. */
function shutDown(aliveSpeakers = 2) {
  const world = setUp()
  const { client, clock } = world
  const silent = dead('w3')
  const silentSince = clock.unixMs()
  client.setDeadNodes({
    ...silent,
    aliveSpeakers,
    nodes: silent.nodes.map((it) => ({ ...it, state: 'gone', silentSince })),
  })
  const endpoints = [
    { nodeName: 'w1', addresses: ['10.0.0.1'] },
    { nodeName: 'w3', addresses: ['10.0.0.3'], conditions: { ready: false } },
  ]
  const object = { ...WEB, endpoints }
  const setNotReady = () =>
    client.setEndpointSlice({ kind: 'upsert', key: 'default/web-x1', object })
  return { ...world, setNotReady }
}

test('speaker/filter-client: connections to a pod are lost after 6 s, unless its kernel answers', async () => {
  for (const answering of [false, true]) {
    const { clock, lost, state, setNotReady } = shutDown()
    state.answering = answering
    setNotReady()
    await clock.advance(5900)
    assert.deepEqual(lost, [])
    await clock.advance(600_000)
    assert.deepEqual(lost, answering ? [] : ['10.0.0.3'])
  }
})

test('speaker/filter-client: they stay while a guard rail keeps the pod ready, and no longer', async () => {
  const { clock, lost, setNotReady } = shutDown()
  await clock.advance(40_000)
  assert.deepEqual(lost, [])
  setNotReady()
  assert.deepEqual(lost, ['10.0.0.3'])
})

test('speaker/filter-client: a speaker without a majority ends no connection', async () => {
  const { clock, lost, setNotReady } = shutDown(1)
  setNotReady()
  await clock.advance(60_000)
  assert.deepEqual(lost, [])
})
