/** The dimension `conflicts`: the Services on one address change their sharing key one by one. Until the last has, the others wait. */
import { ALLOW_SHARED_IP, LOAD_BALANCER_IPS } from '../../../src/core/config/annotations.ts'
import * as kinds from '../../../src/ports/resources.ts'
import { range } from './growing-cluster.ts'
import type { GrowingCluster } from './growing-cluster.ts'
import type { Programs } from './programs.ts'
import { measureReports } from './reports.ts'

const NODES = 10
/** Name of the namespace, the pool and the advertisement. */
const NAME = 'games'

/** Creates a Service with its own port on 10.128.0.7. */
export const addSharer = (cluster: GrowingCluster, namespace: string, i: number): Promise<string> =>
  cluster.addService(
    namespace,
    { ports: [{ port: 10_000 + i, protocol: 'UDP' }] },
    { [ALLOW_SHARED_IP]: 'games', [LOAD_BALANCER_IPS]: '10.128.0.7' },
  )

export async function measureConflicts(size: number, cluster: GrowingCluster, programs: Programs) {
  const refOf = (i: number) => ({ namespace: NAME, name: `service-${i}` })
  const setKey = (i: number, key: string) =>
    cluster.server.patch(kinds.SERVICES, refOf(i), {
      metadata: { annotations: { [ALLOW_SHARED_IP]: key } },
    })
  const setHalf = (key: string) => async () => {
    for (const i of range(size / 2)) await setKey(i, key)
  }
  await cluster.addNodes(NODES)
  await cluster.setNamespace(NAME)
  await cluster.configure(kinds.IP_ADDRESS_POOLS, NAME, { addresses: ['10.128.0.0/24'] })
  await cluster.configure(kinds.L2_ADVERTISEMENTS, NAME, { ipAddressPools: [NAME] })
  for (const i of range(size)) await addSharer(cluster, NAME, i)
  await programs.start(size)
  await programs.measure('another key', (i) => setKey(0, `other-${i}`))
  await programs.measureFrom('half get another key', setHalf('games'), setHalf('new'))
  await programs.measure('one more Service', (i) => addSharer(cluster, NAME, size + i))
  await programs.measure('one more gets that key', (i) => setKey(size / 2 + i, 'new'))
  await programs.measureWait('after a deleted Service', (i) =>
    cluster.server.delete(kinds.SERVICES, refOf(size - 1 - i)),
  )
  await measureReports(programs.loop, cluster.server, `${NAME}/service-0`)
}
