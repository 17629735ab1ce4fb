/** Partial plans leave the same table in the kernel as the plan of a whole one, with less work. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { namespace, ready, setUp as setUpObjects } from '../../../test/fakes/bgp-announcer.ts'
import { VIP, dead, setUp as setUpClient, silent } from '../../../test/fakes/forwarding-client.ts'
import { NO_FAILURES } from '../../../test/fakes/forwarding-state.ts'
import { write } from '../../../test/simulation/product/world/api-writes.ts'
import { RequestFailed } from '../../adapters/http/local-request.ts'
import { compareText } from '../../core/compare.ts'
import { applyRouteChanges } from '../../core/data-path/forwarding-table.ts'
import type { ForwardingTable } from '../../core/data-path/forwarding-table.ts'
import { KEPT_MS } from '../../core/data-path/plan/address-record.ts'
import { parseRange } from '../../core/net/ip-range.ts'
import {
  BGP_ADVERTISEMENTS,
  ENDPOINT_SLICES,
  IP_ADDRESS_POOLS,
  NODES,
  SERVICES,
} from '../../ports/resources.ts'
import { BgpForwarding } from './bgp-forwarding.ts'
import { ForwardingClient } from './forwarding-client.ts'
import { PeerNodes } from './peer-nodes.ts'
import { REFRESH_MS } from './table-writer.ts'

const NAMES = ['w1', 'w2', 'w3', 'w4', 'w5', 'w6', 'w7', 'w8']
/** The node that is on another segment. */
const DISTANT = 'w8'
const IPS = ['10.0.0.1', '10.0.0.2', '10.0.0.3', '10.0.0.4', '10.0.0.5', '2001:db8::1']
const addressOf = (node: string) => `10.${node === DISTANT ? 8 : 9}.1.${node.slice(1)}`
const ownersOf = (ip: string, owner: string | undefined) => [
  { service: ip, ip, owner, why: '', state: 'none' } as const,
]

type Fault = 'lostRequest' | 'lostAnswer' | 'nftFails'

/** A connection filter whose requests wait for `answer`. */
class Filter {
  kernel: ForwardingTable | undefined
  /** The last message that its process has got. */
  latest: ForwardingTable | undefined
  fault: Fault | undefined
  confirms = true
  hasFailed = false
  changes = 0
  answer: (() => void) | undefined

  async write(toTable: () => ForwardingTable | undefined) {
    await new Promise<void>((resolve) => (this.answer = resolve))
    const { fault } = this
    this.answer = this.fault = undefined
    this.hasFailed = true
    if (fault === 'lostRequest') throw new Error('no answer')
    this.latest = toTable()
    if (!this.latest || fault === 'nftFails') throw new RequestFailed('refused')
    this.kernel = this.latest
    if (fault === 'lostAnswer') throw new Error('no answer')
    this.hasFailed = false
    return { confirms: this.confirms, fqInterfaces: [] }
  }
}

