/** The parts of the data path of this node (core/data-path/rules/tables.ts). */
import type { ForwardingTable } from '../core/data-path/forwarding-table.ts'
import type { OwnAddresses } from '../core/data-path/rules/own-addresses.ts'
import type { Ip } from '../core/net/ip.ts'
import type { Clock } from '../ports/clock.ts'
import type { Log } from '../ports/log.ts'
import { DeadEndpoints } from './dead-endpoints.ts'
import { MovedConnections } from './moved-connections.ts'
import { readTableHandles } from './nftables-objects.ts'
import { OwnAddressRules } from './own-addresses.ts'
import { PartWriter } from './part-writer.ts'

const CHECK_INTERVAL_MS = 2000

export interface DataPath {
  readonly deadEndpoints: DeadEndpoints
  readonly deadAddresses: PartWriter<readonly Ip[]>
  readonly movedConnections: MovedConnections
  readonly forwarding: PartWriter<ForwardingTable | null>
  readonly ownAddresses: PartWriter<OwnAddresses>
}

export function startDataPath(clock: Clock, log: Log): DataPath {
  const common = { clock, log, readHandles: readTableHandles }
  const movedConnections = new MovedConnections()
  const forwarding = new PartWriter<ForwardingTable | null>({
    ...common,
    part: 'connection forwarding',
    write(table, isLost) {
      if (isLost) movedConnections.forgetKernel()
      return movedConnections.setTable(table)
    },
  })
  const ownRules = new OwnAddressRules(log)
  const ownAddresses = new PartWriter<OwnAddresses>({
    ...common,
    part: 'pings, closed ports and egress',
    write: (own, isLost) => ownRules.write(own, isLost),
  })
  const deadEndpoints = new DeadEndpoints(log)
  const deadAddresses = new PartWriter<readonly Ip[]>({
    ...common,
    part: 'endpoints on dead nodes',
    write: (addresses) => deadEndpoints.write(addresses),
  })
  // The speaker repeats dead endpoints every few seconds anyway.
  const check = () => {
    void ownAddresses.restore()
    void forwarding.restore()
    clock.after(CHECK_INTERVAL_MS, check)
  }
  check()
  return { deadEndpoints, deadAddresses, movedConnections, forwarding, ownAddresses }
}
