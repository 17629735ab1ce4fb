/**
 * Message of the speaker to the connection filter: the contents of the nftables sets and maps of moved-connections.ts.
 */
import * as z from 'zod'
import { familyOf } from '../net/ip.ts'
import { interfaceName, ipAddress, mac } from './message-values.ts'

/** Maps with the nodes that had an address before, the latest first. */
export const FORWARDING_MAPS = ['previous-1', 'previous-2', 'previous-3', 'previous-4'] as const

/** The rules ask at most this many previous owners. */
export const MAX_PREVIOUS = FORWARDING_MAPS.length

/** For each of these maps, the set of the addresses whose UDP flows it applies to. */
export const UDP_SETS = ['udp-flows', 'udp-flows-2', 'udp-flows-3', 'udp-flows-4'] as const

/** The connections to an address that all nodes serve fall into this many buckets (plan/buckets.ts). */
export const BUCKETS = 256

/** A search asks at most this many other nodes (connection-search.ts). */
export const MAX_SEARCH_NODES = 31

const isOneFamily = ({ ip, nodes }: { readonly ip: string; readonly nodes: readonly string[] }) =>
  nodes.every((node) => familyOf(node) === familyOf(ip))
const ONE_FAMILY = { message: 'expected node addresses of the same family as the VIP' }

/** Other nodes that may know connections to the address. */
const route = z
  .strictObject({
    ip: ipAddress,
    /** The latest owner comes first. */
    nodes: z.array(ipAddress).max(MAX_PREVIOUS).readonly(),
    /** So many of the first nodes are also asked about UDP, which has no flag for a new flow. */
    udp: z.int().min(0).max(MAX_PREVIOUS),
    /** BGP announces the address: `searchNodes` take the place of `nodes`, except for UDP from the segment. */
    isSearched: z.boolean().optional(),
    /** Those of `searchNodes` that probably know its connections. They are asked first. Only in a table with a deadline. */
    likelyNodes: z.array(ipAddress).max(MAX_SEARCH_NODES).readonly().optional(),
  })
  .refine(isOneFamily, ONE_FAMILY)
export type ForwardingRoute = Readonly<z.infer<typeof route>>

const routes = z
  .array(route)
  .refine((all) => new Set(all.map(({ ip }) => ip)).size === all.length, {
    message: 'expected one route per VIP',
  })
  .readonly()

const isCount = (value: unknown): boolean => Number.isSafeInteger(value) && (value as number) >= 0

/** Per bucket, the position of a node in `nodes`, from 1; 0: none. A schema for each number would take longer than `nft`. */
const buckets = z.custom<readonly number[]>(
  (value) => Array.isArray(value) && value.length === BUCKETS && value.every(isCount),
  `expected ${BUCKETS} integers, none of them negative`,
)

/** An address that all nodes serve. */
const allNodesAddress = z
  .strictObject({
    ip: ipAddress,
    /** All connections of a client go to the same node. */
    byClient: z.boolean(),
    nodes: z.array(ipAddress).readonly(),
    /** The node that serves the bucket; none: this one. */
    current: buckets,
    /** As FORWARDING_MAPS. */
    previous: z.array(buckets).length(MAX_PREVIOUS).readonly(),
    /** Per bucket, as in a route. */
    udp: buckets,
  })
  .refine(isOneFamily, ONE_FAMILY)
export type AllNodesAddress = Readonly<z.infer<typeof allNodesAddress>>

/** A MAC of a node, with the addresses to which packets from it go back. */
const sender = z.strictObject({
  mac,
  addresses: z.array(ipAddress).readonly(),
  /** Only for packets that arrive at this interface; absent: at all others. */
  interface: interfaceName.optional(),
})

export const forwardingTable = z.strictObject({
  /** Interfaces on which packets of clients arrive. */
  interfaces: z.array(interfaceName).readonly(),
  nodes: z.array(sender).readonly(),
  routes,
  /** These addresses are absent from the routes. */
  allNodes: z.array(allNodesAddress).readonly(),
  /** The nodes to ask about connections to BGP addresses, in this order, for both families. */
  searchNodes: z
    .array(ipAddress)
    .max(2 * MAX_SEARCH_NODES)
    .readonly()
    .optional(),
  /** A node is silent, and may know a TCP connection that no other node knows: its packets are dropped, and not reset. */
  dropsUnknown: z.boolean().optional(),
  /** All nodes in the table confirm their connections. So one without a confirmation is lost, and is reset (rules/deadline.ts). */
  hasDeadline: z.boolean().optional(),
})
export type ForwardingTable = Readonly<z.infer<typeof forwardingTable>>

/** Differences to the last table: new or changed routes, and the addresses that lose theirs. */
export const routeChanges = z.strictObject({ routes, removed: z.array(ipAddress).readonly() })
export type RouteChanges = Readonly<z.infer<typeof routeChanges>>

/** The result shares all other fields and routes with `table`. */
export function applyRouteChanges(table: ForwardingTable, changes: RouteChanges): ForwardingTable {
  const replaced = new Set([...changes.removed, ...changes.routes.map(({ ip }) => ip)])
  const kept = table.routes.filter(({ ip }) => !replaced.has(ip))
  return { ...table, routes: [...kept, ...changes.routes] }
}
