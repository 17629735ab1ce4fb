/** Connects the checks of this node's network: addresses that others use, IPv6 prefixes, and its own address. */
import { formatIp } from '../../core/net/ip.ts'
import type { MainContext } from './context.ts'
import type { MainThreadDeps } from '../deps.ts'
import type { L2StatusWriter } from '../kubernetes/l2-status-writer.ts'
import { newAddressFinder } from '../kubernetes/moved-node.ts'
import { NodePrefixes } from '../kubernetes/node-prefixes.ts'
import { UsedAddresses } from '../kubernetes/used-addresses.ts'

export function startNodeChecks(
  { clock, host, log, options, restart, threads }: MainThreadDeps,
  { changes, table, configurationState }: MainContext,
  statuses: Pick<L2StatusWriter, 'synced'>,
): void {
  const usedAddresses = new UsedAddresses({
    clock,
    getConfig: () => table.config,
    wasAnnounced: (ip) => (statuses.synced ? table.wasAnnounced(ip) : undefined),
    toPacket: (message) => threads.toPacket(message),
    publish: (usedAddresses) => configurationState.extend({ usedAddresses }),
    read: host.readFile,
  })
  const nodePrefixes = new NodePrefixes({
    clock,
    getConfig: () => table.config,
    publish: (prefixes) => configurationState.extend({ prefixes }),
    read: () => host.readFile('/proc/net/if_inet6'),
  })
  const findNewAddress = newAddressFinder(
    options.bindAddress,
    () => new Set(host.listInterfaceAddresses().map(({ address }) => formatIp(address))),
  )
  const restartIfMoved = () => {
    const address = findNewAddress(table.nodes.get(options.node))
    if (address === undefined) return
    log.warn('node-address-changed', { from: options.bindAddress, to: address })
    restart()
  }

  changes
    .on('conflicts', (conflicts) => usedAddresses.setConflicts(conflicts))
    .on('objects', () => usedAddresses.update())
    .on('objects', () => nodePrefixes.update())
    .on('objects', restartIfMoved)
}
