/** A speaker derives its BGP configuration from the last one. The result must not depend on that history. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { pools } from '../../../test/fakes/services.ts'
import { createNodeParsers, parseNodeBgp } from './node-config.ts'
import type { NodeBgpConfig } from './node-config.ts'

const POOLS = [...pools({ a: [['10.0.0.0/24']], b: [['10.0.1.0/28']] }).values()]
const advertisement = (name: string, spec: object) => ({ metadata: { name }, spec })

test('bgp/node-config: the problems of advertisements are in order of name, whatever their cause', () => {
  const bgpAdvertisements = [
    advertisement('a', { communities: ['unknown'] }),
    advertisement('b', { peers: ['p', 'p'] }),
  ]
  assert.deepEqual(
    parseNodeBgp({ bgpAdvertisements }, POOLS, {}).problems.map(({ object }) => object),
    ['BGPAdvertisement/a', 'BGPAdvertisement/b'],
  )
})

test('bgp/node-config: after each of a series of changes, the result is that of new parsers', async () => {
  const spec = fc.record({
    ipAddressPools: fc.subarray(['a', 'b']),
    nodeSelectors: fc.constantFrom([], [], [{ matchLabels: { zone: 'a' } }]),
    communities: fc.subarray(['alias']),
    aggregationLength: fc.constantFrom<unknown>(32, 32, 26, 'wrong'),
    peers: fc.constantFrom([], ['p', 'p']),
  })
  const step = fc.record({
    name: fc.constantFrom('x', 'y', 'z'),
    spec: fc.option(spec),
    ofPools: fc.constantFrom(POOLS, POOLS, POOLS.slice(1)),
    labels: fc.constantFrom({ zone: 'a' }, { zone: 'b' }),
    value: fc.constantFrom('1:2', '1:2', '1:2', '1:3', 'wrong'),
  })
  await fc.assert(
    fc.property(fc.array(step, { size: 'medium', maxLength: 20 }), (steps) => {
      const parsers = createNodeParsers()
      const store = new Map<string, object>()
      let previous: NodeBgpConfig | undefined
      for (const { name, spec, ofPools, labels, value } of steps) {
        if (spec) store.set(name, advertisement(name, spec))
        else store.delete(name)
        const objects = {
          bgpAdvertisements: [...store.values()],
          communities: [
            { metadata: { name: 'c' }, spec: { communities: [{ name: 'alias', value }] } },
          ],
        }
        const parsed = parseNodeBgp(objects, ofPools, labels, previous, parsers)
        assert.deepEqual(parsed, parseNodeBgp(structuredClone(objects), ofPools, labels, previous))
        previous = parsed.config
      }
    }),
    { numRuns: 200 },
  )
})
