/** Admission of configuration objects. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { parseYamlDocuments } from '../../adapters/yaml.ts'
import { admit } from './admit.ts'
import type { AdmissionRequest } from './admit.ts'
import type { ClusterObjects } from './cluster-objects.ts'
import { VALIDATING_PATHS, reviewAdmission, reviewConversion } from './review.ts'

const NAMESPACE = 'metallb-system'
const none: ClusterObjects = {
  IPAddressPool: [],
  L2Advertisement: [],
  BGPAdvertisement: [],
  BGPPeer: [],
  BFDProfile: [],
  Community: [],
  nodes: [],
  nodeAddresses: [],
  serviceCidrs: [],
}
const named = (name: string, spec: object, metadata: object = {}) => ({
  metadata: { name, namespace: NAMESPACE, ...metadata },
  spec,
})
const pool = (name: string, ...addresses: string[]) => named(name, { addresses })
const peer = (spec: object = {}, name = 'p') =>
  named(name, { myASN: 64500, peerASN: 64501, peerAddress: '10.9.0.1', ...spec })

const admitWith = (request: Partial<AdmissionRequest>, existing: Partial<ClusterObjects> = {}) =>
  admit(
    { kind: 'IPAddressPool', operation: 'CREATE', name: 'p', namespace: NAMESPACE, ...request },
    { ...none, ...existing },
    NAMESPACE,
  )

test('admission: admits a valid object', () => {
  assert.deepEqual(admitWith({ object: pool('p', '10.0.0.0/24') }), {
    allowed: true,
    message: '',
    warnings: [],
  })
})

test('admission: an update is not compared with the stored version of its object', () => {
  const [oldObject, object] = [pool('p', '10.0.0.0/25'), pool('p', '10.0.0.0/24')]
  const result = admitWith(
    { operation: 'UPDATE', object, oldObject },
    { IPAddressPool: [oldObject] },
  )
  assert.deepEqual(result, { allowed: true, message: '', warnings: [] })
})

test('admission: admits an advertisement without a spec', () => {
  for (const kind of ['L2Advertisement', 'BGPAdvertisement'] as const) {
    const object = { metadata: { name: 'ad', namespace: NAMESPACE } }
    const result = admitWith({ kind, name: 'ad', object })
    assert.deepEqual(result, { allowed: true, message: '', warnings: [] })
  }
})

test('admission: reports all problems in one message', () => {
  const object = pool('p', '10.0.0.0/24', 'banana', '10.0.0.8/29')
  const result = admitWith({ object, namespace: 'default' })
  assert.equal(result.allowed, false)
  assert.match(result.message, /^3 problems: \(1\) resource must be created in metallb-system/)
  assert.match(result.message, /\) spec.addresses\[1\]: invalid CIDR "banana"/)
  assert.match(result.message, /\) spec.addresses: CIDR "10.0.0.8\/29" in pool "p" overlaps/)
})

test('admission: admits a pool that overlaps others with a warning, since they may change next', () => {
  const known = { IPAddressPool: [pool('o', '10.0.0.8/29'), pool('z', '10.0.0.64/29')] }
  const object = pool('p', '10.0.0.0/24')
  for (const operation of ['CREATE', 'UPDATE'] as const) {
    const { allowed, warnings } = admitWith({ operation, object }, known)
    assert.equal(allowed, true)
    assert.deepEqual(warnings, [
      'spec.addresses: CIDR "10.0.0.0/24" in pool "p" overlaps with already defined CIDR "10.0.0.8/29" in pool "o"',
      // An overlap is a problem of the later pool by name.
      'IPAddressPool/z spec.addresses: CIDR "10.0.0.64/29" in pool "z" overlaps with already defined CIDR "10.0.0.0/24" in pool "p"',
    ])
  }
})

test('admission: warns of an advertisement that names a missing pool', () => {
  const existing = { IPAddressPool: [pool('ip-pool', '10.0.0.0/24')] }
  const object = named('ad', { ipAddressPools: ['ip-pool', 'ip-poool'] })
  for (const kind of ['L2Advertisement', 'BGPAdvertisement'] as const) {
    const { allowed, warnings } = admitWith({ kind, object }, existing)
    assert.equal(allowed, true)
    assert.deepEqual(warnings, [
      'spec.ipAddressPools: there is no IPAddressPool "ip-poool", but ip-pool',
    ])
  }
})

test('admission: refuses several names in one text, unless the object already had them', () => {
  const file = new URL('../../../test/support/inputs/objects/several-in-one.yaml', import.meta.url)
  const [, object] = parseYamlDocuments(readFileSync(file))
  const review = (oldObject?: unknown) =>
    admitWith({
      kind: 'L2Advertisement',
      operation: oldObject ? 'UPDATE' : 'CREATE',
      object,
      oldObject,
    })
  const { allowed, message } = review()
  assert.equal(allowed, false)
  assert.match(message, /spec.ipAddressPools\[0\]: expected one name, got "mixed,office"/)
  assert.match(message, /spec.interfaces\[0\]: .*: write one entry for each/)
  const { ipAddressPools, interfaces } = (object as { spec: Record<string, unknown> }).spec
  const nodeSelectors = [{ matchLabels: { rack: 'a' } }]
  assert.ok(review(named('mixed', { ipAddressPools, interfaces, nodeSelectors })).allowed)
})

test('admission: summarizes many conflicts', () => {
  const others = Array.from({ length: 30 }, (_, i) => pool(`o${i}`, `10.0.0.${i}/32`))
  const { warnings } = admitWith({ object: pool('p', '10.0.0.0/24') }, { IPAddressPool: others })
  assert.equal(warnings.length, 11)
  assert.equal(warnings.at(-1), '20 more warnings')
})

test('admission: all warnings together stay below the size at which the API server cuts each one', () => {
  const name = (i: number) => `${'x'.repeat(240)}${i}`
  const IPAddressPool = Array.from({ length: 5 }, (_, i) => pool(name(i), `10.0.${i}.0/24`))
  const object = named('ad', { ipAddressPools: Array.from({ length: 9 }, (_, i) => `p${i}`) })
  const { warnings } = admitWith({ kind: 'L2Advertisement', object }, { IPAddressPool })
  assert.ok(warnings.join('').length < 4096, `${warnings.join('').length} characters`)
  assert.deepEqual([warnings.length, warnings.at(-1)], [4, '6 more warnings'])
})

test('admission: an object with thousands of long problems gets a short answer', () => {
  const long = 'x'.repeat(10_000)
  for (const object of [
    pool('p', ...Array.from({ length: 2000 }, (_, i) => `${long}${i}`)),
    pool('p', ...Array.from({ length: 2000 }, () => '127.0.0.1/32')),
    named('p', { addresses: ['10.0.0.0/24'], serviceAllocation: { namespaces: [1, ...long] } }),
  ]) {
    const { allowed, message, warnings } = admitWith({ object })
    assert.equal(allowed, false)
    assert.ok(message.length + warnings.join().length < 100_000, `${message.length} characters`)
  }
})

test('admission: warns of a prefix with unused addresses, and names the remedy', () => {
  const IPAddressPool = [named('a', { addresses: ['10.0.0.64/26', '10.0.0.130-10.0.0.133'] })]
  const warningsOf = (spec: object) =>
    admitWith({ kind: 'BGPAdvertisement', object: named('ad', spec) }, { IPAddressPool }).warnings
  assert.deepEqual(warningsOf({ aggregationLengthV6: 64 }), [])
  const [warning, ...others] = warningsOf({ aggregationLength: 31 })
  assert.deepEqual(others, [])
  assert.match(
    warning ?? '',
    /^spec.aggregationLength: .* of 10.0.0.64\/31, 10.0.0.130\/31 go to and fro/,
  )
  assert.match(warning ?? '', /iptables -I FORWARD -d 10.0.0.64\/31 -j DROP$/)
})

const ad = (aggregationLength: number) => named('ad', { aggregationLength })
const aliases = (name: string) => named(name, { communities: [{ name: 'x', value: '1:2' }] })

for (const [what, kind, object, existing, expected] of [
  [
    'an aggregation length that does not fit a pool',
    'BGPAdvertisement',
    ad(26),
    { IPAddressPool: [pool('p', '1.1.1.0/28')] },
    /^spec.aggregationLength: invalid aggregation length 26: prefix 28 in this pool is more specific than the aggregation length for addresses 1.1.1.0\/28/,
  ],
  [
    'an alias that another Community defines',
    'Community',
    aliases('b'),
    { Community: [aliases('a')] },
    /^spec.communities\[0\].name: duplicate definition of community "x"/,
  ],
  [
    'an alias that a later Community by name defines',
    'Community',
    aliases('b'),
    { Community: [aliases('c')] },
    /^Community\/c spec.communities\[0\].name: duplicate definition of community "x"/,
  ],
] as const) {
  test(`admission: denies a new object with ${what}, but not an update`, () => {
    const { name } = object.metadata
    const created = admitWith({ kind, name, object }, existing)
    assert.equal(created.allowed, false)
    assert.match(created.message, expected)
    const updated = admitWith({ kind, name, object, operation: 'UPDATE' }, existing)
    assert.equal(updated.allowed, true)
    assert.match(updated.warnings.join('\n'), new RegExp(expected.source, 'm'))
  })
}

test('admission: admits a pool that makes an existing advertisement invalid, with a warning', () => {
  const existing = { BGPAdvertisement: [ad(26)] }
  const { allowed, warnings } = admitWith({ object: pool('p', '1.1.1.0/28') }, existing)
  assert.equal(allowed, true)
  assert.match(warnings.join(), /^BGPAdvertisement\/ad spec.aggregationLength: invalid/)
})

test('admission: denies an update whose object is invalid in itself', () => {
  const communities = [1, 2].map(() => ({ name: 'x', value: '1:2' }))
  const object = named('c', { communities })
  const { allowed, message } = admitWith({
    kind: 'Community',
    name: 'c',
    object,
    operation: 'UPDATE',
  })
  assert.equal(allowed, false)
  assert.match(message, /duplicate definition of community "x"/)
})

/** Changes that are consistent as a whole. */
const pools = (...list: [string, ...string[]][]) => list.map((it) => pool(...it))
for (const [what, before, after] of [
  ['split', pools(['a', '10.0.0.0/24']), pools(['a', '10.0.0.0/25'], ['b', '10.0.0.128/25'])],
  ['merge', pools(['a', '10.0.0.0/25'], ['b', '10.0.0.128/25']), pools(['a', '10.0.0.0/24'])],
  ['rename', pools(['a', '10.0.0.0/24']), pools(['b', '10.0.0.0/24'])],
  [
    'swap ranges between',
    pools(['a', '10.0.0.0/25'], ['b', '10.0.0.128/25']),
    pools(['b', '10.0.0.0/25'], ['a', '10.0.0.128/25']),
  ],
] as const) {
  test(`admission: a change that would ${what} pools is admitted in any order`, async () => {
    await fc.assert(
      fc.property(fc.shuffledSubarray([...after], { minLength: after.length }), (order) => {
        const stored = new Map(before.map((object) => [object.metadata.name, object]))
        for (const object of order) {
          const { name } = object.metadata
          const oldObject = stored.get(name)
          const operation = oldObject ? 'UPDATE' : 'CREATE'
          const existing = { IPAddressPool: [...stored.values()] }
          const result = admitWith({ name, operation, object, oldObject }, existing)
          assert.equal(result.allowed, true, result.message)
          stored.set(name, object)
        }
      }),
    )
  })
}

