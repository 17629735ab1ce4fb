import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeClock } from '../../../test/fakes/clock.ts'
import { FakeCluster } from '../../../test/fakes/cluster.ts'
import { MemoryLog } from '../../../test/fakes/memory-log.ts'
import type { DeadNodes } from '../../core/node-failure/dead-nodes.ts'
import { REPORT_SELECTOR, parseReport } from '../../core/node-failure/report.ts'
import { ApiError } from '../../ports/cluster.ts'
import { CONFIGURATION_STATES } from '../../ports/resources.ts'
import { reportDeadNodes } from './dead-node-reporter.ts'

const STATE = { namespace: 'metallb-system', name: 'speaker-w1' }

const dead = (monitored = true): DeadNodes => ({
  nodes: [
    { node: 'w3', state: 'silent', cause: 'nodeGone', silentSince: Date.now() - 700, monitored },
  ],
  aliveSpeakers: 2,
  allSpeakers: 3,
})

async function start() {
  const cluster = new FakeCluster()
  const clock = new FakeClock()
  await cluster.create(CONFIGURATION_STATES, { metadata: STATE })
  const stop = new AbortController()
  const deps = { cluster, clock, log: new MemoryLog(), signal: stop.signal }
  const report = reportDeadNodes(deps, STATE)
  // Removes the report of an earlier process.
  await clock.advance(0)
  await clock.advance(10_000)
  const read = async () => {
    const [state] = await cluster.list(CONFIGURATION_STATES, { labelSelector: REPORT_SELECTOR })
    return parseReport(state?.metadata.annotations ?? {})
  }
  const writes = () => cluster.calls.filter((call) => call.startsWith('patch')).length
  return { cluster, clock, report, read, writes }
}

test('speaker/dead-nodes: reports a node at once, and repeats the report for a minute', async () => {
  const { clock, report, read, writes } = await start()
  const before = writes()
  report(dead())
  await clock.advance(0)
  const first = await read()
  assert.deepEqual(
    first?.nodes.map(({ node }) => node),
    ['w3'],
  )
  await clock.advance(1000)
  assert.ok(((await read())?.sequence ?? 0) > first.sequence)
  await clock.advance(200_000)
  assert.equal(writes() - before, 60)
  assert.ok(await read(), 'the node is still dead')
  report({ ...dead(), nodes: [] })
  await clock.advance(0)
  assert.equal(await read(), undefined)
})

test('speaker/dead-nodes: does not report nodes that other speakers monitor', async () => {
  const { clock, report, writes } = await start()
  const before = writes()
  report(dead(false))
  await clock.advance(10_000)
  assert.equal(writes(), before)
})

test('speaker/dead-nodes: an API server that answers again gets the current state', async () => {
  const { cluster, clock, report, read } = await start()
  cluster.failures.push(...Array.from({ length: 5 }, () => new ApiError(0, '', 'timeout')))
  report(dead())
  await clock.advance(0)
  report({ ...dead(), nodes: [] })
  await clock.advance(0)
  await clock.advance(5000)
  assert.equal(await read(), undefined)
  assert.equal(cluster.failures.length, 0)
})
