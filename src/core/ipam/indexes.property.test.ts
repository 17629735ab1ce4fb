/** Compares what the allocator narrows or updates in parts with the plain computation. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { DUAL, ip, service as plainService } from '../../../test/fakes/services.ts'
import { PREVIOUS_ADDRESSES } from '../config/annotations.ts'
import { changedKeys } from '../config/config-changes.ts'
import type { Pool, Service } from '../config/model.ts'
import { parseConfig } from '../config/parse/config.ts'
import { singleRange } from '../net/ip-range.ts'
import { precedenceOf } from './address-request.ts'
import { affectedByFreed, affectedByPools, findSolePool } from './affected-services.ts'
import { Allocator } from './allocator.ts'
import {
  MAX_NAMED_POOLS,
  candidatePools,
  checkAutoAssign,
  checkServiceAllocation,
} from './candidate-pools.ts'
import { Claims } from './claims.ts'
import { applyDecision, converge, decide } from './converge.ts'
import type { ConvergeResult } from './converge.ts'
import { formerFirst } from './decision-order.ts'
import { KEEP_INVALID_MS } from './holds.ts'

const NAMESPACES = new Map([
  ['a', { team: 'x' }],
  ['b', { team: 'y' }],
  ['c', { team: 'x' }],
])
const ADDRESSES = Array.from({ length: 8 }, (_, i) => `10.0.0.${i}`)
const team = fc.constantFrom('x', 'y')
const selectors = fc.array(fc.record({ matchLabels: fc.record({ team }) }), { maxLength: 1 })
const poolName = fc.constantFrom('p', 'q', 'r')
const sometimes = <T>(value: fc.Arbitrary<T>) =>
  fc.oneof({ weight: 2, arbitrary: fc.constant(undefined) }, value)

const poolObject = fc.record({
  metadata: fc.record({ name: poolName }),
  spec: fc.record({
    addresses: fc
      .subarray([...ADDRESSES.map((it) => `${it}/32`), 'fd00::1/128'], { maxLength: 3 })
      .filter(({ length }) => length > 0),
    autoAssign: fc.constantFrom(true, true, false),
    avoidBuggyIPs: fc.constantFrom(false, false, true),
    serviceAllocation: sometimes(
      fc.record({
        namespaces: fc.subarray([...NAMESPACES.keys()], { maxLength: 1 }),
        namespaceSelectors: selectors,
        serviceSelectors: selectors,
      }),
    ),
  }),
})
const poolObjects = fc.uniqueArray(poolObject, { selector: (it) => it.metadata.name })

/** Pools of other tenants, so many that messages do not name them. */
const OTHERS = Array.from({ length: MAX_NAMED_POOLS + 1 }, (_, i) => ({
  metadata: { name: `tenant-${i}` },
  spec: { addresses: [`10.1.0.${i}/32`], serviceAllocation: { namespaces: [`tenant-${i}`] } },
}))
const others = fc.constantFrom([], OTHERS)

function parsePools(objects: readonly unknown[]): ReadonlyMap<string, Pool> {
  const parsed = parseConfig({ pools: objects, l2Advertisements: [] })
  assert.ok(parsed.ok)
  return parsed.config.pools
}

const address = fc.constantFrom(...ADDRESSES)
const services = fc
  .array(
    fc.record({
      namespace: fc.constantFrom(...NAMESPACES.keys()),
      labels: fc.record({ team }),
      requestedIp: sometimes(address),
      pool: sometimes(poolName),
      key: fc.constantFrom(undefined, 'k', 'k', 'l'),
      port: fc.constantFrom(80, 81, 82),
      externalIp: sometimes(address),
      isLocal: fc.constantFrom(false, false, true),
      isDual: fc.constantFrom(false, false, true),
    }),
    { minLength: 1, maxLength: 8 },
  )
  .map((all) =>
    all.map(({ namespace, labels, requestedIp, pool, key, port, ...it }, i): Service => ({
      ...plainService(`s${i}`, {
        labels,
        annotations: {
          ...(requestedIp && { 'metallb.io/loadBalancerIPs': requestedIp }),
          ...(pool && { 'metallb.io/address-pool': pool }),
          ...(key && { 'metallb.io/allow-shared-ip': key }),
        },
        ports: [{ protocol: 'TCP', port }],
        externalIPs: it.externalIp ? [ip(it.externalIp)] : [],
        ...(it.isLocal && { externalTrafficPolicy: 'Local', selector: { app: 'a' } }),
        ...(it.isDual && { ...DUAL, ipFamilyPolicy: 'PreferDualStack' }),
      }),
      namespace,
      key: `${namespace}/s${i}`,
    })),
  )

