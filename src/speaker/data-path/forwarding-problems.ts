/**
 * Reports why connections would break when an address moves to this node, and whether it can
 * forward at all.
 */
import type { AddressRecords } from '../../core/data-path/plan/address-records.ts'
import { FilterFailures } from '../../core/data-path/plan/filter-failures.ts'
import type { NextHops } from '../../core/data-path/plan/next-hops.ts'
import { isDead } from '../../core/data-path/plan/peer-node.ts'
import { LONG_FAILURE_MS } from '../../core/data-path/plan/tested-nodes.ts'
import type { TestedNodes } from '../../core/data-path/plan/tested-nodes.ts'
import type { Clock } from '../../ports/clock.ts'
import type { BgpForwardingView } from './bgp-forwarding.ts'
import type { PeerNodes } from './peer-nodes.ts'

export interface ForwardingProblemsDeps {
  readonly clock: Clock
  /** Name of this node. */
  readonly self: string
  /** Node objects by name. */
  readonly nodes: ReadonlyMap<string, unknown>
  readonly peers: Pick<PeerNodes, 'select'>
  /**
   * Takes whether the connection filter works, and the network carries forwarded packets to some
   * node.
   */
  readonly onCanForward: (canForward: boolean) => void
  /** Takes the reason why connections break when an address moves; undefined: they do not. */
  readonly onProblem: (detail: string | undefined) => void
}

/** What is known when the kernel has accepted a table. */
interface Network {
  readonly hops: NextHops
  /** Addresses of nodes with a speaker. The others return no test packets. */
  readonly speakers: ReadonlySet<string>
  readonly records: Pick<AddressRecords, 'listUsed' | 'ownerOf'>
  /** The addresses of a partial plan; undefined: the whole table was planned. */
  readonly changed: ReadonlySet<string> | undefined
  /** As in the AcceptedTable. */
  readonly fqInterfaces: readonly string[]
  readonly bgp: BgpForwardingView | undefined
}

export class ForwardingProblems {
  readonly #deps: ForwardingProblemsDeps
  readonly #tested: TestedNodes
  readonly #failures = new FilterFailures()
  /** Whether forwarded packets reached any node in the last network tests. */
  #reachesAny: boolean | undefined
  /** The owners without an address on the segment of this node, by the address that they own. */
  readonly #distantOwners = new Map<string, string>()

  constructor(deps: ForwardingProblemsDeps, tested: TestedNodes) {
    this.#deps = deps
    this.#tested = tested
  }

  /**
   * Records that a request to the connection filter has failed, and reports the problem if there is
   * one.
   */
  reportFailure(error: unknown, startedAt: number): void {
    const problem = this.#failures.recordFailure(error, startedAt, this.#deps.clock.now())
    if (problem === undefined) return
    this.#deps.onCanForward(false)
    this.#deps.onProblem(problem)
  }

  /** Reports what the network tests have found. Call it when the kernel has accepted a table. */
  reportNetwork(network: Network): void {
    const { hops, bgp } = network
    const { clock, peers, onCanForward, onProblem } = this.#deps
    this.#failures.recordSuccess()
    this.#updateDistantOwners(network)
    // Keep the reported problem if the nodes that failed their tests have died. No test fails any
    // more, but the network has not been repaired.
    if (this.#reachesAny === false && hops.nodes.size === 0 && peers.select(isDead).size > 0) return
    const canForward = this.#tested.reachesAny([...hops.nodes.keys()], clock.now())
    this.#reachesAny = canForward ?? this.#reachesAny
    if (canForward !== undefined) onCanForward(canForward)
    const cause = this.#explainTests(network) ?? explainReversePath(bgp)
    onProblem(cause ?? this.#explainDistantOwners())
  }

  #explainTests({ hops, speakers, fqInterfaces }: Network): string | undefined {
    const now = this.#deps.clock.now()
    const find = (matches: (address: string) => boolean) =>
      listNames(
        [...hops.nodes].flatMap(([it, node]) => (speakers.has(it) && matches(it) ? node : [])),
      )
    const dropped = find((it) => this.#tested.isDropped(it, now))
    const leftOut = find((it) => this.#tested.isLeftOut(it))
    const lost = dropped || leftOut
    if (lost !== '' && fqInterfaces.length > 0) {
      return `packets that this node passes to ${lost} do not come back, and the queue fq of ${fqInterfaces.join(', ')} drops such packets. Use the queue fq_codel, or Linux 5.19 or newer with the module nft_fwd_netdev`
    }
    if (dropped !== '') {
      return `test packets come back from ${dropped} only with the addresses of the nodes, not with that of a client. Allow all addresses on the ports of the nodes, in the switch or hypervisor, or switch connection forwarding off`
    }
    if (leftOut !== '') {
      return `packets that this node passes to ${leftOut} do not come back, so it passes none there. Check the events of that speaker, and the firewalls, VLANs and conntrack tables of both nodes`
    }
    const failing = find((it) => this.#tested.hasFailedForLong(it))
    if (failing === '') return undefined
    return `no test packet has come back from ${failing} for ${LONG_FAILURE_MS / 60_000} minutes. Check that connection forwarding runs there, and that the network between the nodes carries UDP from any address`
  }

  #updateDistantOwners({ hops, records, changed }: Network): void {
    const { self, nodes } = this.#deps
    if (changed) for (const ip of changed) this.#distantOwners.delete(ip)
    else this.#distantOwners.clear()
    for (const ip of records.listUsed(changed)) {
      const owner = records.ownerOf(ip) ?? self
      if (owner !== self && nodes.has(owner) && !hops.isNeighbor(ip, owner))
        this.#distantOwners.set(ip, owner)
    }
  }

  /** Names the nodes whose connections would break if their addresses moved to this one. */
  #explainDistantOwners(): string | undefined {
    const distant = [...this.#distantOwners.values()]
    if (distant.length === 0) return undefined
    return `no address of ${listNames(distant)} is on the segment of this node. Give the nodes an address in the network of the pool`
  }
}

function explainReversePath(bgp: BgpForwardingView | undefined): string | undefined {
  const nodes = listNames(
    bgp?.nodes.flatMap((it) => (it.result === 'reversePath' ? it.node : [])) ?? [],
  )
  if (nodes === '') return undefined
  return `rp_filter=1 on ${nodes} would drop the packets of BGP clients from other nodes, so this node passes none there. Set rp_filter to 2 on the interface with the address of the Node object`
}

const listNames = (nodes: readonly string[]): string => [...new Set(nodes)].sort().join(', ')
