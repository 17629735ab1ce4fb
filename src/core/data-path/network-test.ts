/**
 * Test packets: does the network carry packets with the address of a client from this node to another one, and back? Many
 * networks accept only known source addresses from a port, such as OpenStack with port security. There, a forwarded packet
 * would be lost, so a node forwards only to nodes through which a test packet has come back.
 *
 *   this node ──▶ other node ──▶ this node
 *
 * The packet is a datagram to an address of this node, with a foreign source. Its port is the number of the other node. Rules on
 * the other node return it; a node with another release forwards it as a router, which firewalls may refuse.
 */
import { FAMILIES, TABLE, isOf, replaceElements } from './tables.ts'
import type { Chain, Elements, Family } from './tables.ts'
import { markBy } from './tee-rules.ts'
import type { Marks } from './tee-rules.ts'
import { NODE_MACS } from './unknown-chain.ts'

/** Contents of the datagram. */
export const TEST_PAYLOAD = 'bellweth'
const IS_TEST = 'meta l4proto udp @th,64,64 0x62656c6c77657468'
/** Reserved for tests of networks (RFC 2544, RFC 5180), so that no host has it. */
const SOURCES = { ip: '198.18.0.1', ip6: '2001:2::1' }

export interface TestedNode {
  /** Address of this node. */
  readonly from: string
  /** Address of the other node. */
  readonly to: string
}

export function testChains({ family }: Family, marks?: Marks): Chain[] {
  const source = SOURCES[family]
  const send = marks
    ? `${markBy('tested', 'udp dport')} accept`
    : 'dup to udp dport map @tested drop'
  const sendBack = marks ? 'jump to-sender' : `dup to ${family} daddr drop`
  const isTest = `${IS_TEST} ${family} saddr ${source} ether saddr @${NODE_MACS}`
  return [
    {
      name: 'send-tests',
      hook: 'filter hook prerouting priority raw - 1',
      rules: [
        [
          `iifname "lo" ${IS_TEST} ${family} saddr set ${source} ${send}`,
          'does the network carry packets of clients between nodes?',
        ],
      ],
    },
    {
      name: 'return-tests',
      hook: 'filter hook prerouting priority raw',
      rules: [
        [
          `${isTest} ${family} daddr @test-addresses update @returned { udp dport timeout 10s } drop`,
          'the test packet has come back',
        ],
        [`${isTest} ${sendBack}`, 'returns the test packet of another node'],
      ],
    },
  ]
}

/** Commands whose output has the numbers of the nodes through which a packet has come back. */
export const LIST_RETURNED = FAMILIES.map(({ family }) => [
  ...['-j', 'list', 'set', family, TABLE, 'returned'],
])

/** Returns a script. The number of a node is its place in the list, from 1. */
export const replaceTestedNodes = (nodes: readonly TestedNode[], marks?: Marks): string =>
  FAMILIES.map((family) =>
    testElements(family, nodes, marks)
      .map((it) => replaceElements(family.family, it))
      .join(''),
  ).join('')

/** The elements of a test that runs stay. */
export const declareTests = (family: Family, marks?: Marks): Elements[] =>
  testElements(family, [], marks).map((it) => ({ ...it, keepsOthers: true }))

function testElements(words: Family, nodes: readonly TestedNode[], marks?: Marks): Elements[] {
  const { address } = words
  const isOwn = isOf(words)
  const from = [...new Set(nodes.map((it) => it.from))].filter(isOwn)
  const map = (name: string, type: string, valueOf: (node: string) => string): Elements => ({
    kind: 'map',
    name,
    type: `type inet_service : ${type};`,
    values: nodes.flatMap(({ to }, i) => (isOwn(to) ? `${i + 1} : ${valueOf(to)}` : [])),
  })
  return [
    { kind: 'set', name: 'test-addresses', type: `type ${address};`, values: from },
    {
      kind: 'set',
      name: 'returned',
      type: 'type inet_service; flags dynamic,timeout;',
      values: [],
    },
    map('tested', address, (node) => node),
    ...(marks ? [map('tested-marks', 'mark', (node) => marks.of(node))] : []),
  ]
}
