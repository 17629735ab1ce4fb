/** A ForwardingClient on the node w1, whose connection filter records its tables. */
import { ACCEPTED, NO_FAILURES, receiveTables } from './forwarding-state.ts'
import { FakeClock, flushPromises } from './clock.ts'
import type { ForwardingTable } from '../../src/core/data-path/forwarding-table.ts'
import { parseIp } from '../../src/core/net/ip.ts'
import { parseRange } from '../../src/core/net/ip-range.ts'
import type { BgpForwarding } from '../../src/speaker/data-path/bgp-forwarding.ts'
import { ForwardingClient } from '../../src/speaker/data-path/forwarding-client.ts'
import { PeerNodes } from '../../src/speaker/data-path/peer-nodes.ts'

export const VIP = '172.18.0.10'
export const ADDRESSES = { w1: '172.18.0.3', w2: '172.18.0.4', w3: '172.18.0.5' }
const NODES = new Map(
  Object.entries(ADDRESSES).map(([name, text]) => [
    name,
    { addresses: [parseIp(text)].flatMap((ip) => ip ?? []) },
  ]),
)

const deadNodes = (nodes: readonly string[], state: 'silent' | 'gone') => ({
  nodes: nodes.map((node) => {
    return { node, state, cause: 'nodeGone' as const, silentSince: 0, monitored: true }
  }),
  aliveSpeakers: 3 - nodes.length,
  allSpeakers: 3,
})

export const dead = (...nodes: string[]) => deadNodes(nodes, 'gone')
export const silent = (...nodes: string[]) => deadNodes(nodes, 'silent')

/** `stored`: the previous nodes in the kernel. */
export function setUp(
  stored: readonly string[] = [],
  createBgp?: (peers: PeerNodes) => BgpForwarding,
) {
  const clock = new FakeClock()
  const tables: ForwardingTable[] = []
  const problems: (string | undefined)[] = []
  /** `filtered`: addresses to which the network carries no packets of clients. */
  const state = {
    testMs: 0,
    /** Until the kernel has a table. */
    writeMs: 0,
    /** The number of network tests. */
    tests: 0,
    /** Until a write fails. */
    hangMs: 0,
    error: '',
    code: '',
    prepared: 0,
    canForward: false,
    hasLink: true,
    accepted: ACCEPTED,
    counters: NO_FAILURES,
    /** Addresses of nodes without rules. */
    silent: [] as string[],
    testedPorts: [] as number[],
    filtered: [] as string[],
    /** Result of the handshakes with all reached nodes. */
    oneSided: 'passed' as 'passed' | 'dropped' | 'none',
  }
  const fail = () => Promise.reject(Object.assign(new Error(state.error), { code: state.code }))
  const peers = new PeerNodes({ clock, self: 'w1', nodes: NODES })
  const bgp = createBgp?.(peers)
  const client = new ForwardingClient({
    clock,
    bgp,
    peers,
    self: 'w1',
    nodes: NODES,
    ...receiveTables((table) => {
      if (state.hangMs > 0)
        return new Promise<void>((end) => clock.after(state.hangMs, end)).then(fail)
      if (state.error) return fail()
      return new Promise((resolve) => {
        const accept = () => {
          tables.push(table)
          resolve(state.accepted)
        }
        if (state.writeMs > 0) clock.after(state.writeMs, accept)
        else accept()
      })
    }),
    fetchCounters: () => Promise.resolve(state.counters),
    fetchRoutes() {
      if (state.error) return fail()
      return Promise.resolve({
        previous: stored.length > 0 ? { [VIP]: stored } : {},
        buckets: {},
        senders: {},
      })
    },
    testNodes: (addresses, ports) =>
      new Promise((resolve) => {
        state.tests++
        state.testedPorts = ports.map(({ port }) => port)
        const reached = addresses.filter((it) => ![...state.filtered, ...state.silent].includes(it))
        const having = (result: string) => (state.oneSided === result ? reached : [])
        const oneSided = { passed: having('passed'), dropped: having('dropped') }
        const results = { reached, dropped: state.filtered, oneSided }
        if (state.testMs > 0) clock.after(state.testMs, () => resolve(results))
        else resolve(results)
      }),
    listServicePorts: () => [{ ip: VIP, port: 80 }],
    countConnections: (ips) => Promise.resolve(ips.length),
    subnetsOf(name) {
      const subnet = parseRange('172.18.0.0/16')
      return subnet.ok && name === 'eth0' && state.hasLink ? [subnet.value] : []
    },
    onPrepared: () => state.prepared++,
    onTraits: () => undefined,
    onCanForward: (canForward) => (state.canForward = canForward),
    onProblem: (detail) => problems.push(detail),
  })
  client.setAllNodes([])
  const setOwner = async (owner: string) => {
    const view = { service: 'default/web', ip: VIP, owner, why: '', state: 'none' } as const
    client.setOwners([{ ip: VIP, owners: [view] }])
    await clock.advance(10)
    await flushPromises()
  }
  /** Node that gets the packets of clients now. */
  const next = () => tables.at(-1)?.routes[0]?.nodes[0]
  return { client, peers, bgp, clock, tables, problems, state, setOwner, next }
}
