/** Connects the filter for endpoints on dead nodes. */
import type { ConnectionFilter } from '../../adapters/http/connection-filter.ts'
import { formatIp } from '../../core/net/ip.ts'
import type { MainContext } from './context.ts'
import type { SpeakerDeps } from '../deps.ts'
import type { Tickler } from '../data-path/tickler.ts'
import { FilterClient } from '../node-failure/filter-client.ts'
import { isKernelAlive } from '../node-failure/kernel-probe.ts'

/** Returns undefined without `--dead-nodes=protect`. */
export function startFilterClient(
  { clock, host, options }: SpeakerDeps,
  { changes, table, diagnosis }: MainContext,
  filter: ConnectionFilter,
  tickler: Tickler,
): FilterClient | undefined {
  if (options.deadNodes !== 'protect') return undefined
  const addressesOf = (node: string) => (table.nodes.get(node)?.addresses ?? []).map(formatIp)
  const client = new FilterClient({
    clock,
    setAddresses: (addresses) => filter.setAddresses(addresses),
    addressesOf,
    probeNode: (node) => isKernelAlive(host, addressesOf(node), options.bindPort),
    onLost: (endpoints) =>
      void tickler.tickle({ cause: { endpoints }, connections: filter.endConnections(endpoints) }),
    onProblem: (detail) => diagnosis.setProblem('ConnectionFilterInactive', detail),
  })

  changes
    .on('endpointSlice', (change) => client.setEndpointSlice(change))
    .on('deadNodes', (dead) => client.setDeadNodes(dead))
  return client
}
