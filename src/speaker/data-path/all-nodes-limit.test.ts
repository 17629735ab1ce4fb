/** More addresses request all nodes than they can serve: from the Services to the table of the connection filter. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { NO_FAILURES, keepTables } from '../../../test/fakes/forwarding-state.ts'
import { FakeClock } from '../../../test/fakes/clock.ts'
import { ip, service } from '../../../test/fakes/services.ts'
import { parseNode } from '../../core/config/kubernetes-objects.ts'
import type { Service } from '../../core/config/model.ts'
import { parseConfig } from '../../core/config/parse/config.ts'
import type { AllNodesAddress } from '../../core/data-path/forwarding-table.ts'
import { formatAdvice } from '../../core/reasons/advice.ts'
import { explainNoAllNodes } from '../../core/data-path/plan/requirements.ts'
import { parseRange } from '../../core/net/ip-range.ts'
import { AllNodesAddresses } from './all-nodes-addresses.ts'
import { ForwardingClient } from './forwarding-client.ts'
import { PeerNodes } from './peer-nodes.ts'

const NAMES = ['w1', 'w2']
const nodes = NAMES.flatMap((name) => parseNode({ metadata: { name } }) ?? [])
const parsed = parseConfig({
  pools: [{ metadata: { name: 'pool' }, spec: { addresses: ['10.0.0.0/16'] } }],
  l2Advertisements: [{ metadata: { name: 'ad' }, spec: {} }],
})
const config = parsed.ok ? parsed.config : assert.fail()
const subnet = parseRange('10.0.0.0/16')
const ENDPOINT = { family: 4, ready: true, serving: true, terminating: false } as const

const range = (network: number, length: number) =>
  Array.from({ length }, (_, i) => `10.0.${network}.${i + 1}`)

interface ServiceInput extends Partial<Service> {
  readonly year: number
  readonly ingress: readonly string[]
  readonly isOff?: true
  readonly pods?: readonly string[]
}

/** Starts the speaker of w1, which owns all addresses. `kernel`: what the previous one has left. */
async function start(first: Record<string, ServiceInput>, kernel: readonly AllNodesAddress[] = []) {
  const clock = new FakeClock()
  const inputs = new Map<string, ServiceInput>()
  const state = { kernel, events: [] as string[] }
  const buckets = kernel.flatMap(({ ip, current, nodes }) =>
    current.flatMap((number, i) =>
      number > 0 ? [[`${ip} ${i}`, nodes[number - 1] ?? ''] as const] : [],
    ),
  )
  const stored = { previous: {}, buckets: Object.fromEntries(buckets), senders: {} }
  const common = {
    clock,
    self: 'w1',
    nodes: new Map(NAMES.map((name, i) => [name, { addresses: [ip(`10.0.0.${i + 1}`)] }])),
  }
  const peers = new PeerNodes(common)
  const client = new ForwardingClient({
    ...common,
    peers,
    ...keepTables(({ allNodes }) => (state.kernel = allNodes)),
    fetchCounters: () => Promise.resolve(NO_FAILURES),
    fetchRoutes: () => Promise.resolve(stored),
    testNodes: (reached) => Promise.resolve({ reached, dropped: [] }),
    listServicePorts: () => [],
    countConnections: () => Promise.resolve(0),
    subnetsOf: () => (subnet.ok ? [subnet.value] : []),
    onPrepared: () => undefined,
    onTraits: () => undefined,
    onCanForward: () => undefined,
    onProblem: (detail) => assert.equal(detail, undefined),
  })
  const addresses = new AllNodesAddresses({
    clock,
    self: 'w1',
    peers,
    canForward: true,
    find(name) {
      const { year, isOff, pods = NAMES, ...rest } = inputs.get(name) ?? assert.fail()
      const annotations = { 'bellwether.io/all-nodes': String(!isOff) }
      return {
        service: service(name, {
          ...rest,
          annotations,
          creationTimestamp: `${year}-01-01T00:00:00Z`,
        }),
        endpoints: pods.map((nodeName) => ({ ...ENDPOINT, nodeName })),
        config,
        nodes,
        self: 'w1',
        ignoreExcludeLabel: false,
      }
    },
    isNeighbor: () => true,
    hasFirewall: () => false,
    isWaiting: (ip) => client.isWaiting(ip),
    onChange: (all, requested) => client.setAllNodes(all, requested),
    publishCanForward: () => undefined,
    onInactive: (name, it) => state.events.push(`${name}: ${formatAdvice(explainNoAllNodes(it))}`),
  })
  const apply = async (changes: Record<string, ServiceInput>, ms = 12_000) => {
    for (const [service, input] of Object.entries(changes)) {
      inputs.set(service, input)
      const view = { service, owner: 'w1', why: '', state: 'owned' } as const
      client.setOwners(input.ingress.map((ip) => ({ ip, owners: [{ ...view, ip }] })))
    }
    addresses.setChanged(Object.keys(changes))
    await clock.advance(ms)
  }
  client.setInterfaces(['eth0'])
  peers.setMembers([{ name: 'w2', address: '', state: 'alive', canForward: true }])
  addresses.setSynced()
  addresses.setJoined()
  await apply(first, 2000)
  /** Returns the addresses that both nodes serve. */
  const spread = () => new Set([...client.shares].flatMap(([ip, { size }]) => (size > 1 ? ip : [])))
  return { clock, state, apply, spread }
}