function settle(allocator: Allocator, all: readonly Service[], now: number): void {
  for (let round = 0; round < 3 || allocator.takeFreed(); round++) {
    for (const it of all) converge(allocator, it, now)
  }
}

function start(pools: ReadonlyMap<string, Pool>, all: readonly Service[]): Allocator {
  const allocator = new Allocator(NAMESPACES)
  allocator.setPools(pools)
  settle(allocator, all, 0)
  return allocator
}

/** The second list replaces or adds pools, and one may be deleted. */
const edits = fc.tuple(poolObjects, sometimes(poolName))
type PoolObjects = typeof poolObjects extends fc.Arbitrary<infer T> ? T : never
const edit = (before: PoolObjects, [added, deleted]: [PoolObjects, string | undefined]) =>
  [
    ...new Map([...before, ...added.slice(0, 1)].map((it) => [it.metadata.name, it])).values(),
  ].filter((it) => it.metadata.name !== deleted)

const withoutTexts = (result: ConvergeResult) => ({
  ...result,
  events: result.events.map(({ reason }) => reason),
})

/** The first pool gets one more address and other options. It may lose an address, and get other rules. */
const firstEdit = fc.record({
  added: address,
  removed: sometimes(address),
  rules: sometimes(poolObject.map(({ spec }) => spec)),
  autoAssign: fc.boolean(),
  options: fc.record({
    shareWithinNamespace: fc.boolean(),
    reserved: fc.subarray(ADDRESSES).map((all) => all.map((it) => singleRange(ip(it)))),
  }),
})

test('ipam/indexes: a change of pools changes no decision about a Service that it does not affect', async () => {
  let [unaffected, withSolePool, withNoPool, inEditedPool] = [0, 0, 0, 0]
  await fc.assert(
    fc.property(
      poolObjects,
      others,
      services,
      fc.tuple(edits, edits),
      firstEdit,
      (first, rest, all, changes, { added, removed, rules, options, ...fields }) => {
        const allocator = start(parsePools([...first, ...rest]), all)
        let [objects, now] = [first, 0]
        for (const change of [undefined, ...changes]) {
          const before = allocator.pools
          const results = all.map((it) => decide(allocator, it, now).result)
          const settled = results.map((it) => !it.waiting && it.deadline === Infinity)
          const solePools = all.map((it, i) => findSolePool(allocator, it, settled[i] === true))
          objects = change
            ? edit(objects, change)
            : objects.map((it, i) => {
                const kept = it.spec.addresses.filter((text) => text !== `${removed}/32`)
                const addresses = [...new Set([...kept, `${added}/32`])]
                return i > 0 ? it : { ...it, spec: { ...it.spec, ...rules, ...fields, addresses } }
              })
          allocator.setPools(
            parsePools([...objects, ...rest]),
            new Map(first.slice(0, 1).map(({ metadata }) => [metadata.name, options])),
          )
          const names = changedKeys(before, allocator.pools)
          if (!change && first[0]) names.add(first[0].metadata.name)
          const isAffected = affectedByPools(allocator, { names, before })
          const mayGain = affectedByPools(allocator, { names, before, keepsWarnings: true })
          for (const [i, it] of all.entries()) {
            const result = results[i] ?? assert.fail()
            const [isSettled, solePool] = [settled[i] === true, solePools[i]]
            if (solePool) withSolePool++
            if (solePool === '') withNoPool++
            for (const check of [isAffected, mayGain])
              assert.ok(check(it, isSettled) || !check(it, isSettled, solePool))
            const next = decide(allocator, it, now).result
            if (!mayGain(it, isSettled, solePool))
              assert.deepEqual(withoutTexts(next), withoutTexts(result))
            if (isAffected(it, isSettled, solePool)) continue
            if (solePool !== undefined && names.has(solePool)) inEditedPool++
            unaffected += Math.sign(names.size)
            assert.deepEqual(next, result)
          }
          settle(allocator, all, now)
          settle(allocator, all, (now += KEEP_INVALID_MS))
        }
      },
    ),
    { numRuns: 1000 },
  )
  assert.ok(unaffected > 500 && withSolePool > 100 && withNoPool > 100 && inEditedPool > 20)
})

