import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { rangesOverlap } from '../net/ip-range.ts'
import { overlapsAny } from '../net/sorted-ranges.ts'
import { admit, admitAmong, findProblems } from './admit.ts'
import type { ClusterObjects, ValidatedKind } from './cluster-objects.ts'
import { selectRelated } from './related-objects.ts'

const NAMESPACE = 'n'
const NAMES = ['a', 'b', 'c']

const of = fc.constantFrom
/** Mostly the first value. */
const rarely = <T>(usual: T, ...others: T[]) => of(usual, usual, usual, ...others)
const names = rarely<string[]>([], ['a'], ['b', 'c'])
const labels = of({}, { rack: '1' }, { rack: '2' })
const selectors = rarely<object[]>([], ...['1', '2'].map((rack) => [{ matchLabels: { rack } }]))
const selection = { ipAddressPools: names, ipAddressPoolSelectors: selectors }
const RANGES = ['10.0.0.0/24', '10.0.0.8/29', '10.0.0.250-10.0.1.3', '10.0.1.0/28', '10.0.2.0/24']

const SPECS: Record<ValidatedKind, fc.Arbitrary<object>> = {
  IPAddressPool: fc.record({
    addresses: fc.array(of(...RANGES, 'fd00::/64', 'fd00::/120', 'fd01::/64', 'banana'), {
      minLength: 1,
      maxLength: 2,
    }),
  }),
  L2Advertisement: fc.record(selection),
  BGPAdvertisement: fc.record({
    ...selection,
    aggregationLength: rarely(32, 26),
    localPref: rarely(0, 1),
    asPathPrepend: rarely(undefined, 1),
    communities: rarely([], ['x'], ['y', '1:2']),
    peers: names,
    nodeSelectors: selectors,
  }),
  BGPPeer: fc.record({
    myASN: of(1),
    peerASN: of(2),
    peerAddress: of('10.9.0.1', '10.9.0.2', '10.9.0.3'),
    bfdProfile: of('', ...NAMES),
    nodeSelectors: selectors,
  }),
  BFDProfile: fc.record({ echoMode: fc.boolean() }),
  Community: fc.record({
    communities: fc.array(fc.record({ name: of('x', 'y'), value: rarely('1:2', 'kiwi') }), {
      maxLength: 2,
    }),
  }),
}
const KINDS = Object.keys(SPECS) as ValidatedKind[]

const objectOf = (kind: ValidatedKind) =>
  fc.record({ metadata: fc.record({ name: of(...NAMES), labels }), spec: SPECS[kind] })
const listOf = (kind: ValidatedKind) =>
  fc.uniqueArray(objectOf(kind), {
    selector: ({ metadata }) => metadata.name,
    minLength: 2,
    maxLength: 3,
  })
const clusters = fc.record({
  ...Object.fromEntries(KINDS.map((kind) => [kind, listOf(kind)])),
  nodes: fc.array(labels, { maxLength: 2 }),
  nodeAddresses: of([]),
  nodeSubnets: of([], ['10.0.1.0/24']),
  serviceCidrs: of([]),
}) as fc.Arbitrary<unknown> as fc.Arbitrary<ClusterObjects>

/** Leaves out each object that would add a problem. */
function withoutProblems(all: ClusterObjects): ClusterObjects {
  let valid = { ...all, ...Object.fromEntries(KINDS.map((kind) => [kind, []])) }
  for (const kind of KINDS.toReversed()) {
    for (const object of all[kind]) {
      const next = { ...valid, [kind]: [...valid[kind], object] }
      // The reviewed object may be the one that they wait for.
      const isMissing = (message: string) => /non existing|no Community defines/.test(message)
      if (findProblems(next).every(({ message }) => isMissing(message))) valid = next
    }
  }
  return valid
}

for (const kind of KINDS) {
  test(`related-objects: the answer for the kind ${kind} is the same as among all objects`, async () => {
    const operations = of('CREATE' as const, 'UPDATE' as const)
    const property = fc.property(clusters, objectOf(kind), operations, (all, object, operation) => {
      const request = { kind, operation, name: object.metadata.name, namespace: NAMESPACE, object }
      const plain = (existing: ClusterObjects) => admitAmong(existing, request, existing, NAMESPACE)
      assert.equal(admit(request, all, NAMESPACE).message, plain(all).message)
      const valid = withoutProblems(all)
      assert.deepEqual(admit(request, valid, NAMESPACE), plain(valid))
    })
    await fc.assert(property, { numRuns: 500, plugins: [fc.unbiased()] })
  })
}

test('related-objects: include a pool that overlaps itself, which keeps common addresses in all pools', () => {
  const IPAddressPool = [['10.0.0.8/29'], ['10.0.0.0/24'], ['fd00::/64', 'fd00::/120']].map(
    (addresses, i) => ({ metadata: { name: NAMES[i] }, spec: { addresses } }),
  )
  const all = { ...Object.fromEntries(KINDS.map((kind) => [kind, []])), IPAddressPool, nodes: [] }
  const object = { metadata: { name: 'a' }, spec: { ipAddressPools: ['a'] } }
  const related = selectRelated('BGPAdvertisement', object, all as unknown as ClusterObjects)
  assert.deepEqual(related.IPAddressPool, IPAddressPool)
})

test('related-objects: the objects of other tenants are left out', () => {
  const tenant = (i: number) => {
    const metadata = { name: `t${i}`, labels: { tenant: `t${i}` } }
    const ipAddressPoolSelectors = [{ matchLabels: metadata.labels }]
    const specs = {
      IPAddressPool: { addresses: [`10.0.${i}.0/24`, `fd00:${i}::/64`] },
      L2Advertisement: { ipAddressPoolSelectors },
      BGPAdvertisement: { ipAddressPoolSelectors, localPref: i, communities: [`t${i}`] },
      BGPPeer: { myASN: 1, peerASN: 2, peerAddress: `10.9.0.${i}`, bfdProfile: `t${i}` },
      BFDProfile: {},
      Community: { communities: [{ name: `t${i}`, value: `1:${i}` }] },
    }
    return (kind: ValidatedKind) => ({ metadata, spec: specs[kind] })
  }
  const tenants = Array.from({ length: 20 }, (_, i) => tenant(i))
  const lists = KINDS.map((kind) => [kind, tenants.map((it) => it(kind))])
  const all = { ...Object.fromEntries(lists), nodes: [] } as ClusterObjects
  for (const kind of KINDS) {
    const related = selectRelated(kind, tenant(7)(kind), all)
    const others = KINDS.flatMap((it) => related[it].filter((object) => object !== all[it][7]))
    assert.deepEqual(others, [], kind)
  }
})

test('related-objects: overlapsAny finds what a comparison with each range finds', async () => {
  const range = fc
    .tuple(of(4 as const, 6 as const), fc.bigInt(0n, 40n), fc.bigInt(0n, 12n))
    .map(([family, first, more]) => ({ family, first, last: first + more }))
  const property = fc.property(fc.array(range), range, (ranges, one) => {
    const expected = ranges.some((it) => rangesOverlap(it, one))
    assert.equal(overlapsAny(ranges)(one), expected)
  })
  await fc.assert(property, { numRuns: 1000 })
})