async function setUp(hasBgp: boolean) {
  const objects = await setUpObjects()
  const { clock, cluster, table } = objects
  for (const name of NAMES) {
    const addresses = [{ type: 'InternalIP', address: addressOf(name) }]
    await write(cluster, NODES, { name }, { status: { addresses } })
  }
  await objects.create(IP_ADDRESS_POOLS, 'b', { addresses: ['2001:db8::/120'] })
  if (hasBgp) await objects.addPeer('p')
  await objects.addAdvertisement('ad')
  const filter = new Filter()
  const state = {
    isOn: true,
    subnet: '10.9.0.0/16',
    filtered: [] as string[],
    behindFirewall: [] as string[],
    problem: '',
  }
  const common = { clock, self: 'w1', nodes: table.nodes, onPrepared: () => undefined }
  const peers = new PeerNodes(common)
  const bgp = new BgpForwarding({
    ...common,
    table,
    peers,
    readFile: () => '',
    isOn: () => state.isOn,
    onChange: (scope): void => client.setBgpChanged(scope),
  })
  const client = new ForwardingClient({
    ...common,
    bgp,
    peers,
    setTable: (whole) => filter.write(() => whole),
    changeRoutes(changes) {
      filter.changes++
      return filter.write(() => filter.latest && applyRouteChanges(filter.latest, changes))
    },
    fetchCounters: () => Promise.resolve(NO_FAILURES),
    fetchRoutes: () => Promise.resolve({ previous: {}, buckets: {}, senders: {} }),
    testNodes: (all) =>
      Promise.resolve({
        reached: all.filter((it) => !state.filtered.includes(it)),
        dropped: [],
        oneSided: { passed: [], dropped: state.behindFirewall },
      }),
    listServicePorts: () => [],
    countConnections: () => Promise.resolve(0),
    subnetsOf() {
      const subnet = parseRange(state.subnet)
      return subnet.ok ? [subnet.value] : []
    },
    onTraits: () => undefined,
    onCanForward: () => undefined,
    onProblem: (detail = '') => (state.problem = detail),
  })
  objects.followers.push({
    setConfig: (config) => bgp.setConfig(config),
    setChanged(keys) {
      bgp.setChanged(keys)
      client.planAddressesSoon()
    },
  })
  const setMembers = (names: readonly string[], confirms = true) =>
    peers.setMembers(
      names.map((name) => ({
        name,
        address: '',
        state: 'alive',
        canForward: true,
        forwardingTraits: { confirms: confirms || name !== 'w2', filtersQuestions: false },
      })),
    )
  bgp.setConfig(objects.last.config ?? assert.fail())
  setMembers(NAMES)
  client.setAllNodes([])
  client.setInterfaces(['eth0'])
  client.setOwners([{ ip: '10.0.0.1', owners: ownersOf('10.0.0.1', 'w2') }])
  /** Answers all requests. Time passes only until the retry of a failed one. */
  const settle = async () => {
    await clock.advance(0)
    while (filter.answer || filter.hasFailed) {
      const { answer } = filter
      answer?.()
      await clock.advance(answer ? 0 : 1000)
    }
  }
  const describe = () => ({
    ...filter.kernel,
    routes: filter.kernel?.routes.toSorted((a, b) => compareText(a.ip, b.ip)),
    problem: state.problem,
    unsearched: bgp.view?.unsearched.toSorted(),
  })
  return { ...objects, client, peers, bgp, filter, state, setMembers, settle, describe }
}

type World = Awaited<ReturnType<typeof setUp>>
type Step = (world: World) => unknown

/** The name and the value appear in a counterexample. */
const step = <T>(name: string, values: fc.Arbitrary<T>, run: (world: World, value: T) => unknown) =>
  values.map((value): Step =>
    Object.assign((world: World) => run(world, value), {
      [fc.toStringMethod]: () => `${name} ${JSON.stringify(value)}`,
    }),
  )

const ip = fc.constantFrom(...IPS)
/** So few that no owner pushes another out of a route. The whole table would stop testing that node. */
const owner = fc.constantFrom('w1', 'w2', 'w3', 'w4', DISTANT)
const nodes = fc.subarray(NAMES.slice(1))
const service = fc.constantFrom('web', 'api', 'dns').map((name) => ({ name, namespace: 'default' }))

const advertisement = fc.record({
  ipAddressPools: fc.subarray(['a', 'b']),
  nodeSelectors: fc.constantFrom([], [], [{ matchLabels: { zone: 'a' } }]),
})

