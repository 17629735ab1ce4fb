/**
 * Packets of connections that this node does not know go to the nodes that got them before, whose kernels still know
 * them (docs/open-connections.md). unknown-chain.ts has the way of a packet.
 *
 * The hook is after conntrack, which says whether a connection is known, and before kube-proxy, which would choose an
 * endpoint. `drop` keeps conntrack from storing the connection, and the copy is untracked.
 */
import {
  ALL_NODES_SETS,
  allNodesChains,
  allNodesElements,
  allNodesRules,
  bucketMaps,
} from './all-nodes-rules.ts'
import { confirmationChain, confirmationRules, confirmedSet } from './confirmation.ts'
import { searchPart, searchRule } from './connection-search.ts'
import { copyChains } from './copies.ts'
import { MOVED, OVERDUE, deadlineElements } from './deadline.ts'
import { FORWARDING_MAPS, UDP_SETS } from '../forwarding-table.ts'
import type { ForwardingTable } from '../forwarding-table.ts'
import { declareTests, testChains } from './network-test.ts'
import { samplingChain, samplingSets } from './sequence-samples.ts'
import {
  FAMILIES,
  LIFETIME_S,
  TABLE,
  addressSet,
  changeElements,
  deletePart,
  interfaceSet,
  isOf,
  replacePart,
} from './tables.ts'
import type { Chain, Elements, Family, Part } from './tables.ts'
import { IS_MARKED, NOT_COPIED } from './tee-rules.ts'
import type { Marks } from './tee-rules.ts'
import { UNTRACK_CHAIN, onOtherNodesSet, recordingRules } from './tickle-acks.ts'
import { TTL } from './ttls.ts'
import {
  DROP_SET,
  NETWORKS_MAP,
  NODES_MAP,
  NODE_MACS,
  toSenderChain,
  unknownChain,
} from './unknown-chain.ts'

/** A node is silent for a few seconds, and an equal table is not written again at once. Without a speaker, resets must resume. */
export const DROP_LIFETIME_S = 20
/** A question comes back within this time. */
export const DROP_MOMENT_MS = 100

/**
 * Commands for the table after a silence, which go on dropping for a moment. The node that is back comes first in the lists again, so a
 * question that is on its way would miss it, and its connection would be reset.
 */
export const DROP_FOR_A_MOMENT = FAMILIES.map(
  ({ family }) => `add element ${family} ${TABLE} ${DROP_SET} { 6 timeout ${DROP_MOMENT_MS}ms }\n`,
).join('')

/** A kernel without `dup` refuses this script. */
export const DUP_CHECK = FAMILIES.map(
  ({ family }) =>
    `table ${family} bellwether-check { chain copies { dup to ${family === 'ip' ? '192.0.2.1' : '2001:db8::1'}; }; }\n`,
).join('')

/** Returns the script for a table. Pass `teeMarks` on a kernel without `dup` (tee-rules.ts). */
export const buildMovedConnections = (table: ForwardingTable, teeMarks?: Marks): string =>
  FAMILIES.map((ipFamily) =>
    replacePart(ipFamily, partOf(ipFamily, table, needsSearch(ipFamily, table), teeMarks)),
  ).join('')

/**
 * Returns a script that changes only the elements of some routes, on a kernel with `dup` that has the table `before`. Undefined: `after`
 * is no result of `applyRouteChanges` for that table, or needs other rules.
 */
export function buildRouteChanges(
  before: ForwardingTable,
  after: ForwardingTable,
): string | undefined {
  const fields = Object.keys({ ...before, ...after }) as (keyof ForwardingTable)[]
  if (fields.some((it) => it !== 'routes' && before[it] !== after[it])) return undefined
  if (FAMILIES.some((it) => needsSearch(it, before) !== needsSearch(it, after))) return undefined
  const [old, current] = [new Set(before.routes), new Set(after.routes)]
  const [removed, added] = [[...old.difference(current)], [...current.difference(old)]]
  return FAMILIES.flatMap((ipFamily) => {
    const elementsOf = (routes: ForwardingTable['routes']) =>
      partOf(ipFamily, { ...after, routes }, needsSearch(ipFamily, after)).elements
    const values = new Map(elementsOf(removed).map((it) => [it.name, it.values]))
    return elementsOf(added).map((it) =>
      changeElements(ipFamily.family, values.get(it.name) ?? [], it),
    )
  }).join('')
}

const needsSearch = (ipFamily: Family, { routes }: ForwardingTable): boolean =>
  routes.some(({ ip, isSearched }) => isSearched && isOf(ipFamily)(ip))

export const deleteMovedConnections = (teeMarks?: Marks): string =>
  FAMILIES.map((ipFamily) => deletePart(ipFamily, partOf(ipFamily, EMPTY, true, teeMarks))).join('')

const EMPTY: ForwardingTable = { interfaces: [], nodes: [], routes: [], allNodes: [] }
/** The sets with the addresses of Services. */
const ADDRESS_SETS = ['addresses', ...ALL_NODES_SETS]
const NO_SEARCH = { counters: [], chains: [], elements: [] }

