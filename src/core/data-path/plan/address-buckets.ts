/**
 * Which node serves each bucket of one address, now and before.
 *
 * The speakers learn of a change at different times. So a bucket first gets its new node in the history of all speakers, and
 * SWITCH_MS later the owner of the address passes packets there. A dead node loses its buckets at once.
 */
import { assignBuckets } from './buckets.ts'
import { BUCKETS, FORWARDING_MAPS } from '../forwarding-table.ts'
import type { AllNodesAddress } from '../forwarding-table.ts'
import type { AskingOrder, OwnerHistory } from './owner-history.ts'

export const SWITCH_MS = 1000

/** Number of ready pods, by the nodes that can serve. Without a node, the owner serves alone. */
export type Weights = ReadonlyMap<string, number>

/** Returns the address at which this node reaches another one. */
type FindHop = (node: string) => string | undefined

interface Absences {
  readonly dead: ReadonlySet<string>
  /** While this node is in hold-down, all members that are: they may have been away together, as in one rack. */
  readonly returned: readonly string[]
}

/** The costly part of a plan, with the inputs that can change without the buckets. */
interface Numbered {
  readonly order: string
  readonly hops: ReadonlyMap<string, string | undefined>
  /** A node is asked about UDP flows only until this time. */
  readonly until: number
  readonly result: Omit<AllNodesAddress, 'ip' | 'byClient'>
}

const fillBuckets = (node: string): string[] => Array<string>(BUCKETS).fill(node)

export class AddressBuckets {
  /** All connections of a client go to the same node. */
  byClient = false
  readonly #self: string
  readonly #histories: readonly OwnerHistory[]
  /** The node that gets the new connections of each bucket. */
  #current: readonly string[]
  #next: { readonly nodes: readonly string[]; readonly at: number } | undefined
  /** The last input of `assign`, as text. Each change of any Service asks for a plan, so results are kept. */
  #assigned: string | undefined
  #numbered: Numbered | undefined

  /** `historyOf`: returns the history of a bucket, whose latest owner serves it. */
  constructor(self: string, historyOf: (bucket: number) => OwnerHistory) {
    this.#self = self
    this.#histories = Array.from({ length: BUCKETS }, (_, i) => historyOf(i))
    this.#current = this.#histories.map(({ owners: [node = self] }) => node)
  }

  /** When `advance` moves buckets next; Infinity: never. */
  get switchAt(): number {
    return this.#next?.at ?? Infinity
  }

