/** The objects and the changes of each dimension. */
import { MAX_COUNT } from '../../../src/core/config/annotations.ts'
import type { Resource } from '../../../src/ports/cluster.ts'
import * as kinds from '../../../src/ports/resources.ts'
import { addSharer, measureConflicts } from './conflicts.ts'
import type { Dimension } from './dimensions.ts'
import { addressAt, range } from './growing-cluster.ts'
import type { GrowingCluster } from './growing-cluster.ts'
import { nodeName } from './nodes.ts'
import type { Programs } from './programs.ts'
import { measureReports } from './reports.ts'
import { measureReviews } from './reviews.ts'
import { measureRoutes } from './routes.ts'

interface Context {
  readonly size: number
  readonly cluster: GrowingCluster
  readonly programs: Programs
}

const { IP_ADDRESS_POOLS: POOLS, L2_ADVERTISEMENTS } = kinds
/** Where they are not the dimension. */
const NODES = 10
const BGP_SERVICES = 100
const NODES_IN_RACK = 20
/** Name of the namespace and of the pool of a single large tenant. */
const LARGE = 'large'

/** Returns a further entry of a pool: another one for each count. */
const entryOf = (count: number): string => `${addressAt(11, 8 * count)}/29`

/** The changes that concern no Service. */
async function measureUnrelated({ cluster, programs }: Context): Promise<void> {
  await programs.measure('one more namespace', (i) => cluster.setNamespace(`empty-${i}`))
  await programs.measure('label of a node', (i) => cluster.setNode(1, { labels: { a: `${i}` } }))
  await programs.measure('annotation of a node', (i) =>
    cluster.setNode(1, { annotations: { a: `${i}` } }),
  )
  await programs.measureRest()
}

async function tenants(context: Context, advertisements: Resource): Promise<void> {
  const { size, cluster, programs } = context
  const cidrOf = (i: number) => `${addressAt(10, 16 * i)}/28`
  const advertisementOf = (tenant: string) => ({
    ipAddressPoolSelectors: [{ matchLabels: { tenant } }],
  })
  async function addTenant(i: number): Promise<void> {
    const tenant = `tenant-${i}`
    const pool = { addresses: [cidrOf(i)], serviceAllocation: { namespaces: [tenant] } }
    await cluster.setNamespace(tenant)
    await cluster.configure(POOLS, tenant, pool, { tenant })
    await cluster.configure(advertisements, tenant, advertisementOf(tenant))
    await cluster.addService(tenant)
  }
  await cluster.addNodes(NODES)
  for (const i of range(size)) await addTenant(i)
  await programs.start(size)
  await programs.measure('one more tenant', (i) => addTenant(size + i))
  await programs.measure('one more Service', () => cluster.addService('tenant-0'))
  await programs.measure('edited pool', (i) =>
    cluster.configure(POOLS, 'tenant-0', { addresses: [cidrOf(0), entryOf(i)] }),
  )
  await measureUnrelated(context)
  await measureReviews(cluster, [
    {
      title: 'new pool',
      resource: POOLS,
      objectOf: (i) => [`new-${i}`, { addresses: [entryOf(100 + i)] }],
    },
    {
      title: `new ${advertisements.kind}`,
      resource: advertisements,
      objectOf: (i) => [`new-${i}`, advertisementOf(`tenant-${i}`)],
    },
  ])
  await measureReports(programs.loop, cluster.server, 'tenant-0/service-0')
}

async function bgp(context: Context): Promise<void> {
  const { size, cluster, programs } = context
  const rackOf = (node: number) => Math.floor(node / NODES_IN_RACK)
  const peerOf = (i: number) => ({
    myASN: 64500,
    peerASN: 64501,
    peerAddress: addressAt(172, i + 1),
    nodeSelectors: [{ matchLabels: { rack: `rack-${i >> 1}` } }],
  })
  /** `established`: of the two sessions of the node. */
  const setSessions = (node: number, established: number) =>
    cluster.objects.write(kinds.CONFIGURATION_STATES, `speaker-${nodeName(node)}`, {
      status: {
        bgpSessions: range(2).map((i) => ({
          peer: `router-${2 * rackOf(node) + i}`,
          established: i < established,
          since: '2026-01-01T00:00:00Z',
        })),
      },
    })
  const addService = () => cluster.addService(LARGE, { externalTrafficPolicy: 'Local' })
  await cluster.addNodes(size)
  await cluster.setNamespace(LARGE)
  await cluster.configure(POOLS, LARGE, { addresses: ['10.128.0.0/16'] })
  await cluster.configure(kinds.BGP_ADVERTISEMENTS, LARGE, { ipAddressPools: [LARGE] })
  for (const node of range(size)) {
    await cluster.setNode(node, { labels: { rack: `rack-${rackOf(node)}` } })
    await setSessions(node, 2)
  }
  for (const i of range(2 * rackOf(size - 1) + 2)) {
    await cluster.configure(kinds.BGP_PEERS, `router-${i}`, peerOf(i))
  }
  for (let i = 0; i < BGP_SERVICES; i++) await addService()
  await programs.start(BGP_SERVICES)
  await programs.measure('one more Service', addService)
  await programs.measure('lost session', (i) => setSessions(1 + (i % (size - 1)), 1))
  await measureUnrelated(context)
  await measureReports(programs.loop, cluster.server, `${LARGE}/service-0`)

  const setAllSessions = (established: number) => async () => {
    for (const node of range(size)) await setSessions(node, established)
  }
  await programs.measureFrom('all sessions go down', setAllSessions(2), setAllSessions(0))
  await programs.measure('sessions down, one more Service', addService)
  await programs.measure('sessions down, label of a node', (i) =>
    cluster.setNode(1, { labels: { b: `${i}` } }),
  )
  await measureReports(programs.loop, cluster.server, `${LARGE}/service-0`, 'sessions down, ')
  await measureReviews(cluster, [
    {
      title: 'new BGPPeer',
      resource: kinds.BGP_PEERS,
      objectOf: (i) => [`new-${i}`, { ...peerOf(0), peerAddress: addressAt(173, i + 1) }],
    },
  ])
}