test('admission: ignores problems that existed before', () => {
  const broken = [pool('x', 'banana'), pool('y', '10.1.0.0/24'), pool('z', '10.1.0.0/24')]
  assert.equal(
    admitWith({ object: pool('p', '10.0.0.0/24') }, { IPAddressPool: broken }).allowed,
    true,
  )
})

test('admission: validates an update without the old version of the object', () => {
  const known = { IPAddressPool: [pool('p', '10.0.0.0/24')] }
  const update = (object: unknown) =>
    admitWith({ operation: 'UPDATE', object, oldObject: known.IPAddressPool[0] }, known)
  assert.equal(update(pool('p', '10.0.0.0/25')).allowed, true)
  assert.equal(update(pool('p', 'banana')).allowed, false)
})

test('admission: admits an update of an invalid object that changes neither labels nor spec', () => {
  const bad = pool('p', 'banana')
  const annotated = { ...bad, metadata: { ...bad.metadata, annotations: { note: 'x' } } }
  const leaving = named('p', { addresses: ['kiwi'] }, { deletionTimestamp: '2026-01-01T00:00:00Z' })
  for (const object of [annotated, leaving]) {
    const known = { IPAddressPool: [bad] }
    assert.equal(admitWith({ operation: 'UPDATE', object, oldObject: bad }, known).allowed, true)
  }
})

