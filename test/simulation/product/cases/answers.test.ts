/** Which nodes answer for an address during and after one event, and what the ServiceL2Status says of it. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { HOME_NODE } from '../../../../src/core/config/annotations.ts'
import { EVENTS, NODES, SERVICES, SERVICE_L2_STATUSES } from '../../../../src/ports/resources.ts'
import type { Takeover } from '../../../../src/core/election/reports/takeover.ts'
import { ALL, SETTLE_MS } from './home-cluster.ts'
import { addressesOf } from '../invariants/observation.ts'
import { perform } from '../world/perform.ts'
import type { FaultStep, ServiceOptions } from '../world/steps.ts'
import { withSimulatedTime } from '../world/time.ts'
import { World } from '../world/world.ts'

const SERVICE = 'red/a'
/** Longer than the way of a request and its answer. */
const REQUEST_INTERVAL_MS = 20

/** Without connection forwarding, no address returns to its first node. */
const withWorld = (work: (world: World) => Promise<void>) =>
  withSimulatedTime(async (clock) => {
    const world = new World(clock, {
      seed: 1,
      nodes: 3,
      steps: [],
      plain: true,
      detection: 'steady',
    })
    await world.start()
    await clock.advance(10_000)
    await work(world)
  })

/** Creates a Service, and returns its addresses. */
async function expose(world: World, options: ServiceOptions = {}, pods = ALL, name = SERVICE) {
  await perform(world, { do: 'apply', name, pods, options })
  await world.clock.advance(10_000)
  return addressesOf(world.objects(SERVICES).get(name))
}

/** Returns the nodes that answer one request: `w1,w2`. */
async function ask(world: World, ip: string): Promise<string> {
  world.client.request(ip)
  await world.clock.advance(REQUEST_INTERVAL_MS)
  const macs = [...(world.client.answers.get(ip) ?? [])]
  return macs.map((mac) => world.nodeWithMac(mac)?.name ?? mac).join()
}

async function askEach(world: World, ips: readonly string[]): Promise<string[]> {
  const answers: string[] = []
  for (const ip of ips) answers.push(await ask(world, ip))
  return answers
}

/** Asks until `afterMs` after the work. Returns the results of `ask` without repetitions; '': no node has answered. */
async function watch(world: World, ip: string, work: Promise<unknown>, afterMs: number) {
  let end = Infinity
  void work.then(() => (end = world.clock.now() + afterMs))
  const answers: string[] = []
  while (world.clock.now() < end) {
    const nodes = await ask(world, ip)
    if (answers.at(-1) !== nodes) answers.push(nodes)
  }
  return answers
}

const withOwner = (
  work: (world: World, ip: string, owner: `w${number}`) => Promise<void>,
  options: ServiceOptions = {},
) =>
  withWorld(async (world) => {
    const [ip = ''] = await expose(world, options)
    const owner = await ask(world, ip)
    assert.ok(ALL.includes(owner), `answered by "${owner}"`)
    await work(world, ip, owner as `w${number}`)
  })

function statusOf(world: World) {
  const [object, ...others] = world.objects(SERVICE_L2_STATUSES).values()
  assert.deepEqual(others, [])
  return object?.['status'] as { readonly node: string; readonly takeover: Takeover }
}

const listNotAnnounced = async ({ cluster }: World) =>
  (await cluster.list(EVENTS, {})).filter(({ reason }) => reason === 'notAnnounced')

const speakerOn = (world: World, name: string) =>
  world.speakers.find(({ node }) => node.name === name) ?? assert.fail(`no speaker on ${name}`)

const cut = (node: string, ms: number): FaultStep => ({ do: 'cut', node, ms, keepsCarrier: false })

/** Checks that the address leaves its owner without a gap, and returns the takeover in its status. */
async function assertHandedOver(world: World, ip: string, owner: string): Promise<Takeover> {
  // Later, the address would return to a speaker that was replaced.
  const answers = await watch(world, ip, Promise.resolve(), 2000)
  const { node, takeover } = statusOf(world)
  assert.ok(!answers.includes(''), answers.join(' | '))
  assert.notEqual(node, owner)
  assert.deepEqual([answers.at(-1), takeover.from], [node, owner])
  return takeover
}

test('world/answers: a node that is excluded by its label hands its address over', () =>
  withOwner(async (world, ip, node) => {
    await perform(world, { do: 'drain', node })
    const { cause, outageMs } = await assertHandedOver(world, ip, node)
    assert.deepEqual([cause, outageMs], ['handover', 0])
  }))

test('world/answers: a speaker whose pod is deleted hands its address over', () =>
  withOwner(async (world, ip, owner) => {
    void speakerOn(world, owner).replace()
    const { cause, outageMs } = await assertHandedOver(world, ip, owner)
    assert.match(cause, /^(left|handover)$/)
    assert.equal(outageMs, 0)
  }))

test('world/answers: a node with the taint of an autoscaler hands its address over, and does not take it back', () =>
  withOwner(async (world, ip, name) => {
    const setTaints = (taints: readonly object[]) =>
      world.cluster.patch(NODES, { name }, { spec: { taints } })
    await setTaints([{ key: 'ToBeDeletedByClusterAutoscaler', effect: 'NoSchedule' }])
    await assertHandedOver(world, ip, name)
    await world.clock.advance(10_000)
    const { node } = statusOf(world)
    assert.deepEqual(await watch(world, ip, setTaints([]), SETTLE_MS), [node])
  }))