const addressStep = fc.oneof(
  step(
    'advertisement',
    fc.tuple(fc.constantFrom('ad', 'other'), fc.option(advertisement)),
    ({ cluster }, [name, spec]) =>
      write(cluster, BGP_ADVERTISEMENTS, { name, namespace }, spec ? { spec } : undefined),
  ),
  step('owner', fc.tuple(ip, fc.option(owner, { nil: undefined })), ({ client }, [ip, owner]) =>
    client.setOwners([{ ip, owners: ownersOf(ip, owner) }]),
  ),
  step('unused', ip, ({ client }, ip) => client.setOwners([{ ip, owners: [] }])),
  step('reported', fc.tuple(ip, owner), ({ client }, [ip, node]) =>
    client.addPreviousOwners(ip, [node]),
  ),
  step('deleted', service, ({ cluster }, ref) => write(cluster, SERVICES, ref)),
  step('service', fc.tuple(service, ip, fc.boolean()), async ({ cluster }, [ref, ip, isLocal]) => {
    await write(cluster, SERVICES, ref)
    await write(cluster, SERVICES, ref, {
      spec: {
        type: 'LoadBalancer',
        clusterIP: '10.96.0.1',
        externalTrafficPolicy: isLocal ? 'Local' : 'Cluster',
      },
      status: { loadBalancer: { ingress: [{ ip }] } },
    })
  }),
  step('pod', fc.tuple(service, owner), ({ cluster }, [ref, node]) =>
    write(cluster, ENDPOINT_SLICES, ref, {
      metadata: { labels: { 'kubernetes.io/service-name': ref.name } },
      addressType: 'IPv4',
      endpoints: [ready(node)],
    }),
  ),
)
const filterStep = fc.oneof(
  step('restart', fc.constant(undefined), ({ filter }) => (filter.latest = undefined)),
  step('confirms', fc.boolean(), ({ filter }, confirms) => (filter.confirms = confirms)),
  step(
    'fault',
    fc.constantFrom<Fault>('lostRequest', 'lostAnswer', 'nftFails'),
    ({ filter }, fault) => (filter.fault = fault),
  ),
)
const otherStep = fc.oneof(
  step('members', fc.tuple(nodes, fc.boolean()), (it, [names, confirms]) =>
    it.setMembers(['w1', ...names], confirms),
  ),
  step('dead', fc.constantFrom(dead(), dead(), dead('w3'), silent('w2')), ({ peers }, it) =>
    peers.setDeadNodes(it),
  ),
  step('macs', nodes, ({ client }, names) =>
    client.setMacs(names.map((it) => [`02:00:00:00:00:0${it.slice(1)}`, addressOf(it)])),
  ),
  step('filtered', fc.subarray(['w2', 'w3']), ({ state }, names) => {
    state.filtered = names.map(addressOf)
  }),
  step('interface', fc.constantFrom('eth0', 'eth1'), (it, name) => it.client.setInterfaces([name])),
  step('subnet', fc.constantFrom('10.9.0.0/16', '10.8.0.0/15'), ({ state }, subnet) => {
    state.subnet = subnet
  }),
  step('isOn', fc.boolean(), ({ state }, isOn) => (state.isOn = isOn)),
  step('session', fc.boolean(), ({ bgp }, hasSession) => bgp.setHasSession(hasSession)),
  step('withoutUdp', fc.subarray(IPS), ({ client }, ips) => client.setWithoutUdp(new Set(ips))),
  step('allNodes', fc.subarray(IPS.slice(0, 2), { maxLength: 1 }), ({ client }, ips) =>
    client.setAllNodes(ips.map((ip) => ({ ip, weights: new Map([['w2', 1]]), byClient: false }))),
  ),
)
const anyStep = fc.oneof(
  { arbitrary: addressStep, weight: 6 },
  { arbitrary: filterStep, weight: 1 },
  { arbitrary: otherStep, weight: 2 },
)
/** Each pause refills the rate limit. A step can come before the answer to the previous one. */
const round = fc.record({
  pauseS: fc.constantFrom(50, 50, 130, 610),
  steps: fc.array(fc.tuple(anyStep, fc.boolean()), { minLength: 1, maxLength: 5 }),
})

test('speaker/partial-plans: the plan of a whole table changes nothing after them', async () => {
  let changes = 0
  const rounds = fc.array(round, { minLength: 12, maxLength: 12 })
  await fc.assert(
    fc.property(fc.boolean(), rounds, async (hasBgp, rounds) => {
      const world = await setUp(hasBgp)
      const { client, clock, settle, describe, filter } = world
      const planAll = async () => {
        client.setBgpChanged()
        await settle()
      }
      for (const { pauseS, steps } of rounds) {
        await settle()
        await clock.advance(pauseS * 1000)
        await settle()
        await planAll()
        for (const [run, isAnswered] of steps) {
          await run(world)
          await (isAnswered ? settle() : clock.advance(0))
        }
        await settle()
        // Some inputs start no plan, and count from the next one: the subnets, and then its answer.
        for (let plans = 0; plans < 2; plans++) {
          client.planAddressesSoon()
          await settle()
        }
        filter.fault = undefined
        const actual = describe()
        await planAll()
        assert.deepEqual(actual, describe())
      }
      changes += filter.changes
    }),
    { numRuns: 100, endOnFailure: true },
  )
  assert.ok(changes > 100, `only ${changes} partial plans`)
})

test('speaker/partial-plans: a connection filter that has restarted gets the whole table at once', async () => {
  const { client, clock, filter, settle } = await setUp(false)
  await settle()
  filter.latest = undefined
  client.setOwners([{ ip: '10.0.0.2', owners: ownersOf('10.0.0.2', 'w2') }])
  const startedAt = clock.now()
  await settle()
  assert.deepEqual([filter.changes, filter.kernel?.routes.length, clock.now()], [1, 2, startedAt])
})

