/** Each reason for which a Service waits: the Warning of the controller and `explain` give the same remedy. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startController } from '../../../test/fakes/controller.ts'
import type { FakeController } from '../../../test/fakes/controller.ts'
import { healthy } from '../../../test/fakes/snapshot.ts'
import type { Obj } from '../../../test/fakes/snapshot.ts'
import { parseAdvice } from '../../core/reasons/advice.ts'
import { IP_ADDRESS_POOLS, SERVICES } from '../../ports/resources.ts'
import { explain } from '../../report/explain/explain.ts'

const IP = '10.0.0.1'
const FINALIZER = 'service.kubernetes.io/load-balancer-cleanup'
const DELETING = { deletionTimestamp: '2026-01-02T03:00:00Z', finalizers: [FINALIZER] }
const REMOVE = `remove the finalizer ${FINALIZER} of Service d/holder, which is being deleted, if no controller does it: kubectl -n d edit service holder`
const ANOTHER = `request another address than ${IP} for Service d/web`
const ADD = 'add addresses to spec.addresses of IPAddressPool p'
const OPEN =
  'only if pool p is meant for this Service, add d to spec.serviceAllocation.namespaces of IPAddressPool p'
const SHARE = 'give Services d/web and d/holder'

const requesting = (ips: string) => ({ 'metallb.io/loadBalancerIPs': ips })
const fromPool = (name: string) => ({ 'metallb.io/address-pool': name })
const KEY = { 'metallb.io/allow-shared-ip': 'k' }
const HTTPS = { ports: [{ port: 443 }] }
const LOCAL = { externalTrafficPolicy: 'Local', selector: { app: 'web' } }
const DUAL = {
  clusterIPs: ['10.96.0.7', 'fd00:96::7'],
  ipFamilies: ['IPv4', 'IPv6'],
  ipFamilyPolicy: 'RequireDualStack',
}
const CLOSED = { serviceAllocation: { namespaces: ['prod'] } }
const SELECTIVE = { namespaces: ['prod'], serviceSelectors: [{ matchLabels: { a: 'b' } }] }

type Annotations = Record<string, string>

interface Situation {
  /** Of the pool `p`, which has `IP`. */
  readonly pool?: object
  readonly options?: Annotations
  /** The Service that has `IP`. */
  readonly holder?: { annotations?: Annotations; namespace?: string; isDeleting?: true }
  /** Of the Service that waits. */
  readonly request: Annotations
  readonly spec?: object
}

// prettier-ignore
const SITUATIONS: readonly (readonly [string, Situation, remedy: string])[] = [
  ['an invalid address', { request: requesting('10.0.0.256') }, 'correct the requested address of Service d/web: '],
  ['an address of another family', { request: requesting('fd00::1') }, 'request one address of each family in spec.ipFamilies'],
  ['an address in no pool', { request: requesting('10.7.0.1') }, 'request an address of an IPAddressPool for Service d/web, or add 10.7.0.1 to a pool'],
  ['an address of another pool', { request: { ...requesting(IP), ...fromPool('old') } }, 'change metallb.io/address-pool of Service d/web to p, or remove it'],
  ['an address of a closed pool', { pool: CLOSED, request: requesting(IP) }, `change the request for ${IP} of Service d/web to an address of pool old; ${OPEN}`],
  ['an address that the pool avoids', { pool: { addresses: ['10.0.0.0/30'], avoidBuggyIPs: true }, request: requesting('10.0.0.0') }, 'request another address than 10.0.0.0 for Service d/web, or set spec.avoidBuggyIPs'],
  ['an unusable address', { pool: { addresses: ['127.0.0.0/30'] }, request: requesting('127.0.0.1') }, 'request another address than 127.0.0.1 for Service d/web'],
  ['a held address', { holder: {}, request: requesting(IP) }, `${ANOTHER}, or request another one for Service d/holder`],
  ['a holder that is being deleted', { holder: { isDeleting: true }, request: requesting(IP) }, `${REMOVE}; otherwise request another address`],
  ['a holder with other ports', { holder: {}, request: requesting(IP), spec: HTTPS }, `${SHARE} the same value of metallb.io/allow-shared-ip to share ${IP};`],
  ['a sharer with the same port', { holder: { annotations: KEY }, request: { ...requesting(IP), ...KEY } }, `${SHARE} different ports to share ${IP};`],
  ['a holder without key and policy', { holder: {}, request: requesting(IP), spec: { ...HTTPS, ...LOCAL } }, `${SHARE} the same value of metallb.io/allow-shared-ip and externalTrafficPolicy Cluster (or Local with the same selector) to share`],
  ['two addresses with two obstacles', { holder: { isDeleting: true }, request: requesting(`${IP},fd00:7::1`), spec: DUAL }, `${REMOVE}; otherwise request another address; request an address of an IPAddressPool for Service d/web, or add fd00:7::1 to a pool`],
  ['an unknown pool', { request: fromPool('q') }, 'change metallb.io/address-pool of Service d/web to an existing pool, or create IPAddressPool "q" '],
  ['a pool that is closed twice', { pool: { serviceAllocation: SELECTIVE }, request: fromPool('p') }, `change metallb.io/address-pool of Service d/web to old; ${OPEN}; also change spec.serviceAllocation.serviceSelectors`],
  ['a full pool', { holder: {}, request: fromPool('p') }, `${ADD}, or delete unused Services`],
  ['a full pool whose holder has other ports', { holder: {}, request: fromPool('p'), spec: HTTPS }, `${SHARE} the same value of metallb.io/allow-shared-ip to share ${IP}; otherwise ${ADD}`],
  ['a full pool whose holder is in another namespace', { holder: { namespace: 'dns' }, request: fromPool('p'), spec: HTTPS }, `${ADD}; or, if the other team agrees, give Services d/web and dns/holder the same value of`],
  ['a full pool that separates namespaces', { options: { 'bellwether.io/share-within-namespace': 'true' }, holder: { namespace: 'dns' }, request: fromPool('p'), spec: HTTPS }, `${ADD}, or delete unused Services`],
  ['a full pool that retains addresses', { options: { 'bellwether.io/retain-addresses': '1h' }, holder: {}, request: fromPool('p') }, `${ADD}, or delete unused Services and shorten its `],
  ['a pool with only reserved addresses', { options: { 'bellwether.io/reserved-addresses': IP }, request: fromPool('p') }, `${ADD}, or request an address of its bellwether.io/reserved-addresses`],
  ['a full pool whose holder is being deleted', { holder: { isDeleting: true }, request: fromPool('p') }, `${REMOVE}; otherwise ${ADD}`],
  ['a full pool with a sharer', { holder: { annotations: KEY }, request: { ...fromPool('p'), ...KEY }, spec: { ...HTTPS, ...LOCAL } }, `${SHARE} externalTrafficPolicy Cluster (or Local with the same selector) to share ${IP}; otherwise ${ADD}`],
  ['a pool without a family', { request: fromPool('p'), spec: DUAL }, 'add IPv6 addresses to spec.addresses of IPAddressPool p'],
]

