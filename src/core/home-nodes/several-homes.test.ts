import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { chooseOwner } from '../election/choice/preferences.ts'
import { groupByAddress } from '../election/candidates/shared-address.ts'
import { chooseHomes } from './several-homes.ts'

const NODES = ['a', 'b', 'c', 'd', 'e', 'f']

/** `owners`: of the first addresses, in their order. */
const choose = (count: number, stored: string[], owners: ArrayLike<string> | undefined) =>
  chooseHomes({
    count,
    stored,
    substitutes:
      owners === undefined
        ? undefined
        : stored
            .map((homeNode, i) => ({ homeNode, node: owners[i] ?? homeNode }))
            .filter(({ homeNode, node }) => node !== homeNode),
    possible: NODES,
    ready: NODES,
  })

/** Returns the owners that the speakers elect if only `able` can serve the Service. */
function elect(homes: string[], able: string[]): string[] {
  return homes.flatMap((_, index) => {
    const address = { service: 'd/s', ip: '10.0.0.1', nodes: able, interfaces: 'all' } as const
    const spread = { storedHome: homes.join(), spread: { homes, index } }
    return [...groupByAddress([{ ...address, ...spread }]).values()].flatMap(
      (it) => chooseOwner(it, { usable: new Set(able), stable: undefined }).owner ?? [],
    )
  })
}

// One letter is one node.
for (const [what, count, stored, owners, expected] of [
  ['a new Service gets the best nodes', 3, '', '', 'abc'],
  ['with too few nodes, they take turns', 8, '', '', 'abcdefab'],
  ['with too few nodes, a failure changes nothing', 8, 'abcdefab', 'bbddefeb', 'abcdefab'],
  ['with too few nodes, their order changes nothing', 8, 'fedcbafe', 'fedcbafe', 'fedcbafe'],
  ['with too few nodes, none keeps more than its share', 8, 'abcdefff', '', 'abcdeffa'],
  ['a new address gets a node without one', 3, 'da', 'da', 'dab'],
  ['the same if no node reports an address', 3, 'da', '', 'dab'],
  ['the same if a report is late', 3, 'da', 'd', 'dab'],
  ['the same until the owners are known', 3, 'da', undefined, 'dab'],
  ['new nodes get addresses that nobody announces yet', 3, 'aaa', '', 'abc'],
  ['a node that cannot announce is replaced', 2, 'xa', 'ba', 'ba'],
  ['it is replaced by its substitute', 2, 'xa', 'ea', 'ea'],
  ['but not by one that has another address', 2, 'xa', 'aa', 'ba'],
  ['nor by one that cannot announce', 2, 'xa', 'ya', 'ba'],
  ['a new address joins a home node that is away', 3, 'da', 'db', 'daa'],
  ['it stays there if another one fails', 3, 'daa', 'bce', 'daa'],
  ['it stays there until the owners are known', 3, 'daa', undefined, 'daa'],
  ['it gets its own when all are back', 3, 'daa', 'da', 'dab'],
  ['it joins the next one if only its own is back', 3, 'daa', 'baa', 'dad'],
] as const) {
  test(`home-nodes/several-homes: ${what}`, () => {
    assert.equal(choose(count, [...stored], owners).join(''), expected)
  })
}

const services = fc.record({
  stored: fc.shuffledSubarray(NODES, { minLength: 2, maxLength: 5 }),
  able: fc.subarray(NODES, { minLength: 1 }),
  added: fc.integer({ min: 1, max: 3 }),
})

test('home-nodes/several-homes: more addresses move none of the others, and the result is stable', async () => {
  const property = fc.property(services, ({ stored, able, added }) => {
    const count = Math.min(stored.length + added, NODES.length)
    const before = elect(stored, able)
    const homes = choose(count, stored, before)
    const after = elect(homes, able)
    assert.deepEqual(after.slice(0, before.length), before)
    assert.deepEqual(choose(count, homes, after), homes)
  })
  await fc.assert(property, { numRuns: 2000 })
})

test('home-nodes/several-homes: each address has its own node again when all nodes are back', async () => {
  const property = fc.property(services, ({ stored, able, added }) => {
    const count = Math.min(stored.length + added, NODES.length)
    const during = choose(count, stored, elect(stored, able))
    const homes = choose(count, during, elect(during, NODES))
    assert.deepEqual(homes.slice(0, stored.length), stored)
    assert.equal(new Set(elect(homes, NODES)).size, count)
  })
  await fc.assert(property, { numRuns: 2000 })
})

test('home-nodes/several-homes: the deletion of dead home nodes moves no address, if there are enough nodes', async () => {
  const homes = fc.shuffledSubarray([...NODES, 'x', 'y'], { minLength: 2, maxLength: 4 })
  const dead = fc.subarray(NODES, { maxLength: 2 })
  const property = fc.property(homes, dead, (stored, away) => {
    const able = NODES.filter((node) => !away.includes(node))
    const before = elect(stored, able)
    fc.pre(new Set(before).size === stored.length)
    const chosen = choose(stored.length, stored, before)
    assert.ok(chosen.every((node) => NODES.includes(node)))
    assert.deepEqual(elect(chosen, able), before)
  })
  await fc.assert(property, { numRuns: 2000 })
})

test('home-nodes/several-homes: with too few nodes, any home nodes become even in one step', async () => {
  const homes = fc.array(fc.constantFrom(...NODES, 'gone'), { minLength: 7, maxLength: 16 })
  const property = fc.property(homes, (stored) => {
    const chosen = choose(stored.length, stored, [])
    const loads = NODES.map((node) => chosen.filter((it) => it === node).length)
    assert.ok(loads.every((it) => it >= 1 && it <= Math.ceil(stored.length / NODES.length)))
    assert.deepEqual(choose(stored.length, chosen, []), chosen)
  })
  await fc.assert(property, { numRuns: 2000 })
})
