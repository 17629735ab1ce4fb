/**
 * Search for the node of a TCP connection to a BGP address. Such an address has no owners: after each change of its next hops, a
 * router can send a connection of any node to any other one. So this node puts the first question of unknown-chain.ts to all
 * nodes of a list, one after another. The MAC of a returned packet says which node is next.
 *
 *   first packet:   client ──▶ this node ⇄ B    returns it
 *                              this node ⇄ A    knows the connection, and confirms it
 *                              this node ─▶ A ──▶ pod
 *   later packets:  client ──▶ this node ─▶ A ──▶ pod
 *
 * Only a confirmation is stored, so stray packets take no memory. Their copies have a rate limit, which found connections do not pass.
 *
 * A confirmation is the packet itself, sent back as a question. Every release returns it, also one that stores nothing.
 */
import { crc32 } from '../../wire/crc32.ts'
import { encodeUtf8 } from '../../wire/utf8.ts'
import type { ForwardingTable } from '../forwarding-table.ts'
import { LIFETIME_S, addressSet, isOf } from './tables.ts'
import type { Chain, Elements, Family, Part } from './tables.ts'
import { markBy, markFor } from './tee-rules.ts'
import type { Marks } from './tee-rules.ts'
import { FORMER_QUESTION, NODE_MACS, QUESTIONS, RETURN_TTL } from './unknown-chain.ts'

/** Questions a second of all searches of one node, in each family. A search counts as if it asked all nodes. */
export const QUESTIONS_PER_S = 20_000
/** A change of the next hops brings many connections at once. */
export const BURST_S = 2
/** Found connections of one node, in each family. Each packet of a further one needs a search. */
export const MAX_FOUND = 65_535
/** A connection stays found for this time after its node has returned a packet, which may only have been outside of the TCP window. */
const DOUBT_S = 1

/** TTLs of the copies. As in unknown-chain.ts, a copy arrives with one less, and comes back with two less. */
const [ASK, FORWARD, , CONFIRM] = QUESTIONS
/** A packet with one of these has passed no router, so its client has found this node by layer 2. */
const INITIAL_TTLS = [64, 128, 255]

/** Addresses of the nodes that are asked. No rule reads this set, but the next speaker does. */
export const SEARCH_NODES = 'search-nodes'
const ADDRESSES = 'search-addresses'
/** The number of a node, by its MAC. */
const NUMBERS = 'search-numbers'
/** The node to ask next, by the MAC of the one that has returned the packet. */
const NEXT = 'search-next'
/** Connections, each with the number of its node. */
export const FOUND = 'found'

/** The number of a node must outlast the connection filter. It stands in the priority of a packet, as a bucket does (bucket-key.ts). */
const numberOf = (node: string): number => crc32(encodeUtf8(node))

/** Rules of the node that knows a connection. They come before the rule that accepts its packets. */
export function confirmationRules({ family, ttl }: Family): Chain['rules'] {
  const isKnown = `ct state established ${family} daddr @${ADDRESSES} ether saddr @${NODE_MACS}`
  return [
    [
      `${ttl} ${ASK - 1} ${isKnown} tcp flags & (syn | fin | rst) == 0 ${ttl} set ${CONFIRM} jump to-sender`,
      'another node searches this connection: confirm it',
    ],
    [
      `${ttl} ${CONFIRM - 2} ${isKnown} ${ttl} set ${FORWARD}`,
      'the confirmation has come back: enough hops to reach the pod',
    ],
  ]
}

/** Rule of the chain `unknown`, which goes on with the packets that the search leaves. */
export const searchRule = ({ family }: Family): Chain['rules'][number] => [
  `${family} daddr @${ADDRESSES} jump search`,
  'a BGP address: any node may know the connection',
]

/** Uses no other chain, set or counter of the table: after a rollback, a former release could not delete those. */
export function searchPart(words: Family, table: ForwardingTable, marks?: Marks): Required<Part> {
  const nodes = (table.searchNodes ?? []).filter(isOf(words))
  return {
    counters: ['search-questions', 'search-limited', 'search-forwarded'],
    chains: [{ name: 'search', rules: searchRules(words, nodes, marks) }],
    elements: searchElements(words, nodes, table, marks),
  }
}