/** The pool `old` gives the Service its first address. */
async function setUp({ pool, options = {}, holder }: Omit<Situation, 'request'>) {
  const it = await startController({
    old: [{ addresses: ['10.9.0.1/32'], autoAssign: false }],
    p: [{ addresses: [`${IP}/32`], ...pool }, options],
  })
  if (holder) {
    const { annotations = {}, namespace = 'd', isDeleting } = holder
    await it.service('holder', {}, { annotations, namespace, ...(isDeleting && DELETING) })
    await it.waitUntilIdle()
  }
  return it
}

/** Returns the remedies of the last Warning, and of `explain`. */
async function readRemedies(it: FakeController): Promise<readonly [string, string]> {
  await it.waitUntilIdle()
  const list = async (resource: typeof SERVICES) =>
    (await it.cluster.list(resource, {})) as unknown as Obj[]
  const [services, pools] = [await list(SERVICES), await list(IP_ADDRESS_POOLS)]
  const { checks } = explain(healthy({ services, pools, l2Statuses: [] }), 'd/web')
  const own = checks.filter(({ name }) => ['pools', 'sharing', 'address'].includes(name))
  const remedies = new Set(own.flatMap(({ fix }) => fix?.remedy ?? []))
  return [parseAdvice(it.warnings.get('web') ?? '', 'see nothing').remedy, [...remedies].join('\n')]
}

for (const [what, situation, expected] of SITUATIONS) {
  for (const hasAddress of [false, true]) {
    test(`waiting: ${what}, for a Service ${hasAddress ? 'with' : 'without'} an address`, async () => {
      const it = await setUp(situation)
      if (hasAddress) await it.service('web', {}, { annotations: fromPool('old') })
      await it.waitUntilIdle()
      await it.service('web', situation.spec, { annotations: situation.request })
      const [warning, explained] = await readRemedies(it)
      assert.equal(warning.slice(0, expected.length), expected)
      assert.equal(explained, warning)
      assert.deepEqual((await it.addresses())['web'], hasAddress ? ['10.9.0.1'] : [])
    })
  }
}

test('waiting: the remedy for a full pool of one address gives the Service that address', async () => {
  const it = await setUp({ holder: {} })
  await it.service('web', HTTPS)
  assert.match((await readRemedies(it))[0], /allow-shared-ip/)
  await it.service('holder', {}, { annotations: KEY })
  await it.service('web', HTTPS, { annotations: KEY })
  await it.waitUntilIdle()
  assert.deepEqual(await it.addresses(), { holder: [IP], web: [IP] })
})

