/** For any Services and endpoints, all speakers elect one owner of each address: a node that can serve most of them. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { computeChanges } from '../../../test/fakes/candidate-table.ts'
import { service } from '../../../test/fakes/services.ts'
import type { Endpoint, Service } from '../../core/config/model.ts'
import { parseConfig } from '../../core/config/parse/config.ts'
import { CandidateIndex } from '../../core/election/choice/candidate-index.ts'
import { electOwners } from '../../core/election/choice/common-rule.ts'
import { CandidateTable } from './candidate-table.ts'

const NODES = ['w1', 'w2', 'w3', 'w4']

const parsed = parseConfig({
  pools: [{ metadata: { name: 'p' }, spec: { addresses: ['10.0.0.0/24', 'fd00::/120'] } }],
  l2Advertisements: [{ metadata: { name: 'ad' }, spec: {} }],
})
assert.ok(parsed.ok)
const { config } = parsed

/** As the EndpointSlice controller sets them; the last one only with `publishNotReadyAddresses`. */
const CONDITIONS = [
  { ready: true, serving: true, terminating: false },
  { ready: false, serving: false, terminating: false },
  { ready: false, serving: true, terminating: true },
  { ready: false, serving: false, terminating: true },
  { ready: true, serving: true, terminating: true },
] as const

const endpoint: fc.Arbitrary<Endpoint> = fc
  .record({
    nodeName: fc.constantFrom(...NODES),
    family: fc.constantFrom(4 as const, 6 as const),
    conditions: fc.constantFrom(...CONDITIONS),
  })
  .map(({ conditions, ...it }) => ({ ...it, ...conditions }))

const scenario = fc.record({
  services: fc.array(
    fc.record({
      ingress: fc.constantFrom(['10.0.0.1'], ['fd00::1'], ['10.0.0.1', 'fd00::1'], ['10.0.0.2']),
      externalTrafficPolicy: fc.constantFrom('Local' as const, 'Cluster' as const),
      endpoints: fc.array(endpoint, { maxLength: 6 }),
    }),
    { minLength: 1, maxLength: 4 },
  ),
  usable: fc.subarray(NODES, { minLength: 1 }),
})

interface Input {
  readonly service: Service
  readonly endpoints: readonly Endpoint[]
}

/** Runs the election on one node. The objects arrive in the given order. */
function elect(self: string, inputs: readonly Input[], usable: readonly string[]) {
  const table = new CandidateTable({
    self,
    ignoreExcludeLabel: false,
    loadBalancerClass: undefined,
    now: () => 0,
  })
  table.setConfig(config)
  for (const name of NODES) {
    table.setNode(name, { name, labels: {}, addresses: [], networkUnavailable: false })
  }
  for (const { service, endpoints } of inputs) {
    table.setService(service.key, service)
    table.setEndpointSlice(service.key, { service: service.key, endpoints })
  }
  const members = { usable: new Set(usable), stable: new Set(usable) }
  const index = new CandidateIndex()
  index.apply(computeChanges(table).candidates ?? { changed: [], removed: [] })
  return electOwners(index.computeAll(), members)
}

/** Counts the Services on the address that a node can serve, and those of them by a ready endpoint. */
function countServed(node: string, ip: string, inputs: readonly Input[]): readonly number[] {
  const family = ip.includes(':') ? 6 : 4
  const states = inputs
    .filter(({ service }) => service.ingress.includes(ip))
    .map(({ service, endpoints }) => {
      const isLocal = service.externalTrafficPolicy === 'Local'
      const its = endpoints.filter(
        (it) => it.serving && it.family === family && (!isLocal || it.nodeName === node),
      )
      return { canServe: its.length > 0, isReady: !isLocal || its.some((it) => !it.terminating) }
    })
    .filter(({ canServe }) => canServe)
  return [states.length, states.filter(({ isReady }) => isReady).length]
}

test('speaker/candidate-table: all speakers elect the same owner of an address, which serves most of its Services', async () => {
  await fc.assert(
    fc.property(scenario, ({ services, usable }) => {
      const inputs = services.map(({ endpoints, ...over }, i) => ({
        service: service(`s${i}`, over),
        endpoints,
      }))
      const owned = elect('w1', inputs, usable)
      assert.deepEqual(elect('w2', inputs.toReversed(), usable), owned)
      for (const [ip, rows] of Map.groupBy(owned, (it) => it.ip)) {
        const [owner, ...others] = new Set(rows.map((it) => it.owner))
        assert.deepEqual(others, [], `owners of ${ip}`)
        const score = (node: string) => {
          const [served = 0, ready = 0] = countServed(node, ip, inputs)
          return served * 10 + ready
        }
        const best = Math.max(...usable.map(score))
        assert.equal(owner === undefined ? 0 : score(owner), best, `${ip} on ${owner}`)
      }
    }),
  )
})
