/** Changes of some routes leave the same rules and elements in the kernel as the whole table. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { RequestFailed } from '../../../../src/adapters/http/local-request.ts'
import { applyRouteChanges } from '../../../../src/core/data-path/forwarding-table.ts'
import type {
  ForwardingRoute,
  ForwardingTable,
} from '../../../../src/core/data-path/forwarding-table.ts'
import { familyOf } from '../../../../src/core/net/ip.ts'
import { addressesOf, exec } from './forwarding-network.ts'
import { SEGMENT, createNodes, filterOf, filters, startFilter } from './forwarding-nodes.ts'

createNodes()

const IPS = ['10.98.0.200', '10.98.0.201', 'fd98::200', 'fd98::201']
const OTHERS = [...addressesOf('b'), ...addressesOf('c')]
const EMPTY: ForwardingTable = {
  ...SEGMENT,
  routes: [],
  allNodes: [],
  searchNodes: OTHERS,
  hasDeadline: true,
}
const routeOf = (ip: string): ForwardingRoute => ({ ip, nodes: ['10.98.0.2'], udp: 1 })
const [FIRST, SECOND] = [routeOf('10.98.0.200'), routeOf('10.98.0.201')]

/** Returns the rules and elements of a node, without their order and what changes with time. */
async function readKernel(node: 'a' | 'b'): Promise<unknown> {
  return JSON.parse(await exec(node, 'nft', '-j', 'list', 'ruleset'), (key, value: unknown) => {
    if (['handle', 'expires', 'packets', 'bytes'].includes(key)) return undefined
    const isList = Array.isArray(value) && ['elem', 'nftables'].includes(key)
    return isList ? value.map((it) => JSON.stringify(it)).sort() : value
  })
}

/** Each rule gets a new handle when it is written. */
const readHandles = () =>
  exec('a', 'nft', '-s', '-a', 'list', 'chain', 'ip', 'bellwether', 'unknown')

const route = fc.constantFrom(...IPS).chain((ip) => {
  const nodes = fc.shuffledSubarray(OTHERS.filter((it) => familyOf(it) === familyOf(ip)))
  const udp = fc.nat(2)
  return fc.record({
    ip: fc.constant(ip),
    nodes,
    udp,
    isSearched: fc.boolean(),
    likelyNodes: nodes,
  })
})
const changes = fc.record({
  routes: fc.uniqueArray(route, { maxLength: 2, selector: ({ ip }) => ip }),
  removed: fc.subarray(IPS, { maxLength: 1 }),
})

test('netns/route-changes: the kernel has the same as after the whole table', async () => {
  let table = EMPTY
  await filterOf('a').setTable(table)
  for (const it of await fc.sample(changes, { numRuns: 40 })) {
    table = applyRouteChanges(table, it)
    await filterOf('a').changeRoutes(it)
    await filterOf('b').setTable(table)
    assert.deepEqual(await readKernel('a'), await readKernel('b'), JSON.stringify(it))
  }
})

test('netns/route-changes: a new, a changed and a removed route write no rule', async () => {
  await filterOf('a').setTable({ ...EMPTY, routes: [FIRST] })
  const before = await readHandles()
  await filterOf('a').changeRoutes({ routes: [SECOND], removed: [] })
  await filterOf('a').changeRoutes({
    routes: [{ ...SECOND, nodes: ['10.98.0.3'] }],
    removed: [FIRST.ip],
  })
  assert.equal(await readHandles(), before)
  assert.deepEqual((await filterOf('a').fetchRoutes()).previous, { [SECOND.ip]: ['10.98.0.3'] })
})

for (const command of ['flush map ip bellwether previous-1', 'flush ruleset']) {
  test(`netns/route-changes: after "nft ${command}", a change writes the whole table`, async () => {
    await filterOf('a').setTable({ ...EMPTY, routes: [FIRST, SECOND] })
    await exec('a', 'nft', command)
    await filterOf('a').changeRoutes({ routes: [], removed: [FIRST.ip] })
    assert.deepEqual((await filterOf('a').fetchRoutes()).previous, { [SECOND.ip]: SECOND.nodes })
  })
}

test('netns/route-changes: a connection filter that has restarted refuses them, and keeps the rules', async () => {
  await filterOf('a').setTable({ ...EMPTY, routes: [FIRST] })
  await filters.get('a')?.stop('SIGKILL')
  filters.set('a', await startFilter('a'))
  await assert.rejects(filterOf('a').changeRoutes({ routes: [SECOND], removed: [] }), RequestFailed)
  assert.deepEqual((await filterOf('a').fetchRoutes()).previous, { [FIRST.ip]: FIRST.nodes })
})