test('world/answers: no node answers while none is eligible, and an event lists the reasons', () =>
  withWorld(async (world) => {
    const [ip = ''] = await expose(world, { local: true }, ['w2'])
    const drain = (node?: string) => perform(world, { do: 'drain', ...(node && { node }) })
    assert.equal(await ask(world, ip), 'w2')
    assert.equal((await watch(world, ip, drain('w2'), 10_000)).at(-1), '')
    assert.equal(world.objects(SERVICE_L2_STATUSES).size, 0)
    const text = (await listNotAnnounced(world)).map(({ message }) => message).join()
    assert.match(text, /nodeLabeledExcludeBalancers \(w2\)/)
    assert.match(text, /noLocalEndpoints \(w1, w3\)/)
    assert.equal((await watch(world, ip, drain(), 2000)).at(-1), 'w2')
  }))

test('world/answers: a Service without endpoints has one event, from one speaker', () =>
  withWorld(async (world) => {
    await expose(world, {}, [])
    const touch = { metadata: { labels: { touched: 'yes' } } }
    await world.cluster.patch(SERVICES, { namespace: 'red', name: 'a' }, touch)
    await world.clock.advance(10_000)
    const [event, ...others] = await listNotAnnounced(world)
    assert.deepEqual([event?.['count'], others], [1, []])
    assert.match(String(event?.['message']), /^not announced \(noEndpoints\): /)
  }))

test('world/answers: a cordon moves no address', () =>
  withOwner(async (world, ip, name) => {
    const cordon = world.cluster.patch(NODES, { name }, { spec: { unschedulable: true } })
    assert.deepEqual(await watch(world, ip, cordon, 5000), [name])
  }))

test('world/answers: another node replaces a killed speaker, and reports the cause and the outage', () =>
  withOwner(async (world, ip, owner) => {
    const kill = perform(world, { do: 'kill', target: owner })
    const answers = await watch(world, ip, kill, SETTLE_MS)
    const { node, takeover } = statusOf(world)
    const { cause, from, outageMs = 0 } = takeover
    assert.deepEqual([answers, cause, from], [['', node], 'speakerGone', owner])
    assert.ok(outageMs > 0 && outageMs < 1000, `${outageMs} ms`)
  }))

test('world/answers: repeated crashes of another speaker do not move the address', () =>
  withOwner(async (world, ip, owner) => {
    const target = owner === 'w1' ? 'w2' : 'w1'
    for (const afterMs of [5000, 5000, SETTLE_MS]) {
      const kill = perform(world, { do: 'kill', target })
      assert.deepEqual(await watch(world, ip, kill, afterMs), [owner])
    }
  }))

for (const [what, fault] of [
  ['a pause of its process', (target) => ({ do: 'pause', target, ms: 8000 })],
  ['a cut cable', (node) => cut(node, 8000)],
] as const satisfies [string, (owner: `w${number}`) => FaultStep][]) {
  test(`world/answers: a replaced owner answers no request after ${what}`, () =>
    withOwner(async (world, ip, owner) => {
      const answers = await watch(world, ip, perform(world, fault(owner)), SETTLE_MS)
      const { node } = statusOf(world)
      assert.notEqual(node, owner)
      assert.deepEqual(answers, ['', node])
    }))
}

test('world/answers: an address that another controller assigned is announced, also without its first node', () =>
  withOwner(
    async (world, ip, owner) => {
      void perform(world, cut(owner, SETTLE_MS))
      await world.clock.advance(2000)
      const next = await ask(world, ip)
      assert.ok(ALL.includes(next) && next !== owner, `answered by "${next}"`)
    },
    { otherClass: true },
  ))

test('world/answers: several addresses are on different nodes, and only that of a failed node moves', () =>
  withWorld(async (world) => {
    const ips = await expose(world, { count: 3 })
    const before = await askEach(world, ips)
    assert.deepEqual(before.toSorted(), ALL)
    const [failed = '', ...others] = before
    void perform(world, cut(failed, SETTLE_MS))
    await world.clock.advance(2000)
    const [substitute = '', ...rest] = await askEach(world, ips)
    assert.ok(others.includes(substitute), substitute)
    assert.deepEqual(rest, others)
  }))

test('world/answers: with node affinity, a new address goes to the node of its pod, and stays when the pod moves', () =>
  withWorld(async (world) => {
    const names = ['red/a', 'red/b', 'red/c', 'red/d']
    const ips: string[] = []
    for (const name of names) ips.push(...(await expose(world, { affinity: true }, ['w2'], name)))
    const expected = names.map(() => 'w2')
    const homes = names.map(
      (name) => world.objects(SERVICES).get(name)?.metadata.annotations?.[HOME_NODE],
    )
    assert.deepEqual([await askEach(world, ips), homes], [expected, expected])
    for (const name of names) await perform(world, { do: 'scale', name, pods: ['w3'] })
    await world.clock.advance(10_000)
    assert.deepEqual(await askEach(world, ips), expected)
  }))