// Its addresses sort last.
const RUNNING: ServiceInput = { year: 2020, ingress: range(9, 98) }
const NEWER: ServiceInput = { year: 2021, ingress: range(2, 3) }
const OLDER: ServiceInput = { year: 2019, ingress: range(1, 16) }

test('speaker/all-nodes-limit: the oldest Services get the slots, in any order, and the others an event', async () => {
  const expected = new Set([...RUNNING.ingress, ...range(2, 2)])
  const atOnce = await start({ newer: NEWER, running: RUNNING })
  assert.deepEqual(atOnce.spread(), expected)
  // This speaker learns of the older one two seconds later.
  const { apply, spread, state } = await start({ newer: NEWER })
  await apply({ running: RUNNING }, 70_000)
  assert.deepEqual(spread(), expected)
  assert.equal(state.events.length, 1)
  assert.match(String(state.events), /^newer: only the owner serves 10\.0\.2\.3: .* 100 other/)
})

test('speaker/all-nodes-limit: an older Service that asks later displaces nothing, also after a restart', async () => {
  const running = { ...RUNNING, ingress: range(9, 99) }
  const expected = new Set([...running.ingress, ...range(1, 1)])
  for (const before of [{ isOff: true }, { ingress: range(1, 1) }] as const) {
    const { clock, apply, spread, state } = await start({ running, older: { ...OLDER, ...before } })
    await clock.advance(10_000)
    await apply({ older: OLDER })
    assert.deepEqual(spread(), expected)
    const restarted = await start({ running, older: OLDER }, state.kernel)
    assert.deepEqual(restarted.spread(), expected)
  }
})

test('speaker/all-nodes-limit: an upgrade keeps the addresses that the former release has chosen', async () => {
  const chosen = { ...NEWER, ingress: range(2, 100) }
  const former = await start({ chosen })
  const upgraded = await start({ chosen, older: OLDER }, former.state.kernel)
  assert.deepEqual(upgraded.spread(), new Set(chosen.ingress))
})

test('speaker/all-nodes-limit: a slot stays while no pod is ready, and goes to the oldest one when it is free', async () => {
  const running = { ...RUNNING, ingress: range(9, 100) }
  const { clock, apply, spread } = await start({ running })
  await clock.advance(10_000)
  await apply({ newer: NEWER, older: OLDER, running: { ...running, pods: [] } })
  await apply({ running })
  assert.deepEqual(spread(), new Set(running.ingress))
  await apply({ running: { ...running, ingress: range(9, 99) } })
  assert.deepEqual(spread(), new Set([...range(9, 99), ...range(1, 1)]))
})

test('speaker/all-nodes-limit: switching on and off leaves at most 50 former addresses, for ten minutes', async () => {
  const running = { ...RUNNING, ingress: range(9, 60) }
  const { clock, apply, spread, state } = await start({ running })
  await clock.advance(10_000)
  const sizes = []
  for (let i = 1; i <= 4; i++) {
    const input = { ...OLDER, ingress: range(i, 32) }
    await apply({ [i]: input }, 2000)
    sizes.push(state.kernel.length)
    await apply({ [i]: { ...input, isOff: true } }, 2000)
  }
  assert.deepEqual(sizes, [92, 124, 150, 150])
  await clock.advance(11 * 60_000)
  assert.equal(state.kernel.length, running.ingress.length)
  assert.deepEqual(spread(), new Set(running.ingress))
})

test('speaker/all-nodes-limit: Services that share an address have the same buckets in any order', async () => {
  const ingress = range(1, 1)
  const older: ServiceInput = { year: 2019, ingress, pods: ['w2'] }
  const newer: ServiceInput = { year: 2020, ingress, pods: ['w1'], sessionAffinity: 'ClientIP' }
  for (const inputs of [
    { older, newer },
    { newer, older },
  ]) {
    const [address] = (await start(inputs)).state.kernel
    assert.deepEqual([new Set(address?.current), address?.byClient], [new Set([1]), true])
  }
})
