/**
 * Whether the kernel of this node drops the packets that a search (search-nodes.ts) passes to it. If no router is a neighbor, the
 * questions use the first network of the nodes, and clients may come through another interface. A strict `rp_filter` then drops their
 * packets after this node has confirmed them. Linux has that setting only for IPv4.
 */
import type { PeerSettings } from '../../bgp/peer-settings.ts'
import { rangeContains } from '../../net/ip-range.ts'
import type { Ip } from '../../net/ip.ts'
import { STRICT, readRpFilter } from '../../net/reverse-path.ts'
import {
  ROUTE_FILES,
  findInterfaceTo,
  parseDefaultInterfaces,
  parseRoutes,
} from '../../net/route-table.ts'
import type { InterfaceSubnet } from './known-interfaces.ts'
import { findClientSubnets } from './search-nodes.ts'

export interface SearchNetworks {
  /** The BGPPeers of this node. */
  readonly peers: readonly Pick<PeerSettings, 'address' | 'interface'>[]
  readonly subnets: readonly InterfaceSubnet[]
  /** Those of the Node object. */
  readonly ownAddresses: readonly Ip[]
  /** Returns the text of a file in /proc. */
  readonly readFile: (path: string) => string
}

export function filtersQuestions({
  peers,
  subnets,
  ownAddresses,
  readFile,
}: SearchNetworks): boolean {
  const isStrict = (name: string) => readRpFilter(name, readFile) === STRICT
  const routers = peers.map(({ address }) => address)
  if (findClientSubnets(4, routers, subnets).length > 0) return false
  const [between] = ownAddresses.flatMap((ip) =>
    subnets.flatMap(({ name, subnet }) =>
      ip.family === 4 && rangeContains(subnet, ip) ? name : [],
    ),
  )
  if (between === undefined || !isStrict(between)) return false
  const toRouters = peers.flatMap(
    ({ address, interface: name }) =>
      name ??
      findInterfaceTo(
        address,
        parseRoutes(address.family, readFile(ROUTE_FILES[address.family])),
      ) ??
      [],
  )
  if (toRouters.length === 0 || toRouters.includes(between)) return false
  // Clients that pass a strict interface have their route there. Otherwise, their replies may take the default route.
  if (toRouters.some(isStrict)) return true
  return !parseDefaultInterfaces(4, readFile(ROUTE_FILES[4])).includes(between)
}