test('admission: validates the TTL security of a BGPPeer, although it is an annotation', () => {
  const oldObject = peer({})
  const metadata = { ...oldObject.metadata, annotations: { 'bellwether.io/ttl-security': 'yes' } }
  const request = { kind: 'BGPPeer', operation: 'UPDATE', oldObject } as const
  const known = { BGPPeer: [oldObject] }
  assert.equal(admitWith({ ...request, object: { ...oldObject, metadata } }, known).allowed, false)
  assert.equal(admitWith({ ...request, object: oldObject }, known).allowed, true)
})

test('admission: admits references to missing objects', () => {
  const kind = 'BGPPeer'
  const object = peer({ bfdProfile: 'later', passwordSecret: { name: 'later' } })
  assert.equal(admitWith({ kind, object }).allowed, true)
  const ad = named('ad', { communities: ['later'], ipAddressPools: ['later'], peers: ['later'] })
  assert.equal(admitWith({ kind: 'BGPAdvertisement', object: ad }).allowed, true)
})

test('admission: denies the deletion of a BFDProfile that is in use', () => {
  const request = { kind: 'BFDProfile', operation: 'DELETE', name: 'quick' } as const
  const known = { BGPPeer: [peer({ bfdProfile: 'quick' }), peer({}, 'other')] }
  const { allowed, message } = admitWith(request, known)
  assert.equal(allowed, false)
  assert.equal(message, 'failed to delete BFDProfile quick, used by BGPPeer p')
  assert.equal(admitWith({ ...request, name: 'slow' }, known).allowed, true)
})

