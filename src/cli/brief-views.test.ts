/** The plugin reports the same with brief views of the speakers as with complete ones. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { countCalls } from '../../test/fakes/count-calls.ts'
import { HEALTHY } from '../../test/fakes/doctor.ts'
import { healthy, l2Status, node, pod, pool, service, slice } from '../../test/fakes/snapshot.ts'
import type { ObjectRef } from '../ports/cluster.ts'
import { runDoctor } from '../report/doctor/doctor.ts'
import { formatMembers, reportMembers } from '../report/members.ts'
import type { Snapshot } from '../report/snapshot/snapshot.ts'
import { reportStatus } from '../report/status.ts'
import { abridgeView } from '../speaker/diagnostics/brief-view.ts'
import type { Connection } from './connection.ts'
import { readSpeakerViews } from './speaker-views.ts'

const range = (length: number) => Array.from({ length }, (_, i) => i)

/** The speakers from `first` to `last` differ from the others, about the node and the Service number `subject`. */
interface Opinion {
  readonly first: number
  readonly last: number
  readonly subject: number
  readonly member?: object | undefined
  readonly isForgotten?: boolean
  readonly owner?: number | undefined
  readonly isReleasing?: boolean
}

/** Each node owns the Service with its number. */
function viewOf(self: number, size: number, opinions: readonly Opinion[]) {
  const opinionOn = (i: number) =>
    opinions.find(({ first, last, subject }) => subject === i && first <= self && self <= last)
  const members = range(size).flatMap((i) => {
    const member = { name: `w${i}`, state: 'alive', kind: 'bellwether', stable: true }
    const { isForgotten, member: changes } = opinionOn(i) ?? {}
    const rest = { address: '', interfaceStates: {}, stateMs: self }
    return isForgotten ? [] : { ...member, ...rest, ...changes }
  })
  const owners = range(size).map((i) => {
    const { owner = i, isReleasing } = opinionOn(i) ?? {}
    const state = owner === self ? 'owned' : isReleasing ? 'releasing' : 'none'
    const own = owner === self && { takeover: {} }
    const report = { service: `default/s${i}`, ip: `10.0.1.${i}`, owner: `w${owner}` }
    return { ...report, state, ownedMs: 1000 * self, ...own } as const
  })
  const interfaces = [{ name: 'eth0', mac: '' }]
  return { node: `w${self}`, owners, gossip: { members }, unannounced: {}, interfaces }
}

const clusterOf = (size: number): Snapshot =>
  healthy({
    pools: [pool('first', ['10.0.1.0/24'])],
    nodes: range(size).map((i) => node(`w${i}`)),
    pods: [pod('controller', 'w1'), ...range(size).map((i) => pod('speaker', `w${i}`))],
    services: range(size).map((i) => service(`s${i}`, {}, { ips: [`10.0.1.${i}`] })),
    endpointSlices: range(size).map((i) => slice(`s${i}`, [{ node: 'w1' }])),
    l2Statuses: range(size).map((i) => l2Status(`s${i}`, `w${i}`)),
  })

/** `isComplete`: the speakers ignore the digests that the plugin knows. */
async function query(snapshot: Snapshot, opinions: Opinion[] = [], { isComplete = false } = {}) {
  const pods = [...snapshot.speakers.values()]
  const fetch = ({ name }: ObjectRef, _: number, path: string) => {
    const i = Number(pods.find((it) => it.name === name)?.node.slice(1))
    const view = viewOf(i, pods.length, opinions)
    const known = new URLSearchParams(path.split('?')[1]).getAll('known')
    return Promise.resolve(JSON.stringify(abridgeView(view, isComplete ? [] : known)))
  }
  const connection = { podClient: { fetch }, requestTimeoutMs: 10_000 } as unknown as Connection
  return { ...snapshot, views: await readSpeakerViews(connection, pods) }
}

test('cli/brief-views: status, members and doctor report the same as with complete views', async () => {
  const snapshot = clusterOf(32)
  const index = fc.nat(31)
  const opinion = fc.record({
    first: fc.oneof(fc.constant(0), index),
    last: fc.oneof(fc.constant(31), index),
    subject: index,
    member: fc.constantFrom(
      undefined,
      { state: 'suspect' },
      { state: 'dead' },
      { state: 'dead', deathCause: 'nodeGone' },
      { stable: false },
      { interfaceStates: { eth0: 'down' } },
      { serving: { problem: 'apiServer' } },
    ),
    isForgotten: fc.constantFrom(false, false, true),
    owner: fc.option(index, { nil: undefined }),
    isReleasing: fc.boolean(),
  })
  const report = (it: Snapshot) =>
    JSON.stringify([reportStatus(it), reportMembers(it), runDoctor(it, HEALTHY)], undefined, 1)
  let briefCount = 0
  await fc.assert(
    fc.property(fc.array(opinion, { maxLength: 4 }), async (opinions) => {
      const brief = await query(snapshot, opinions)
      briefCount += brief.views.filter(({ view }) => view.value?.isBrief).length
      assert.equal(report(brief), report(await query(snapshot, opinions, { isComplete: true })))
    }),
    { numRuns: 40 },
  )
  assert.ok(briefCount > 200, `only ${briefCount} brief views`)
})

test('cli/brief-views: five times the nodes and Services need about five times the calls', async () => {
  const [small, large] = [clusterOf(40), clusterOf(200)]
  const snapshots = [await query(small), await query(large)]
  assert.equal(snapshots[1]?.views.filter(({ view }) => !view.value?.isBrief).length, 20)
  for (const [name, report] of Object.entries<(snapshot: Snapshot) => unknown>({
    status: reportStatus,
    members: (it) => formatMembers(reportMembers(it)),
    doctor: (it) => runDoctor(it, HEALTHY),
  })) {
    const counts: number[] = []
    for (const snapshot of snapshots) counts.push(await countCalls(() => report(snapshot)))
    const [few = 0, many = 0] = counts
    assert.ok(few > 0 && many < 6 * few, `${name}: ${few} calls, then ${many}`)
  }
})