/** `hasSearch`: false without BGP addresses, so that such a cluster pays nothing for them. */
function partOf(
  ipFamily: Family,
  table: ForwardingTable,
  hasSearch: boolean,
  teeMarks?: Marks,
): Part {
  const search = hasSearch ? searchPart(ipFamily, table, teeMarks) : NO_SEARCH
  return {
    counters: ['forwarded', 'passed', MOVED, OVERDUE, ...search.counters],
    chains: [
      ...search.chains,
      confirmationChain(ipFamily),
      samplingChain(ipFamily),
      ...allNodesChains(ipFamily, table, teeMarks),
      ...movedChains(ipFamily, { hasSearch, hasDeadline: table.hasDeadline === true }, teeMarks),
      ...copyChains(ipFamily, ADDRESS_SETS),
      UNTRACK_CHAIN,
      ...testChains(ipFamily, teeMarks),
      ...(teeMarks ? [NOT_COPIED] : []),
    ],
    elements: [
      ...search.elements,
      ...deadlineElements(ipFamily),
      confirmedSet(ipFamily),
      onOtherNodesSet(ipFamily),
      ...samplingSets(ipFamily),
      ...movedElements(ipFamily, table, teeMarks),
      ...allNodesElements(ipFamily, table.allNodes),
      ...bucketMaps(ipFamily, teeMarks),
      ...declareTests(ipFamily, teeMarks),
    ],
  }
}

function movedChains(
  ipFamily: Family,
  { hasSearch, hasDeadline }: Readonly<Record<'hasSearch' | 'hasDeadline', boolean>>,
  teeMarks?: Marks,
): Chain[] {
  const search = hasSearch ? [searchRule(ipFamily)] : []
  const { icmpErrors } = ipFamily
  const toVip = `${ipFamily.family} daddr`
  const isForeign = ADDRESS_SETS.map((set) => `${toVip} != @${set}`).join(' ')
  return [
    toSenderChain(teeMarks),
    unknownChain('unknown', ipFamily, { prefix: '', key: toVip, search, hasDeadline }, teeMarks),
    {
      name: 'moved-connections',
      // Before the table mangle of iptables, also if a network plugin creates it later.
      hook: 'filter hook prerouting priority mangle - 1',
      rules: [
        ...(teeMarks
          ? [[`${IS_MARKED} accept`, 'the packet is already marked for a node'] as const]
          : []),
        [
          `ct state established ${ipFamily.ttl} >= ${TTL.firstQuestion.sent} accept`,
          'shortcut for established connections',
        ],
        ['tcp flags & (syn | ack) == syn accept', 'a new connection'],
        [
          `${ipFamily.ttl} >= ${TTL.firstQuestion.sent} ${isForeign} accept`,
          'not to a Service, as packets of a tunnel',
        ],
        ...confirmationRules(ipFamily, ADDRESS_SETS),
        ...recordingRules(ipFamily, ADDRESS_SETS),
        ['ct state { established, related, untracked } accept', 'this node knows the connection'],
        ['iifname != @interfaces accept', 'not from the network'],
        ...allNodesRules(ipFamily),
        [`${toVip} != @addresses accept`, 'not to an address of a Service'],
        ['tcp flags & (syn | ack) != syn jump unknown', 'a connection that began elsewhere'],
        [`${icmpErrors} jump unknown`, 'an ICMP error about an unknown connection'],
        ['meta l4proto udp ct status & confirmed == 0 jump unknown', 'a flow without a reply yet'],
      ],
    },
  ]
}

function movedElements(ipFamily: Family, table: ForwardingTable, teeMarks?: Marks): Elements[] {
  const { address } = ipFamily
  const isOwn = isOf(ipFamily)
  const routes = table.routes.filter(({ ip }) => isOwn(ip))
  const allSenders = table.nodes.flatMap(({ addresses, ...sender }) =>
    addresses.filter(isOwn).map((ip) => ({ ...sender, ip })),
  )
  const senders = allSenders.flatMap((it) => (it.interface ? [] : [[it.mac, it.ip] as const]))
  const byInterface = allSenders.flatMap((it) =>
    it.interface ? [[`"${it.interface}" . ${it.mac}`, it.ip] as const] : [],
  )
  const vips = routes.map(({ ip }) => ip)
  const udpVips = (i: number) => routes.flatMap(({ ip, udp }) => (udp > i ? ip : []))
  const previous = (i: number) =>
    routes.flatMap(({ ip, nodes }) => (nodes[i] ? [[ip, nodes[i]] as const] : []))
  /** With TEE, there is a second map with the mark of each node. */
  const maps = (name: string, key: string, pairs: readonly (readonly [string, string])[]) => {
    const map = (suffix: string, type: string, valueOf: (node: string) => string): Elements => ({
      kind: 'map',
      name: `${name}${suffix}`,
      type: `type ${key} : ${type}; flags timeout;`,
      values: pairs.map(([key, node]) => `${key} timeout ${LIFETIME_S}s : ${valueOf(node)}`),
    })
    const byNode = map('', address, (node) => node)
    return teeMarks ? [byNode, map('-marks', 'mark', (node) => teeMarks.of(node))] : [byNode]
  }
  return [
    ...maps(NODES_MAP, 'ether_addr', senders),
    ...maps(NETWORKS_MAP, 'ifname . ether_addr', byInterface),
    {
      kind: 'set',
      name: NODE_MACS,
      type: 'type ether_addr; flags timeout;',
      values: senders.map(([mac]) => `${mac} timeout ${LIFETIME_S}s`),
    },
    interfaceSet('interfaces', table.interfaces),
    addressSet(ipFamily, 'addresses', vips),
    ...UDP_SETS.map((name, i) => addressSet(ipFamily, name, udpVips(i))),
    {
      kind: 'set',
      name: DROP_SET,
      type: 'type inet_proto; flags timeout;',
      // By its number: a name needs /etc/protocols.
      values: table.dropsUnknown ? [`6 timeout ${DROP_LIFETIME_S}s`] : [],
    },
    ...FORWARDING_MAPS.flatMap((name, i) => maps(name, address, previous(i))),
  ]
}
