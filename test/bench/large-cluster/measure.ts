/** `node measure.ts SCENARIO SIZE` prints the figures of one scenario as JSON. */
import { IP_ADDRESS_POOLS, L2_ADVERTISEMENTS } from '../../../src/ports/resources.ts'
import { NAMESPACE } from '../../simulation/product/world/objects.ts'
import { BenchCluster } from './bench-cluster.ts'
import { figures } from './figures.ts'
import { OTHER_TENANT, Programs } from './programs.ts'
import { SCENARIOS } from './scenarios.ts'

const [name, size] = process.argv.slice(2) as [keyof typeof SCENARIOS, string]
const cluster = new BenchCluster()
await cluster.setNamespace(NAMESPACE)
await cluster.setNamespace(OTHER_TENANT)
await cluster.configure(IP_ADDRESS_POOLS, OTHER_TENANT, {
  addresses: ['12.0.0.0/24'],
  serviceAllocation: { namespaces: [OTHER_TENANT] },
})
await cluster.configure(L2_ADVERTISEMENTS, OTHER_TENANT, { ipAddressPools: [OTHER_TENANT] })
await SCENARIOS[name].run({ size: Number(size), cluster, programs: new Programs(cluster) })
process.stdout.write(JSON.stringify(figures), () => process.exit())