interface LargeTenant {
  readonly cidr: string
  /** Services that get an address. */
  readonly assigned: number
  readonly addService: (i: number) => Promise<string>
}

/** One namespace has all Services, and a pool that selects it by a label. */
async function largeTenant(context: Context, tenant: LargeTenant): Promise<void> {
  const { size, cluster, programs } = context
  const serviceAllocation = { namespaceSelectors: [{ matchLabels: { tenant: LARGE } }] }
  // As many addresses as before, so that a full pool stays full.
  const edited = (priority: number) => ({ serviceAllocation: { ...serviceAllocation, priority } })
  await cluster.addNodes(NODES)
  await cluster.setNamespace(LARGE, { tenant: LARGE })
  await cluster.configure(POOLS, LARGE, { addresses: [tenant.cidr], serviceAllocation })
  await cluster.configure(L2_ADVERTISEMENTS, LARGE, { ipAddressPools: [LARGE] })
  for (const i of range(size)) await tenant.addService(i)
  await programs.start(tenant.assigned)
  await programs.measure('one more Service', (i) => tenant.addService(size + i))
  await programs.measure('one more pool', (i) =>
    cluster.configure(POOLS, `new-${i}`, { addresses: [entryOf(i)], autoAssign: false }),
  )
  await programs.measure('priority of its pool', (i) =>
    cluster.configure(POOLS, LARGE, edited(1 + i)),
  )
  await programs.measure('label of its pool', (i) =>
    cluster.configure(POOLS, LARGE, {}, { version: `${i}` }),
  )
  const addSelector = (tenant: string) =>
    cluster.configure(POOLS, LARGE, {
      serviceAllocation: {
        namespaceSelectors: [...serviceAllocation.namespaceSelectors, { matchLabels: { tenant } }],
      },
    })
  await programs.measure('selectors of its pool', (i) => addSelector(`a${i}`))
  const annotate = (key: string, value: string) =>
    cluster.objects.write(POOLS, LARGE, { metadata: { annotations: { [key]: value } } })
  await programs.measure('limit of its pool', (i) => annotate(MAX_COUNT, `${2 + (i % 2)}`))
  await programs.measure('label of its namespace', (i) =>
    cluster.setNamespace(LARGE, { version: `${i}` }),
  )
  // Both programs look at each Service of the tenant.
  const setClass = (name: string) =>
    annotate('bellwether.io/announce-classes', `example.com/${name}`)
  await programs.measure('classes of its pool', (i) => setClass(`a${i}`), 'linear')
  await programs.measureWait('after an edited pool', (i) => setClass(`b${i}`))
  await programs.measureSpeakerWait('after an edited advertisement', (i) =>
    cluster.configure(L2_ADVERTISEMENTS, LARGE, { interfaces: i % 2 === 0 ? ['eth0'] : [] }),
  )
  await measureUnrelated(context)
  await programs.measure('deleted Service', (i) =>
    cluster.server.delete(kinds.SERVICES, { namespace: LARGE, name: `service-${i}` }),
  )
  await measureReviews(cluster, [
    { title: 'edited pool', resource: POOLS, objectOf: (i) => [LARGE, edited(200 + i)] },
  ])
  await measureReports(programs.loop, cluster.server, `${LARGE}/service-${size - 1}`)
}

export const SCENARIOS: Readonly<Record<Dimension, (context: Context) => Promise<void>>> = {
  tenants: (context) => tenants(context, L2_ADVERTISEMENTS),
  async 'bgp-tenants'(context) {
    const peer = { myASN: 64500, peerASN: 64501, peerAddress: addressAt(172, 1) }
    await context.cluster.configure(kinds.BGP_PEERS, 'router', peer)
    await tenants(context, kinds.BGP_ADVERTISEMENTS)
  },
  bgp,
  routes: ({ size, cluster, programs }) => measureRoutes(size, cluster, programs),
  shared: (context) =>
    largeTenant(context, {
      cidr: '10.128.0.0/24',
      assigned: context.size,
      addService: (i) => addSharer(context.cluster, LARGE, i),
    }),
  conflicts: ({ size, cluster, programs }) => measureConflicts(size, cluster, programs),
  async pool(context) {
    const { size, cluster, programs } = context
    const addService = () => cluster.addService(LARGE)
    await largeTenant(context, { cidr: '10.128.0.0/16', assigned: size, addService })
    await programs.measure('free addresses leave its pool', (i) =>
      cluster.configure(POOLS, LARGE, { addresses: [`10.128.0.0-10.128.${200 - i}.255`] }),
    )
  },
  pending: (context) =>
    largeTenant(context, {
      cidr: '10.128.0.8/29',
      assigned: 8,
      addService: () => context.cluster.addService(LARGE),
    }),
  others: (context) =>
    largeTenant(context, {
      cidr: '10.128.0.0/24',
      assigned: 8,
      // The first ones and the new ones are LoadBalancers.
      addService: (i) =>
        context.cluster.addService(LARGE, i < 8 || i >= context.size ? {} : { type: 'ClusterIP' }),
    }),
}
