/** Connects all that puts an address in service (core/election/reply/in-service.ts), and reports the hosts that were first. */
import { formatIp } from '../../core/net/ip.ts'
import type { MainContext } from './context.ts'
import type { MainThreadDeps } from '../deps.ts'
import type { Reconciler } from '../kubernetes/reconciler.ts'
import { UsedAddresses } from '../kubernetes/used-addresses.ts'

export function startInService(
  { clock, host, options }: MainThreadDeps,
  { changes, table, configurationState }: MainContext,
  reconciler: Pick<Reconciler, 'isFailing' | 'computeSoon'>,
  statuses: { readonly isFailing: boolean },
): void {
  const { inService } = table
  const publish = () => {
    if (inService.hasChanges) reconciler.computeSoon()
  }
  const putInService = (ip: string) => {
    inService.add([ip])
    publish()
  }
  const usedAddresses = new UsedAddresses({
    clock,
    getConfig: () => table.config,
    isInService: (ip) => inService.stateOf(ip) === 'inService',
    putInService,
    publish: (usedAddresses) => configurationState.extend({ usedAddresses }),
    read: host.readFile,
  })
  /** MetalLB does not probe, and its older versions write no status. */
  let metalLbNodes: ReadonlySet<string | undefined> = new Set()

  /** Addresses that this node advertises by BGP, of Services with one that is not in service yet. */
  const routed = new Map<string, readonly string[]>()

  changes.once('synced', () => {
    inService.setWatching(true)
    changes.on('outdated', (isOutdated) => {
      inService.setWatching(!isOutdated)
      publish()
    })
  })
  changes
    .on('l2Status', (service, node, addresses) => {
      // The gossip thread knows which addresses this node has announced.
      if (!addresses && node === options.node) return
      inService.addStatus(
        service,
        node,
        addresses?.map(({ ip }) => ip) ?? 'all',
        table.ipsOf(service),
      )
      publish()
    })
    .on('l2StatusDeleted', (service, node) => inService.removeStatus(service, node))
    .on('bgpAnnounced', (changed) => {
      for (const [service, announcement] of changed) routed.set(service, announcement?.ips ?? [])
      for (const [service, ips] of routed) {
        if (!ips.some((ip) => inService.stateOf(ip) === 'unannounced')) {
          routed.delete(service)
          continue
        }
        for (const { ip, advertisements } of table.addressesOf(service)) {
          if (advertisements.length === 0 && ips.includes(formatIp(ip))) putInService(formatIp(ip))
        }
      }
    })
    .on('members', (members) => {
      const plain = members.flatMap(({ name, isPlain }) => (isPlain ? name : []))
      // With `--failure-detection=memberlist`, our own speakers look like MetalLB's.
      metalLbNodes = new Set(plain.includes(options.node) ? [] : plain)
    })
    .on('owners', (changed) => {
      // After an outage, each watch returns at its own time.
      const mayMissStatus = reconciler.isFailing || statuses.isFailing
      for (const { ip, owners } of changed) {
        if (inService.stateOf(ip) !== 'unannounced') continue
        const owner = owners[0]?.owner
        const previous = inService.replaceOwner(ip, owner)
        const hasLeftOther = ![undefined, owner, options.node].includes(previous)
        if (metalLbNodes.has(owner) || (hasLeftOther && mayMissStatus)) putInService(ip)
      }
    })
    .on('conflicts', (conflicts) => usedAddresses.setConflicts(conflicts))
    .on('objects', () => usedAddresses.update())
}