test('ipam/indexes: a freed address gives nothing to a waiting Service that it does not affect', async () => {
  let unaffected = 0
  await fc.assert(
    fc.property(poolObjects, services, (objects, [deleted, ...all]) => {
      assert.ok(deleted)
      const allocator = start(parsePools(objects), [deleted, ...all])
      const results = all.map((it) => decide(allocator, it, 0).result)
      allocator.forgetService(deleted.key, 0)
      const freed = allocator.takeFreed()
      if (!freed) return
      const isAffected = affectedByFreed(allocator, freed)
      for (const [i, it] of all.entries()) {
        if (!results[i]?.waiting || isAffected(it)) continue
        unaffected++
        const { ips, events } = decide(allocator, it, 0).result
        assert.deepEqual(ips, results[i].ips)
        const messagesOf = (list: typeof events) => list.map(({ message }) => message)
        assert.deepEqual(messagesOf(events), messagesOf(results[i].events))
      }
    }),
    { numRuns: 1000 },
  )
  assert.ok(unaffected > 100)
})

/** Mostly alike, so that groups of holders form. */
const sharer = fc.record({
  key: fc.constantFrom('k', 'k', 'k', 'l', 'l', 'l', undefined),
  /** Undefined: a port of its own. */
  port: sometimes(fc.integer({ min: 0, max: 13 })),
  isLocal: fc.constantFrom(...Array<boolean>(9).fill(false), true),
  isDeleted: fc.constantFrom(false, false, false, true),
})
type Sharer = typeof sharer extends fc.Arbitrary<infer T> ? T : never

const toSharer = (i: number, { key, port = i, isLocal }: Partial<Sharer>): Service => ({
  ...plainService(`s${i}`, {
    annotations: {
      'metallb.io/loadBalancerIPs': '10.0.0.1',
      ...(key && { 'metallb.io/allow-shared-ip': key }),
    },
    ports: [{ protocol: 'TCP', port: 1000 + port }],
    ...(isLocal && { externalTrafficPolicy: 'Local', selector: { app: 'a' } }),
  }),
  ...(i < 3 && { namespace: 'b', key: `b/s${i}` }),
})

test('ipam/indexes: a change of one of many alike holders concerns only the waiting Services with its ports', async () => {
  const pools = parsePools([{ metadata: { name: 'p' }, spec: { addresses: ['10.0.0.1/32'] } }])
  const changes = fc.array(fc.tuple(fc.nat(13), sharer), { minLength: 20, maxLength: 40 })
  let unaffected = 0
  await fc.assert(
    fc.property(changes, (changes) => {
      const all = new Map(Array.from({ length: 12 }, (_, i) => [i, toSharer(i, { key: 'k' })]))
      const allocator = start(pools, [...all.values()])
      const decisionOf = (it: Service) => {
        const { result, allocation } = decide(allocator, it, 0)
        return { ...withoutTexts(result), grants: allocation.holds.map(({ grant }) => grant) }
      }
      for (const [i, version] of changes) {
        const changed = toSharer(i, version)
        all.delete(i)
        const before = [...all.values()].map((it) => [it, decisionOf(it)] as const)
        if (version.isDeleted) allocator.forgetService(changed.key, 0)
        else converge(allocator, changed, 0)
        const freed = allocator.takeFreed() ?? []
        const [byAddress, byPorts] = [false, true].map((it) =>
          affectedByFreed(allocator, freed, it),
        )
        for (const [it, decision] of before) {
          if (!decision.waiting || !byAddress?.(it) || byPorts?.(it)) continue
          unaffected++
          assert.deepEqual(decisionOf(it), decision)
        }
        if (!version.isDeleted) all.set(i, changed)
        settle(allocator, [...all.values()], 0)
      }
    }),
    { numRuns: 200 },
  )
  assert.ok(unaffected > 500, `${unaffected}`)
})