test('waiting: of the pools that are closed to a Service, the remedy opens the nearest one', async () => {
  const it = await setUp({ pool: { autoAssign: false } })
  await it.pool('a', { addresses: ['10.5.0.1/32'], autoAssign: false, ...CLOSED })
  await it.pool('old', { addresses: ['fd00::1/128'] })
  await it.service('web')
  const [warning, explained] = await readRemedies(it)
  assert.match(warning, /^annotate Service d\/web with metallb.io\/address-pool: p, or set [^;]*$/)
  assert.equal(explained, warning)
})

for (const [what, request] of [
  ['requests the address', requesting(IP)],
  ['takes any address', {}],
] as const) {
  test(`waiting: the Warning of a Service that ${what} follows the deletion of the holder`, async () => {
    const it = await setUp({ holder: {} })
    for (const name of ['first', 'web']) await it.service(name, {}, { annotations: request })
    const holder = { namespace: 'd', name: 'holder' }
    assert.doesNotMatch((await readRemedies(it))[0], /finalizer/)
    await it.cluster.patch(SERVICES, holder, { metadata: DELETING })
    assert.ok((await readRemedies(it))[0].startsWith(REMOVE))
    await it.deleteService('holder')
    assert.doesNotMatch((await readRemedies(it))[0], /finalizer/)
    assert.deepEqual(await it.addresses(), { first: [IP], web: [] })
  })

  test(`waiting: a Service that ${what} learns nothing about a holder in a separated namespace`, async () => {
    const options = { 'bellwether.io/share-within-namespace': 'true' }
    const it = await setUp({ options, holder: { namespace: 'other', isDeleting: true } })
    await it.service('web', {}, { annotations: request })
    await it.waitUntilIdle()
    assert.match(it.warnings.get('web') ?? '', /^Failed to allocate/)
    assert.doesNotMatch(it.warnings.get('web') ?? '', /holder|deleted|finalizer/)
  })
}

test('waiting: a deletion in another namespace does not change the Warning about a full pool', async () => {
  const it = await setUp({ holder: { namespace: 'other' } })
  await it.service('web')
  const before = await readRemedies(it)
  await it.cluster.patch(SERVICES, { namespace: 'other', name: 'holder' }, { metadata: DELETING })
  assert.deepEqual(await readRemedies(it), before)
})

test('waiting: a holder that stays counts before one that is being deleted', async () => {
  const it = await setUp({ holder: { annotations: KEY, isDeleting: true } })
  await it.service('stays', HTTPS, { annotations: KEY })
  await it.service('web', {}, { annotations: requesting(IP) })
  const [warning, explained] = await readRemedies(it)
  assert.match(warning, /^give Services d\/web and d\/stays the same value/)
  assert.equal(explained, warning)
})

test('waiting: a retained address, which the pool can release', async () => {
  const options = { 'bellwether.io/retain-addresses': '1d' }
  const it = await setUp({ options, holder: { namespace: 'other' } })
  await it.cluster.delete(SERVICES, { namespace: 'other', name: 'holder' })
  await it.service('web', {}, { annotations: requesting(IP) })
  const [warning] = await readRemedies(it)
  const key = 'bellwether.io/release-addresses'
  assert.equal(warning, `${ANOTHER}, or add ${IP} to the annotation ${key} of IPAddressPool p`)
  await it.pool('p', {}, { ...options, [key]: IP })
  await it.waitUntilIdle()
  assert.deepEqual((await it.addresses())['web'], [IP])
})

test('waiting: an address in two pools', async () => {
  const it = await setUp({})
  await it.pool('q', { addresses: ['10.0.0.0/30'] })
  await it.service('web', {}, { annotations: requesting(IP) })
  const remedy = `${ANOTHER}, or remove ${IP} from all IPAddressPools but one`
  assert.deepEqual(await readRemedies(it), [remedy, remedy])
})

test('waiting: both families in a cluster with one', async () => {
  const it = await setUp({})
  await it.service('web', { ipFamilyPolicy: 'RequireDualStack' })
  const [warning, explained] = await readRemedies(it)
  assert.match(warning, /^set spec.ipFamilyPolicy of Service d\/web /)
  assert.equal(explained, warning)
})

test('waiting: `explain` does not say that pools that overlap are out of use', async () => {
  const it = await setUp({})
  await it.pool('q', { addresses: ['10.0.0.0/30'] })
  const pools = (await it.cluster.list(IP_ADDRESS_POOLS, {})) as Obj[]
  const { checks } = explain(healthy({ pools }), 'default/web')
  const { text = '' } = checks.find(({ name }) => name === 'configuration') ?? {}
  assert.match(text, /^invalid: Services keep the addresses that pools have in common/)
})
