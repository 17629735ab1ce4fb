/** The collections that users can make large: the objects of each, and its changes. */
import { ALLOW_SHARED_IP, LOAD_BALANCER_IPS } from '../../../src/core/config/annotations.ts'
import * as kinds from '../../../src/ports/resources.ts'
import { addressAt, range } from './bench-cluster.ts'
import { LIMITS } from './limits.ts'
import { allOptions, bgpNodes } from './many-nodes.ts'
import type { Context } from './programs.ts'
import { measureReports } from './reports.ts'
import { measureReviews } from './reviews.ts'

const { IP_ADDRESS_POOLS: POOLS, L2_ADVERTISEMENTS, BGP_ADVERTISEMENTS } = kinds
const NODES = 10
/** Name of the namespace, the pool and the advertisement of a single large tenant. */
const LARGE = 'large'

/** Returns a further entry of a pool: another one for each count. */
const entryOf = (count: number): string => `${addressAt(11, 8 * count)}/29`

async function addRouters({ cluster }: Context): Promise<void> {
  for (const i of [1, 2]) {
    const spec = { myASN: 64500, peerASN: 64501, peerAddress: addressAt(172, i) }
    await cluster.configure(kinds.BGP_PEERS, `router-${i}`, spec)
  }
}

async function tenants(context: Context): Promise<void> {
  const { size, cluster, programs } = context
  const cidrOf = (i: number) => `${addressAt(10, 16 * i)}/28`
  const advertisementOf = (i: number) => ({
    ipAddressPoolSelectors: [{ matchLabels: { tenant: `tenant-${i}` } }],
  })
  async function addTenant(i: number): Promise<void> {
    const tenant = `tenant-${i}`
    const pool = { addresses: [cidrOf(i)], serviceAllocation: { namespaces: [tenant] } }
    const advertisements = i % 2 === 0 ? L2_ADVERTISEMENTS : BGP_ADVERTISEMENTS
    await cluster.setNamespace(tenant)
    await cluster.configure(POOLS, tenant, pool, { tenant })
    await cluster.configure(advertisements, tenant, advertisementOf(i))
    await cluster.addService(tenant)
  }
  await cluster.addNodes(NODES)
  await addRouters(context)
  for (const i of range(size)) await addTenant(i)
  await programs.start(size)
  await programs.measureService('one more Service', () => cluster.addService('tenant-0'))
  await programs.measure('one more tenant', LIMITS.edit, (i) => addTenant(size + i))
  await programs.measureWaits('edited pool', LIMITS.edit, (i) =>
    cluster.configure(POOLS, 'tenant-0', { addresses: [cidrOf(0), entryOf(i)] }),
  )
  await measureReviews(cluster, [
    { resource: POOLS, specOf: (i) => ({ addresses: [entryOf(100 + i)] }) },
    { resource: L2_ADVERTISEMENTS, specOf: advertisementOf },
    { resource: BGP_ADVERTISEMENTS, specOf: advertisementOf },
  ])
  await measureReports(context, 'tenant-0/service-0')
}

interface LargeTenant {
  readonly cidr?: string
  /** Number of the Services that get an address. */
  readonly assigned?: number
  readonly isRouted?: boolean
  readonly addService?: (i: number) => Promise<string>
}

/** One namespace has all Services, and one pool. */
async function largeTenant(context: Context, tenant: LargeTenant): Promise<void> {
  const { size, cluster, programs } = context
  const { cidr = '10.128.0.0/16', assigned = size, isRouted } = tenant
  const { addService = () => cluster.addService(LARGE) } = tenant
  const advertisements = isRouted ? BGP_ADVERTISEMENTS : L2_ADVERTISEMENTS
  const editAdvertisement = (i: number) =>
    cluster.configure(
      advertisements,
      LARGE,
      isRouted ? { aggregationLength: i % 2 ? 32 : 16 } : { interfaces: i % 2 ? [] : ['eth0'] },
    )
  const editPool = (priority: number) =>
    cluster.configure(POOLS, LARGE, { serviceAllocation: { priority } })
  await cluster.addNodes(NODES)
  if (isRouted) await addRouters(context)
  await cluster.setNamespace(LARGE)
  await cluster.configure(POOLS, LARGE, {
    addresses: [cidr],
    serviceAllocation: { namespaces: [LARGE] },
  })
  await cluster.configure(advertisements, LARGE, { ipAddressPools: [LARGE] })
  for (const i of range(size)) await addService(i)
  await programs.start(assigned)
  const added: string[] = []
  await programs.measureService('one more Service', async (i) =>
    added.push(await addService(size + i)),
  )
  await programs.measureService('other endpoints', (i) =>
    cluster.setPod(`${LARGE}/service-0`, i % 2 === 0),
  )
  await programs.measureService('deleted Service', (i) => cluster.deleteService(added[i] ?? ''))
  await programs.measure('edited pool', LIMITS.edit, (i) => editPool(1 + i))
  await programs.measureWaits('edited pool', LIMITS.edit, (i) => editPool(10 + i))
  await programs.measure('edited advertisement', LIMITS.edit, editAdvertisement)
}

async function pending(context: Context): Promise<void> {
  await largeTenant(context, { cidr: '10.128.0.8/29', assigned: 8 })
  await context.programs.measure('a released address', LIMITS.edit, (i) =>
    context.cluster.deleteService(`${LARGE}/service-${i}`),
  )
  await measureReports(context, `${LARGE}/service-20`)
}

async function shared(context: Context): Promise<void> {
  const { size, cluster, programs } = context
  const annotations = { [ALLOW_SHARED_IP]: 'games', [LOAD_BALANCER_IPS]: '10.128.0.7' }
  const addService = (i: number) =>
    cluster.addService(LARGE, { ports: [{ port: 10_000 + i, protocol: 'UDP' }] }, annotations)
  const setKey = (i: number) =>
    cluster.server.patch(
      kinds.SERVICES,
      { namespace: LARGE, name: `service-${i}` },
      { metadata: { annotations: { [ALLOW_SHARED_IP]: 'new' } } },
    )
  await largeTenant(context, { addService })
  // These then wait for the address, until the last Service has the new key.
  const setHalf = () => Promise.all(range(size / 2).map(setKey))
  await programs.measure('half get another key', LIMITS.edit, setHalf, 1)
  await programs.measure('one more gets it', LIMITS.edit, (i) => setKey(size / 2 + i))
  await measureReports(context, `${LARGE}/service-0`)
}

export const SCENARIOS = {
  tenants: {
    size: 3000,
    title: 'tenants, each with namespace, pool, advertisement and Service; half use BGP',
    run: tenants,
  },
  pool: {
    size: 5000,
    title: 'Services in one pool',
    run: (context: Context) => largeTenant(context, {}),
  },
  routes: {
    size: 5000,
    title: 'Services in one pool, announced by BGP to two peers',
    run: (context: Context) => largeTenant(context, { isRouted: true }),
  },
  pending: { size: 5000, title: 'pending Services of a full pool', run: pending },
  shared: { size: 1000, title: 'Services on one address', run: shared },
  bgp: { size: 500, title: 'BGP nodes, two peers for each 20, and 100 Services', run: bgpNodes },
  nodes: {
    size: 5000,
    title: 'Services that use all options, on 500 nodes',
    run: allOptions,
  },
}