test('admission: warns about fields without effect in addition to the other checks', () => {
  const { allowed, warnings } = admitWith({
    kind: 'BGPPeer',
    object: peer({ disableMP: true, myASN: 0 }),
  })
  assert.equal(allowed, false)
  assert.deepEqual(
    warnings.map((text) => text.split(/:| is/)[0]),
    ['spec.disableMP'],
  )
})

test('admission: warns if all nodes serve a Service with policy Cluster', () => {
  const review = (value: string, externalTrafficPolicy: string) => {
    const annotations = { 'bellwether.io/all-nodes': value }
    const spec = { type: 'LoadBalancer', externalTrafficPolicy }
    const object = named('web', spec, { annotations })
    const request = { uid: 'u', operation: 'CREATE', object, oldObject: null }
    const body = { apiVersion: 'admission.k8s.io/v1', kind: 'AdmissionReview', request }
    const answer = reviewAdmission('/validate--v1-service', body, none, NAMESPACE)
    assert.ok(answer.ok && answer.summary.allowed)
    return answer.summary.warnings
  }
  assert.match(review('true', 'Cluster').join(), /^spec\.externalTrafficPolicy: .* Use Local/)
  assert.deepEqual([...review('true', 'Local'), ...review('false', 'Cluster')], [])
})

test('admission: never throws, whatever the input', async () => {
  const paths = fc.constantFrom(...Object.keys(VALIDATING_PATHS), '/elsewhere')
  await fc.assert(
    fc.property(paths, fc.anything(), fc.anything(), (path, object, oldObject) => {
      const operation = 'UPDATE'
      const request = { uid: 'u', operation, name: 'n', namespace: 'x', object, oldObject }
      const review = { apiVersion: 'admission.k8s.io/v1', kind: 'AdmissionReview', request }
      reviewAdmission(path, review, none, NAMESPACE)
      reviewAdmission(path, object, none, NAMESPACE)
      reviewConversion(object)
    }),
  )
})

test('admission: responds with uid, status code and message', () => {
  const request = {
    apiVersion: 'admission.k8s.io/v1',
    kind: 'AdmissionReview',
    request: {
      uid: 'u1',
      operation: 'CREATE',
      namespace: NAMESPACE,
      object: pool('p', 'banana'),
      oldObject: null,
    },
  }
  const [path = ''] = Object.keys(VALIDATING_PATHS)
  const answer = reviewAdmission(path, request, none, NAMESPACE)
  assert.ok(answer.ok)
  assert.deepEqual(answer.review, {
    apiVersion: 'admission.k8s.io/v1',
    kind: 'AdmissionReview',
    response: {
      uid: 'u1',
      allowed: false,
      status: { code: 403, message: 'spec.addresses[0]: invalid CIDR "banana"' },
    },
  })
  assert.equal(answer.summary.object, 'IPAddressPool/p')
})