/** Returns the Service without a sharing key, as from a backup in which it has had the address. */
function fromBackup(service: Service, former: string | undefined): Service {
  const { 'metallb.io/allow-shared-ip': _key, ...annotations } = service.annotations
  const record = JSON.stringify({ service: service.key, addresses: former ? [former] : [] })
  return { ...service, annotations: { ...annotations, [PREVIOUS_ADDRESSES]: record } }
}

test('ipam/indexes: a Service that is decided ahead of others takes no address from them', async () => {
  let permitted = 0
  const formers = fc.array(fc.option(address, { nil: undefined }), { minLength: 8 })
  await fc.assert(
    fc.property(poolObjects, services, formers, (objects, drawn, former) => {
      const [ahead = assert.fail(), ...rest] = drawn.map((it, i) => fromBackup(it, former[i]))
      const [alone, overtaken] = [start(parsePools(objects), []), start(parsePools(objects), [])]
      const claims = new Claims(overtaken)
      for (const it of [ahead, ...rest]) claims.set(it, true, 0)
      const decision = decide(overtaken, ahead, 0)
      if (!claims.permits(decision, () => true)) return
      permitted += Math.sign(applyDecision(overtaken, decision).ips.length * rest.length)
      claims.clear()
      const items = rest.map((service, i) => ({ service, former: former[i + 1] ?? '' }))
      items.sort((a, b) => precedenceOf(a.service) - precedenceOf(b.service))
      const decideRest = (allocator: Allocator) =>
        formerFirst(allocator, items, 0)
          .filter((it) => it !== undefined)
          .map(({ service, former }) => {
            const { ips } = converge(allocator, service, 0)
            return [service.key, ips.length, ips.includes(former)]
          })
          .toArray()
      assert.deepEqual(decideRest(overtaken), decideRest(alone))
    }),
    { numRuns: 3000 },
  )
  assert.ok(permitted > 50)
})

test('ipam/indexes: pools that are replaced one by one count as if all were new', async () => {
  await fc.assert(
    fc.property(poolObjects, services, edits, (first, all, change) => {
      const [parts, whole] = [start(parsePools(first), all), start(parsePools(first), all)]
      const pools = parsePools(edit(first, change))
      for (const it of [parts, whole]) it.forgetService(all[0]?.key ?? '', 0)
      parts.setPools(pools)
      whole.setPools(new Map([...pools].map(([name, pool]) => [name, { ...pool }])))
      const describe = (allocator: Allocator) => [
        allocator.usage(),
        [...allocator.pools.values()].map((pool) => [
          allocator.addresses.lowestAvailable(pool, 4),
          allocator.addresses.oldestRemembered(pool, 4),
        ]),
      ]
      assert.deepEqual(describe(parts), describe(whole))
    }),
    { numRuns: 300 },
  )
})

test('ipam/indexes: finds all pools that may serve a Service', async () => {
  await fc.assert(
    fc.property(poolObjects, others, services, (objects, rest, all) => {
      const pools = parsePools([...objects, ...rest])
      for (const it of all) {
        const labels = NAMESPACES.get(it.namespace) ?? {}
        const expected = [...pools.values()].filter(
          (pool) => !checkAutoAssign(pool, it) && !checkServiceAllocation(pool, it, labels),
        )
        const found = candidatePools(pools, it, undefined, labels).pools
        assert.deepEqual(new Set(found), new Set(expected))
        assert.equal(found.length, expected.length)
      }
    }),
    { numRuns: 300 },
  )
})
