import assert from 'node:assert/strict'
import { test } from 'node:test'
import { encodeNodeMetadata } from '../../memberlist/node-metadata.ts'
import type { ServingState } from '../../memberlist/serving-state.ts'
import { parseIps } from '../../net/ip.ts'
import { parsePrefix } from '../../wire/bgp/prefix.ts'
import { VSN } from '../../wire/memberlist/version.ts'
import { bestNodes } from './available-nodes.ts'
import { toEligibleMembers } from './eligible-members.ts'

const NODES = ['w1', 'w2', 'w3']
const LAN = ['172.18.0.0/16', 'fe80::/64']

interface Node {
  readonly networks?: readonly string[]
  readonly unforwarded?: readonly string[]
  readonly problem?: ServingState['problem']
}

/** Returns the nodes that may own the address. `undefined`: the speaker of this node does not publish what it can serve. */
function candidatesOf(ip: string, nodes: Readonly<Record<string, Node | undefined>>): string[] {
  const members = toEligibleMembers(
    NODES.map((name, i) => {
      const node = name in nodes ? nodes[name] : {}
      const { networks = LAN, unforwarded = [], problem } = node ?? {}
      const state = {
        problem,
        networks: networks.flatMap((it) => parsePrefix(it) ?? []),
        unforwarded: parseIps(unforwarded),
      }
      const meta = encodeNodeMetadata(true, 0, node && { servingState: state })
      const addr = Uint8Array.of(172, 18, 0, i)
      return {
        name,
        addr,
        port: 7946,
        incarnation: 1,
        state: 'alive',
        changedAt: 0,
        meta,
        vsn: VSN,
      } as const
    }),
  )
  const address = { ip, nodes: NODES, services: [], tiers: [NODES] }
  return [...bestNodes(address, members)]
}

for (const [what, ip, nodes, expected] of [
  ['all nodes are alike', '172.18.0.10', {}, NODES],
  [
    'only one node is in the network',
    '10.147.0.129',
    { w2: { networks: [...LAN, '10.147.0.0/24'] } },
    ['w2'],
  ],
  [
    'a router sends the packets',
    '192.0.2.1',
    { w2: { networks: [...LAN, '10.147.0.0/24'] } },
    NODES,
  ],
  ['one node has no IPv6', 'fd00::1', { w1: { networks: ['172.18.0.0/16'] } }, ['w2', 'w3']],
  [
    'one node lacks the rules',
    '172.18.0.10',
    { w3: { unforwarded: ['172.18.0.10'] } },
    ['w1', 'w2'],
  ],
  ['another address lacks them', '172.18.0.11', { w3: { unforwarded: ['172.18.0.10'] } }, NODES],
  [
    'kube-proxy does not work on one node',
    '172.18.0.10',
    { w1: { problem: 'kubeProxy' } },
    ['w2', 'w3'],
  ],
  [
    'no node can serve it',
    '172.18.0.10',
    {
      w1: { problem: 'removal' },
      w2: { problem: 'kubeProxy' },
      w3: { unforwarded: ['172.18.0.10'] },
    },
    NODES,
  ],
  [
    'beside a speaker that starts, no node is preferred',
    '172.18.0.10',
    { w1: undefined, w3: { unforwarded: ['172.18.0.10'] } },
    NODES,
  ],
  [
    'a node with many networks is in each of them',
    '10.9.0.1',
    { w1: { networks: Array.from({ length: 40 }, (_, i) => `10.${i}.0.0/24`) } },
    ['w1'],
  ],
  [
    'a node with many networks does not attract the addresses of others',
    '192.0.2.1',
    { w1: { networks: [...LAN, ...Array.from({ length: 40 }, (_, i) => `10.${i}.0.0/24`)] } },
    NODES,
  ],
] as const) {
  test(`election/serving-nodes: ${what}`, () => {
    assert.deepEqual(candidatesOf(ip, nodes), expected)
  })
}
