/** An edit that concerns many Services of one tenant is evaluated in batches, and delays no change of another. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { computeChanges, node, service, slice } from '../../../test/fakes/candidate-table.ts'
import { HOME_NODE } from '../../core/config/annotations.ts'
import { parseConfig } from '../../core/config/parse/config.ts'
import { BATCH_SIZE } from '../backlog.ts'
import { CandidateTable } from './candidate-table.ts'

const COUNT = 4 * BATCH_SIZE
const TENANTS = ['large', 'small'] as const
const EDITED = { interfaces: ['eth1'] }

/** Takes the specs of the advertisements of `TENANTS`. */
function toConfig(...specs: readonly object[]) {
  const parsed = parseConfig({
    pools: TENANTS.map((name, i) => ({
      metadata: { name },
      spec: { addresses: [`10.0.${i}.0/24`] },
    })),
    l2Advertisements: TENANTS.map((name, i) => ({
      metadata: { name },
      spec: { ipAddressPools: [name], ...specs[i] },
    })),
  })
  assert.ok(parsed.ok)
  return parsed.config
}

const largeKey = (i: number) => `large/s${`${i}`.padStart(3, '0')}`

/** `hostOf`: the last byte of the address of each Service of the large tenant. */
function setUp(hostOf = (i: number) => i) {
  const reported = new Set<string>()
  const table = new CandidateTable({
    self: 'w1',
    ignoreExcludeLabel: false,
    loadBalancerClass: undefined,
    now: () => 0,
    onChange: (keys) => Iterator.from(keys).forEach((key) => reported.add(key)),
  })
  const serve = (key: string, ip: string) => {
    table.setService(key, { ...service('', ip), key, annotations: { [HOME_NODE]: 'w1' } })
    table.setEndpointSlice(key, { ...slice(''), service: key })
  }
  const compute = () => computeChanges(table).candidates?.changed.map((it) => it.service) ?? []
  const computeRest = () => {
    const keys: string[] = []
    while (table.hasBacklog) keys.push(...compute())
    return keys
  }
  table.setNode('w1', node('w1'))
  for (let i = COUNT - 1; i >= 0; i--) serve(largeKey(i), `10.0.0.${hostOf(i)}`)
  serve('small/web', '10.0.1.1')
  table.setConfig(toConfig())
  const first = compute()
  reported.clear()
  return { table, first, compute, computeRest, reported }
}

test('speaker/backlog: the first result has all Services', () => {
  const { table, first } = setUp()
  assert.deepEqual([first.length, table.hasBacklog], [COUNT + 1, false])
})

test('speaker/backlog: an edit reaches each Service once and in order of name, and the features with it', () => {
  const { table, compute, computeRest, reported } = setUp()
  table.setConfig(toConfig(EDITED))
  const batch = compute()
  assert.deepEqual([batch.length, [...reported]], [BATCH_SIZE, batch])
  const all = Array.from({ length: COUNT }, (_, i) => largeKey(i))
  assert.deepEqual([...batch, ...computeRest()], all)
  assert.deepEqual([...reported], all)
})

test('speaker/backlog: the endpoints and the advertisement of another tenant are in the next result', () => {
  const { table, compute } = setUp()
  table.setConfig(toConfig(EDITED))
  compute()
  table.setConfig(toConfig(EDITED, EDITED))
  assert.ok(compute().includes('small/web'))
  table.setEndpointSlice('small/web', undefined)
  assert.ok(compute().includes('small/web'))
  assert.ok(table.hasBacklog)
})

test('speaker/backlog: Services that share an address are in one result', () => {
  const { table, compute } = setUp((i) => (i === COUNT - 1 ? 0 : i === COUNT - 2 ? 100 : i))
  table.setConfig(toConfig(EDITED))
  assert.deepEqual(compute().slice(BATCH_SIZE), [largeKey(COUNT - 1)])
  table.setEndpointSlice(largeKey(100), undefined)
  assert.ok(compute().includes(largeKey(COUNT - 2)))
})

test('speaker/backlog: a change of nodes takes all that is left', () => {
  const { table, compute, reported } = setUp()
  table.setConfig(toConfig(EDITED))
  compute()
  table.setNode('w2', node('w2'))
  assert.deepEqual([compute().length, table.hasBacklog], [COUNT + 1, false])
  assert.equal(reported.size, COUNT + 1)
})

test('speaker/backlog: Services that have missed an edit and its reversal are in doubt', () => {
  const { table, compute, computeRest } = setUp()
  table.setConfig(toConfig(EDITED))
  compute()
  table.setConfig(toConfig())
  assert.equal(new Set(computeRest()).size, COUNT)
})

test('speaker/backlog: an edit has one result if it concerns an address whose home node is computed', () => {
  const { table, compute } = setUp()
  table.setService(largeKey(7), { ...service('', '10.0.0.7'), key: largeKey(7) })
  compute()
  table.setConfig(toConfig(EDITED))
  assert.deepEqual([compute().length, table.hasBacklog], [COUNT, false])
  table.setLastOwner(largeKey(7), 'w1')
  compute()
  table.setConfig(toConfig())
  assert.deepEqual([compute().length, table.hasBacklog], [BATCH_SIZE, true])
})
