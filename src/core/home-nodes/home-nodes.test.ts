/** Home nodes: the spread of new Services, and that no Service changes the home node of another one. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { electionOrder } from '../election/candidates/order.ts'
import { HomeNodeLedger } from './home-node-ledger.ts'
import { HomeNodes } from './home-nodes.ts'

const nodeNames = (count: number) => Array.from({ length: count }, (_, i) => `w${i + 1}`)

const orderFor = (ip: string, nodes: readonly string[]) =>
  electionOrder(
    nodes.map((name) => ({ name, weight: 0 })),
    ip,
  )

/** Addresses of a Service that gets its address now. */
const request = (service: string, ips: readonly string[], nodes: readonly string[]) => ({
  service,
  ips,
  isNew: true,
  findNodes: () => orderFor(ips[0] ?? '', nodes),
  isPossible: (node: string) => nodes.includes(node),
})

function create(homes: HomeNodes, name: string, ips: readonly string[], nodes: readonly string[]) {
  homes.setService(name, [], undefined, 0)
  const { node } = homes.decide(request(name, ips, nodes), 0)
  homes.setService(name, ips, node, 0)
  return node
}

test('home-nodes: in any order of creation, no node gets more than 1.25 times the mean, rounded up', async () => {
  await fc.assert(
    fc.property(
      fc.uniqueArray(fc.ipV4(), { minLength: 1, maxLength: 80 }),
      fc.integer({ min: 1, max: 8 }),
      (ips, count) => {
        const homes = new HomeNodes()
        const nodes = nodeNames(count)
        const chosen = ips.map((ip) => create(homes, ip, [ip], nodes))
        const loads = nodes.map((node) => chosen.filter((it) => it === node).length)
        assert.ok(Math.max(...loads) <= Math.ceil((1.25 * ips.length) / count), loads.join())
      },
    ),
  )
})

test('home-nodes: the loads are those of a ledger that is built again after each change', async () => {
  const ip = fc.integer({ min: 1, max: 12 }).map((i) => `10.0.0.${i}`)
  const change = fc.record({
    service: fc.integer({ min: 1, max: 9 }).map((i) => `s${i}`),
    /** Empty: deleted. */
    ips: fc.uniqueArray(ip, { maxLength: 2 }),
    node: fc.constantFrom(...nodeNames(3)),
  })
  await fc.assert(
    fc.property(fc.array(change, { maxLength: 30 }), (changes) => {
      const ledger = new HomeNodeLedger()
      const current = new Map<string, { ips: readonly string[]; node: string }>()
      for (const { service, ips, node } of changes) {
        if (ips.length === 0) ledger.delete(service)
        else ledger.set(service, ips, node)
        if (ips.length === 0) current.delete(service)
        else current.set(service, { ips, node })
        const rebuilt = new HomeNodeLedger()
        for (const [key, home] of current) rebuilt.set(key, home.ips, home.node)
        const addresses = [...current.values()].flatMap((it) => it.ips)
        for (const it of addresses) assert.equal(ledger.find([it]), rebuilt.find([it]))
        assert.equal(ledger.choose(nodeNames(3)), rebuilt.choose(nodeNames(3)))
      }
    }),
  )
})

test('home-nodes: Services that share an address have one home node and count once', () => {
  const homes = new HomeNodes()
  const nodes = nodeNames(2)
  const shared = create(homes, 'a', ['10.0.0.1', 'fd00::1'], nodes)
  for (const name of ['b', 'c', 'd']) {
    assert.equal(create(homes, name, [name === 'c' ? 'fd00::1' : '10.0.0.1'], nodes), shared)
  }
  const others = Array.from({ length: 5 }, (_, i) => create(homes, `x${i}`, [`10.0.1.${i}`], nodes))
  const loads = Map.groupBy([shared, ...others], (node) => node)
  assert.ok([...loads.values()].every(({ length }) => length <= 4))
  assert.equal(loads.size, 2)
})

test('home-nodes: a Service follows the home node of the address that it has joined', () => {
  const homes = new HomeNodes()
  const [ips, nodes] = [['10.0.0.1'], nodeNames(3)]
  homes.setService('older', ips, 'w3', 0)
  homes.setService('joined', ips, 'w1', 0)
  homes.setReport(
    'joined',
    'status',
    { node: 'w3', addresses: [{ ip: '10.0.0.1', homeNode: 'w3' }] },
    0,
  )
  const { node } = homes.decide({ ...request('joined', ips, nodes), isNew: false }, 5000)
  assert.equal(node, 'w3')
})

test('home-nodes: the last of several addresses stays on its owner', () => {
  const [homes, service, ip] = [new HomeNodes(), 'red/a', '10.0.0.1']
  homes.setService(service, [ip, '10.0.0.2'], undefined, 0)
  homes.setReport(service, 'a', { node: 'w1', addresses: [{ ip: '10.0.0.2', homeNode: 'w1' }] }, 0)
  homes.setReport(service, 'b', { node: 'w2', addresses: [{ ip, homeNode: 'w3' }] }, 0)
  const request = { service, ips: [ip], isNew: false, findNodes: () => [], isPossible: () => true }
  assert.equal(homes.decide({ ...request, keptHome: 'w3' }, 0).node, 'w2')
})