test('speaker/partial-plans: a new address on a node that no route has yet needs the whole table', async () => {
  const { client, filter, settle } = await setUp(false)
  await settle()
  client.setOwners([{ ip: '10.0.0.2', owners: ownersOf('10.0.0.2', 'w3') }])
  await settle()
  assert.deepEqual([filter.changes, filter.kernel?.routes[1]?.nodes], [0, [addressOf('w3')]])
})

test('speaker/partial-plans: a node that only the check for a firewall has added needs the whole table, too', async () => {
  const { client, clock, filter, state, setMembers, settle } = await setUp(false)
  state.behindFirewall = [addressOf('w2')]
  // w2 confirms no connection. It stays usable for a while after its last route is gone.
  setMembers(NAMES, false)
  await settle()
  client.setOwners([{ ip: '10.0.0.1', owners: [] }])
  for (let ms = 0; ms <= KEPT_MS; ms += REFRESH_MS) {
    await clock.advance(REFRESH_MS)
    await settle()
  }
  assert.deepEqual([filter.kernel?.routes, filter.kernel?.hasDeadline], [[], true])
  assert.ok(client.hasFirewall('10.0.0.2', 'w2'))
  client.setOwners([{ ip: '10.0.0.2', owners: ownersOf('10.0.0.2', 'w2') }])
  await settle()
  assert.deepEqual(filter.kernel?.routes[0]?.nodes, [addressOf('w2')])
  assert.equal(filter.kernel.hasDeadline, undefined)
})

test('speaker/partial-plans: a deleted BGP address loses its route, and the last one ends the search', async () => {
  const { addService, cluster, filter, settle } = await setUp(true)
  await addService('api', '10.0.0.2')
  await settle()
  const deleteService = async (name: string) => {
    const { changes } = filter
    await write(cluster, SERVICES, { name, namespace: 'default' })
    await settle()
    const { routes = [], searchNodes } = filter.kernel ?? {}
    return [filter.changes - changes, routes.map(({ ip }) => ip), searchNodes !== undefined]
  }
  assert.equal(filter.kernel?.routes.length, 2)
  assert.deepEqual(await deleteService('api'), [1, ['10.0.0.1'], true])
  // Layer 2 still has this address.
  assert.deepEqual(await deleteService('web'), [0, ['10.0.0.1'], false])
})

test('speaker/partial-plans: a new advertisement needs the whole table only if it selects other nodes', async () => {
  const { addAdvertisement, addService, create, patch, filter, settle } = await setUp(true)
  await patch(BGP_ADVERTISEMENTS, 'ad', { spec: { ipAddressPools: ['a'] } }, namespace)
  const addTenant = async (i: number, spec: object) => {
    const [name, ip] = [`tenant-${i}`, `10.0.${i}.1`]
    await create(IP_ADDRESS_POOLS, name, { addresses: [`${ip}/32`] })
    await addService(name, ip, { externalTrafficPolicy: 'Local' })
    await patch(ENDPOINT_SLICES, name, { endpoints: [ready('w2')] }, 'default')
    await settle()
    const { changes } = filter
    await addAdvertisement(name, { ipAddressPools: [name], ...spec })
    await settle()
    const { isSearched, likelyNodes } = filter.kernel?.routes.find((it) => it.ip === ip) ?? {}
    return [filter.changes - changes, isSearched, likelyNodes]
  }
  assert.deepEqual(await addTenant(1, {}), [1, true, [addressOf('w2')]])
  const nodeSelectors = [{ matchLabels: { zone: 'none' } }]
  assert.deepEqual(await addTenant(2, { nodeSelectors }), [0, true, undefined])
})

test('speaker/partial-plans: new and deleted addresses plan no other one, and delay no renewal', async (t) => {
  const { client, clock, setOwner, tables } = setUpClient()
  const withoutUdp = new Set<string>()
  client.setWithoutUdp(withoutUdp)
  client.setInterfaces(['eth0'])
  await setOwner('w2')
  const { mock } = t.mock.method(withoutUdp, 'has')
  const countPlans = () => mock.calls.filter((call) => call.arguments[0] === VIP).length
  for (let i = 1; i <= 5; i++) {
    const ip = `172.18.1.${i}`
    for (const owners of [ownersOf(ip, 'w2'), [], ownersOf(ip, 'w1')]) {
      client.setOwners([{ ip, owners }])
      await clock.advance(REFRESH_MS / 16)
    }
  }
  assert.equal(tables.at(-1)?.routes.length, 6)
  assert.equal(countPlans(), 0)
  await clock.advance(REFRESH_MS / 16)
  assert.equal(countPlans(), 1)
})