function searchRules(words: Family, nodes: readonly string[], marks?: Marks): Chain['rules'] {
  const { family, ttl } = words
  const [first] = nodes
  if (first === undefined)
    return [[`${ttl} > ${RETURN_TTL} accept`, 'no node to ask: kube-proxy decides']]
  const key = `${family} saddr . tcp sport . ${family} daddr . tcp dport . meta priority`
  const bySender = `meta priority set ether saddr map @${NUMBERS}`
  const keepFor = (seconds: number) => `update @${FOUND} { ${key} timeout ${seconds}s }`
  const end = (counter: string) => `counter name search-${counter} ${marks ? 'accept' : 'drop'}`
  const sendTo = (node: string) =>
    `meta priority set 0 ${marks ? markFor(node, marks) : `dup to ${node}`}`
  const sendToNext = marks ? markBy(NEXT, 'ether saddr') : `dup to ether saddr map @${NEXT}`
  const limit = (perS: number) =>
    `limit rate over ${perS}/second burst ${perS * BURST_S} packets counter name search-limited drop`
  const cameBack = `${ttl} ${ASK - 2}`
  const isNotLast = `${bySender} meta priority != ${numberOf(nodes.at(-1) ?? first)} meta priority set 0`
  return [
    [
      `meta l4proto udp ${ttl} > ${RETURN_TTL} ${ttl} != { ${INITIAL_TTLS.join(', ')} } accept`,
      'a new flow through a router: no detour',
    ],
    ['meta l4proto udp return', 'from the segment: as in layer 2'],
    [`${ttl} ${CONFIRM - 1} ${bySender} ${keepFor(LIFETIME_S)}`, 'the sender knows the connection'],
    [
      `${ttl} ${FORWARD - 2} ${bySender} ${key} @${FOUND} ${keepFor(DOUBT_S)} drop`,
      'its node has returned it: a later repetition starts a search',
    ],
    [`${cameBack} ${limit(2 * QUESTIONS_PER_S)}`, 'circles, since a node has the MAC of another'],
    [
      `${cameBack} ${isNotLast} ${ttl} set ${ASK} ${sendToNext} ${end('questions')}`,
      'came back: to the next node',
    ],
    [
      `${ttl} { ${ASK - 2}, ${FORWARD - 2} } ${ttl} set ${CONFIRM - 2}`,
      'as after the last question: the owners of layer 2 were asked, too',
    ],
    [
      `${ttl} <= ${RETURN_TTL} ${ttl} != ${ASK}-${FORMER_QUESTION} meta priority set 0 return`,
      'another node asks, or no node knows it',
    ],
    ...nodes.map(
      (node) =>
        [
          `meta priority set ${numberOf(node)} ${key} @${FOUND} ${keepFor(LIFETIME_S)} ` +
            `${ttl} set ${FORWARD} ${sendTo(node)} ${end('forwarded')}`,
          'found on this node before',
        ] as const,
    ),
    [limit(Math.floor(QUESTIONS_PER_S / nodes.length)), 'too many searches: the client repeats it'],
    [`${ttl} set ${ASK} ${sendTo(first)} ${end('questions')}`, 'to the first node'],
  ]
}

function searchElements(
  words: Family,
  nodes: readonly string[],
  table: ForwardingTable,
  marks?: Marks,
): Elements[] {
  const { address } = words
  const byMac = new Map(
    table.nodes.flatMap(({ mac, addresses }) =>
      nodes.flatMap((node) => (addresses.includes(node) ? [[mac, node] as const] : [])),
    ),
  )
  const next = new Map(
    [...byMac].flatMap(([mac, node]) => {
      const following = nodes[nodes.indexOf(node) + 1]
      return following === undefined ? [] : [[mac, following] as const]
    }),
  )
  const map = (
    name: string,
    type: string,
    pairs: ReadonlyMap<string, string>,
    valueOf: (node: string) => string | number,
  ): Elements => ({
    kind: 'map',
    name,
    type: `type ether_addr : ${type};`,
    values: [...pairs].map(([mac, node]) => `${mac} : ${valueOf(node)}`),
  })
  const ips = table.routes.flatMap(({ ip, isSearched }) => (isSearched ? ip : []))
  const end = `${address} . inet_service`
  return [
    addressSet(words, ADDRESSES, ips),
    addressSet(words, SEARCH_NODES, nodes),
    map(NUMBERS, 'classid', byMac, numberOf),
    map(NEXT, address, next, (node) => node),
    ...(marks ? [map(`${NEXT}-marks`, 'mark', next, (node) => marks.of(node))] : []),
    {
      kind: 'set',
      name: FOUND,
      type: `type ${end} . ${end} . classid; flags dynamic,timeout; size ${MAX_FOUND};`,
      values: [],
      keepsOthers: true,
    },
  ]
}
