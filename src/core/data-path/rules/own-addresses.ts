/**
 * Packets to an address that this node announces, but which no Service takes. Without these rules, the kernel would look for
 * the address on the segment, or send the packet back to the router, again and again.
 *
 * - A port that the Service does not have is refused, as by any host.
 * - Pings go to the address of the node, whose kernel answers.
 * - Unused addresses of a prefix that this node announces by BGP are unreachable.
 *
 * The same message has the pods that use such an address as source (egress.ts).
 */
import * as z from 'zod'
import { formatRange, parseAddressOrRange } from '../../net/ip-range.ts'
import { egressChain, egressElements, egressSource } from './egress.ts'
import { canonical, interfaceName, ipAddress } from '../message-values.ts'
import { FAMILIES, addressSet, interfaceSet, isOf, replacePart } from './tables.ts'
import type { Chain, Elements, Family } from './tables.ts'

/** The elements last so long that two refreshes may be late. */
export const OWN_LIFETIME_S = 180
/** This limit applies to all clients together, for each family. */
const PINGS_PER_S = 1000

/** Returns a range as nftables writes it. */
const prefix = canonical('a prefix', (text) => {
  const parsed = parseAddressOrRange(text)
  return parsed.ok ? formatRange(parsed.value) : undefined
})

/** Message of the speaker to the connection filter. */
export const ownAddresses = z.strictObject({
  /** Addresses of Services that this node announces: they have a ready endpoint. */
  addresses: z.array(ipAddress).readonly(),
  /** Prefixes that BGP announces. They do not overlap. */
  prefixes: z.array(prefix).readonly(),
  /** Addresses of the node. The first one of each family answers pings. */
  node: z.array(ipAddress).readonly(),
  /** Interfaces to the network, not those of pods. */
  interfaces: z.array(interfaceName).readonly(),
  /** Pods of this node, with the source of their connections to hosts outside of the cluster. Each pod once. */
  egress: z.array(egressSource).readonly(),
  /** Addresses of all nodes, and the networks of their pods. */
  cluster: z.array(prefix).readonly(),
})
export type OwnAddresses = Readonly<z.infer<typeof ownAddresses>>

export const buildOwnAddresses = (own: OwnAddresses): string =>
  FAMILIES.map((family) =>
    replacePart(family, { chains: chainsOf(family, own), elements: elementsOf(family, own) }),
  ).join('')

function chainsOf(ipFamily: Family, own: OwnAddresses): Chain[] {
  const { family, echoRequest, hostUnreachable, portUnreachable } = ipFamily
  const node = own.node.find(isOf(ipFamily))
  const isPing = `${echoRequest} ${family} daddr @own-addresses`
  const pings = node
    ? [[`${isPing} dnat to ${node}`, 'the node answers for its addresses'] as const]
    : []
  return [
    {
      name: 'limit-pings',
      hook: 'filter hook prerouting priority raw',
      rules: [
        [
          `${isPing} limit rate over ${PINGS_PER_S}/second burst ${PINGS_PER_S} packets drop`,
          'too many pings',
        ],
      ],
    },
    {
      name: 'pings',
      hook: 'nat hook prerouting priority dstnat - 10',
      rules: pings,
    },
    // nft 1.0.6 does not know the name `dstnat` in this hook.
    { name: 'local-pings', hook: 'nat hook output priority -110', rules: pings },
    {
      name: 'refuse',
      rules: [
        ...(family === 'ip6'
          ? [['icmpv6 type nd-neighbor-solicit drop', 'the speaker answers it'] as const]
          : []),
        [
          'tcp flags & (fin | syn | rst | ack) == syn reject with tcp reset',
          'no Service has this port',
        ],
        [
          `meta l4proto tcp rt ${family} nexthop @own-addresses accept`,
          'another host on the segment may know the connection',
        ],
        ['meta l4proto tcp drop', 'the router would send it back'],
        [`reject with ${portUnreachable}`, 'no Service has this port'],
      ],
    },
    {
      name: 'not-taken',
      hook: 'filter hook forward priority filter + 10',
      rules: [
        ['ct state established accept', 'a host has answered'],
        [
          `${family} daddr @own-addresses oifname @network-interfaces goto refuse`,
          'kube-proxy has not sent it to an endpoint',
        ],
        [
          // Pods may reach hosts of the prefix elsewhere.
          `iifname @network-interfaces ${family} daddr @own-prefixes rt ${family} nexthop != @own-prefixes reject with ${hostUnreachable}`,
          'no Service has the address, and the router would send it back',
        ],
      ],
    },
    egressChain(ipFamily),
  ]
}

function elementsOf(ipFamily: Family, own: OwnAddresses): Elements[] {
  return [
    addressSet(ipFamily, 'own-addresses', own.addresses, OWN_LIFETIME_S),
    {
      ...addressSet(ipFamily, 'own-prefixes', own.prefixes, OWN_LIFETIME_S),
      type: `type ${ipFamily.address}; flags interval, timeout;`,
    },
    interfaceSet('network-interfaces', own.interfaces),
    ...egressElements(ipFamily, own.egress, own.cluster, OWN_LIFETIME_S),
  ]
}
