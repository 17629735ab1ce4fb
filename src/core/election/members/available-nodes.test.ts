import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { bestNodes, isBest } from './available-nodes.ts'
import { electionOrder } from '../candidates/order.ts'
import { mergeServices } from '../candidates/shared-address.ts'

const NODES = ['w1', 'w2', 'w3', 'w4', 'w5']

const service = fc
  .record({
    nodes: fc.subarray(NODES),
    weights: fc.dictionary(fc.constantFrom(...NODES), fc.constantFrom(1, 10)),
    endpointGaps: fc.option(
      fc.dictionary(
        fc.constantFrom(...NODES),
        fc.constantFrom('terminating' as const, 'new' as const, 'otherFamily' as const),
      ),
      { nil: undefined },
    ),
  })
  .map(({ nodes, weights, endpointGaps }) => {
    const candidates = nodes.map((name) => ({ name, weight: weights[name] ?? 0 }))
    return {
      service: 'default/web',
      ip: '10.0.0.1',
      nodes: electionOrder(candidates, '10.0.0.1'),
      interfaces: 'all' as const,
      weights,
      ...(endpointGaps && { endpointGaps }),
    }
  })

const members = fc.record({
  usable: fc.subarray(NODES).map((names) => new Set(names)),
  stable: fc.subarray(NODES).map((names) => new Set(names)),
  interfaceStates: fc
    .subarray(NODES)
    .map((names) => new Map(names.map((name) => [name, new Map([['*', 'down' as const]])]))),
})

test('election/available-nodes: a node is the best if it is one of the best nodes', async () => {
  await fc.assert(
    fc.property(fc.array(service, { minLength: 1, maxLength: 3 }), members, (services, members) => {
      const address = mergeServices('10.0.0.1', services)
      const best = [...bestNodes(address, members)]
      for (const node of NODES) assert.equal(isBest(node, address, members), best.includes(node))
    }),
  )
})
