/** Measures one dimension at one size, and prints each figure as a line of JSON. */
import { IP_ADDRESS_POOLS, L2_ADVERTISEMENTS } from '../../../src/ports/resources.ts'
import { NAMESPACE } from '../../simulation/product/world/objects.ts'
import type { Dimension } from './dimensions.ts'
import { GrowingCluster } from './growing-cluster.ts'
import { OTHER_TENANT, Programs } from './programs.ts'
import { SCENARIOS } from './scenarios.ts'

const [dimension, size] = process.argv.slice(2) as [Dimension, string]
const cluster = new GrowingCluster()
await cluster.setNamespace(NAMESPACE)
await cluster.setNamespace(OTHER_TENANT)
await cluster.configure(IP_ADDRESS_POOLS, OTHER_TENANT, {
  addresses: ['12.0.0.0/24'],
  serviceAllocation: { namespaces: [OTHER_TENANT] },
})
await cluster.configure(L2_ADVERTISEMENTS, OTHER_TENANT, { ipAddressPools: [OTHER_TENANT] })
await SCENARIOS[dimension]({ size: Number(size), cluster, programs: new Programs(cluster) })
process.exit()
