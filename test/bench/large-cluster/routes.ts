/** The dimension `routes`: one node announces all Services by BGP to two peers. */
import { prefixKey } from '../../../src/core/bgp/route-table.ts'
import * as kinds from '../../../src/ports/resources.ts'
import { BgpLink } from '../../fakes/bgp-link.ts'
import { route, toRouteTable } from '../../fakes/bgp-routes.ts'
import { reportMedian } from './figures.ts'
import { addressAt, range } from './growing-cluster.ts'
import type { GrowingCluster } from './growing-cluster.ts'
import { processorMs } from './processor-time.ts'
import type { Programs } from './programs.ts'

const NODES = 10
const PEERS = 2
/** Name of the namespace, the pool and the advertisement. */
const NAME = 'routed'

export async function measureRoutes(size: number, cluster: GrowingCluster, programs: Programs) {
  const addService = () => cluster.addService(NAME)
  await cluster.addNodes(NODES)
  await cluster.setNamespace(NAME)
  await cluster.configure(kinds.IP_ADDRESS_POOLS, NAME, { addresses: ['10.128.0.0/16'] })
  await cluster.configure(kinds.BGP_ADVERTISEMENTS, NAME, { ipAddressPools: [NAME] })
  for (const i of range(PEERS)) {
    const spec = { myASN: 64500, peerASN: 64501, peerAddress: addressAt(172, i + 1) }
    await cluster.configure(kinds.BGP_PEERS, `router-${i}`, spec)
  }
  for (let i = 0; i < size; i++) await addService()
  await programs.start(size)
  await programs.measure('one more Service', addService)
  await programs.measure('deleted Service', (i) =>
    cluster.server.delete(kinds.SERVICES, { namespace: NAME, name: `service-${i}` }),
  )
  await measureSessions(size)
  // It concerns each Service.
  const aggregate = (aggregationLength: number) =>
    cluster.configure(kinds.BGP_ADVERTISEMENTS, NAME, { aggregationLength })
  await programs.measureFrom(
    'all routes become one',
    () => aggregate(32),
    () => aggregate(16),
  )
  await programs.measure('one route, one more Service', addService)
}

/** The speaker of `Programs` has no BGP thread. The time includes that of the simulated routers. */
function measureSessions(size: number): Promise<void> {
  const routeAt = (i: number) => route(addressAt(10, i))
  const table = new Map(toRouteTable(range(size).map(routeAt)))
  const links = range(PEERS).map(() => new BgpLink())
  for (const link of links) link.run((session) => session.setRoutes(table))
  return reportMedian('one more route: BGP sessions', 'constant', (count) => {
    const added = routeAt(size + count)
    const startMs = processorMs()
    table.set(prefixKey(added), added)
    for (const link of links) link.run((session) => session.setRoutes(table, [prefixKey(added)]))
    return Promise.resolve(processorMs() - startMs)
  })
}
