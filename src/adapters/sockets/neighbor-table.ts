/** Reads how the kernel reaches an address: by a host on the segment, or without one. */
import type { Ip } from '../../core/net/ip.ts'
import { isDirectlyConnected } from '../../core/net/links.ts'
import type { LinkAddress } from '../../core/net/links.ts'
import { decodeNeighborState, encodeNeighborRequest } from '../../core/wire/neighbor.ts'
import type { NeighborState } from '../../core/wire/neighbor.ts'
import { askKernel, withNetlink } from './netlink-socket.ts'

/**
 * Returns the state of the address in the kernel's neighbor table. `addresses`: of this node. Always undefined before Linux
 * 5.0, and for an address that the kernel reaches by a router.
 */
export function findNeighbor(ip: Ip, addresses: readonly LinkAddress[]): NeighborState | undefined {
  const connected = addresses.filter((address) => isDirectlyConnected(ip, [address]))
  if (connected.length === 0) return undefined
  return withNetlink((fd) => {
    for (const { index } of connected) {
      const state = decodeNeighborState(askKernel(fd, encodeNeighborRequest(ip, index)))
      if (state !== undefined) return state
    }
    return undefined
  })
}