  /** The nodes that get new connections. */
  get serving(): string[] {
    return [...new Set(this.#current)]
  }

  /** The nodes that may have connections, those that have served a bucket last at the front. */
  get owners(): string[] {
    const ranked = this.#histories.flatMap(({ owners }) => [...owners.entries()])
    return [...new Set(ranked.sort(([a], [b]) => a - b).map(([, node]) => node))]
  }

  /** Gives all buckets to the owner at once. */
  startAt(owner: string, now: number): void {
    this.#current = fillBuckets(owner)
    this.#next = this.#assigned = this.#numbered = undefined
    for (const history of this.#histories) history.add(owner, now)
  }

  forget(gone: ReadonlySet<string>): void {
    const changed = this.#histories.filter((history) => history.forget(gone))
    if (changed.length > 0) this.#assigned = this.#numbered = undefined
  }

  endUdp(nodes: ReadonlySet<string>, cordoned: ReadonlySet<string>): void {
    for (const history of this.#histories) history.endUdp(nodes, cordoned)
    this.#numbered = undefined
  }

  /**
   * Moves restored buckets of nodes without pods at once. Call it only while another node owns the address. That owner has moved them
   * already, and this node may have to take over within SWITCH_MS. `absent`: nodes with pods, but without a weight.
   */
  catchUp(weights: Weights, absent: readonly string[], now: number): void {
    const hasPods = (node: string) => weights.has(node) || absent.includes(node)
    if (weights.size === 0 || this.#current.every(hasPods)) return
    const nodes = assignBuckets(weights)
    this.#current = this.#current.map((node, i) => (hasPods(node) ? node : (nodes[i] ?? node)))
    // A planned move to this node still waits for the switch: the change may be new to other speakers.
    this.#next = { nodes, at: now + SWITCH_MS }
  }

  /** Chooses the next node of each bucket. The nodes of `weights` are alive. */
  assign(owner: string, weights: Weights, { dead, returned }: Absences, now: number): void {
    if (weights.size === 0 && dead.has(owner)) return
    const input = `${weights.size > 0 ? [...weights].join() : owner} ${[...dead].join()} ${returned.join()}`
    if (input === this.#assigned) return
    const nodes = weights.size > 0 ? assignBuckets(weights) : fillBuckets(owner)
    const before = this.#next?.nodes ?? this.#current
    // Only if this node has had no bucket, its substitutes have UDP flows.
    const isJoining = !before.includes(this.#self)
    if (nodes.some((node, i) => node !== before[i])) this.#next = { nodes, at: now + SWITCH_MS }
    this.#current = this.#current.map((node, i) => (dead.has(node) ? (nodes[i] ?? owner) : node))
    const substitutes = this.#findSubstitutes(weights, returned)
    for (const [i, history] of this.#histories.entries()) {
      // Many changes before a switch must not push the current node out of the history.
      history.add(this.#current[i] ?? owner, now)
      history.add(nodes[i] ?? owner, now)
      if (nodes[i] === this.#self)
        history.addEarlier(
          substitutes.flatMap((it) => it[i] ?? []),
          isJoining ? now : -Infinity,
        )
    }
    this.#assigned = input
    this.#numbered = undefined
  }

  /** Switches the buckets if that is due. */
  advance(now: number): void {
    if (!this.#next || this.#next.at > now) return
    this.#current = this.#next.nodes
    this.#next = this.#numbered = undefined
  }

  plan(findHop: FindHop, order: AskingOrder, now: number): Omit<AllNodesAddress, 'ip'> {
    const last = this.#numbered
    const isSame =
      last?.order === JSON.stringify(order) &&
      now < last.until &&
      [...last.hops].every(([node, it]) => findHop(node) === it)
    this.#numbered = isSame ? last : this.#number(findHop, order, now)
    return { byClient: this.byClient, ...this.#numbered.result }
  }

  /**
   * Returns the node that serves each bucket while this one is away: alone, or together with those that have returned with it. This
   * speaker never sees that, but can compute it.
   */
  #findSubstitutes(weights: Weights, returned: readonly string[]): string[][] {
    if (!weights.has(this.#self)) return []
    const groups = returned.length > 1 ? [[this.#self], returned] : [[this.#self]]
    return groups.map((away) =>
      assignBuckets(new Map([...weights].filter(([it]) => !away.includes(it)))),
    )
  }

  #number(findHop: FindHop, order: AskingOrder, now: number): Numbered {
    const hops = new Map<string, string | undefined>()
    const nodes: string[] = []
    const numbers = new Map([[this.#self, 0]])
    const numberOf = (node: string): number => {
      if (!numbers.has(node)) {
        const hop = findHop(node)
        hops.set(node, hop)
        numbers.set(node, hop === undefined ? 0 : nodes.push(hop))
      }
      return numbers.get(node) ?? 0
    }
    // Elements in the kernel are costly, so only the buckets that this node may serve get further nodes.
    const isUnreachable = (node = this.#self) => node !== this.#self && findHop(node) === undefined
    const asked = this.#histories.map((history, i) => {
      const mayServe = history.owners.includes(this.#self) || isUnreachable(this.#current[i])
      const further = mayServe ? order.further : []
      return history.findAsked({ ...order, further }, (node) => numberOf(node) > 0, now)
    })
    const current = this.#current.map(numberOf)
    const previous = FORWARDING_MAPS.map((_, i) =>
      asked.map((it) => numberOf(it.nodes[i] ?? this.#self)),
    )
    const udp = asked.map((it) => it.udp)
    const until = Math.min(...this.#histories.map((it) => it.findUdpEnd(now)))
    return { order: JSON.stringify(order), hops, until, result: { current, previous, nodes, udp } }
  }
}

/** Returns the number of buckets of each node in a plan of the node `self`. `names`: the other nodes, by address. */
export function countBuckets(
  { current, nodes }: AllNodesAddress,
  self: string,
  names: ReadonlyMap<string, string>,
): ReadonlyMap<string, number> {
  const byNumber = [self, ...nodes.map((address) => names.get(address) ?? self)]
  const groups = Map.groupBy(current, (number) => byNumber[number] ?? self)
  return new Map([...groups].map(([node, { length }]) => [node, length]))
}
