/** Keeps one record for each node (core/data-path/plan/peer-node.ts). That of this node has only its membership and its addresses. */
import { EventEmitter } from 'node:events'
import { isDeepStrictEqual } from 'node:util'
import type { Node } from '../../core/config/model.ts'
import {
  ASK_GRACE_MS,
  LINK_GRACE_MS,
  confirms,
  dropsSearches,
  hasExpiredRules,
  isLost,
  mayAsk,
} from '../../core/data-path/plan/peer-node.ts'
import type { PeerNode, Policy } from '../../core/data-path/plan/peer-node.ts'
import { formatIp, includesIp, parseIps, sameIp } from '../../core/net/ip.ts'
import type { Ip } from '../../core/net/ip.ts'
import type { Clock } from '../../ports/clock.ts'
import type { DeadNodes, MemberSummary } from '../messages/messages.ts'

export interface PeerNodesDeps {
  readonly clock: Pick<Clock, 'now'>
  /** Name of this node. */
  readonly self: string
  /** Node objects by name. */
  readonly nodes: ReadonlyMap<string, Pick<Node, 'addresses'>>
}

interface PeerEvents {
  /** `left`: the nodes whose speakers have just left. `isChanged`: an address or the result of `findPlanInputs` is different. */
  members: [left: ReadonlySet<string>, isChanged: boolean]
  deadNodes: []
}

export class PeerNodes extends EventEmitter<PeerEvents> {
  /** Gossip reaches most members (core/memberlist/quorum.ts). */
  hasQuorum = true
  readonly #deps: PeerNodesDeps
  readonly #records = new Map<string, PeerNode>()
  #nextOrder = 0

  constructor(deps: PeerNodesDeps) {
    super()
    this.#deps = deps
  }

  /** The record of an unknown node is empty. */
  get(node: string): Readonly<PeerNode> {
    return this.#records.get(node) ?? {}
  }

  /** Returns the sorted names of the nodes that pass the policy. */
  select(policy: Policy): ReadonlySet<string> {
    return new Set([...this.#records].flatMap(([node, peer]) => (policy(peer) ? node : [])).sort())
  }

  /** True if gossip has no other member. */
  get isAlone(): boolean {
    return this.#records
      .entries()
      .every(([node, { member }]) => !member || node === this.#deps.self)
  }

  /** Returns the inputs of a plan that depend on the members. */
  findPlanInputs(now: number) {
    const orderOf = (node: string) => this.get(node).askable?.order ?? 0
    const ready = [...this.select((it) => mayAsk(it, now))].sort((a, b) => orderOf(a) - orderOf(b))
    const inHoldDown = this.select(({ member }) => member?.isInHoldDown === true)
    return {
      ready: new Set(ready),
      returned: inHoldDown.has(this.#deps.self) && inHoldDown.size > 1 ? [...inHoldDown] : [],
      confirming: this.select(confirms),
      filtering: this.select(dropsSearches),
    }
  }

  /** Returns the addresses of a node in all its networks. Those of the Node object come first; without that object, there are none. */
  addressesOf(node: string): readonly Ip[] {
    const ofObject = this.#deps.nodes.get(node)?.addresses
    return ofObject ? [...ofObject, ...(this.get(node).addresses ?? []).map(({ ip }) => ip)] : []
  }

  /** Names of the nodes by address. */
  get names(): ReadonlyMap<string, string> {
    const names = new Map<string, string>()
    for (const node of this.#deps.nodes.keys()) {
      for (const ip of this.addressesOf(node)) names.set(formatIp(ip), node)
    }
    // A private bridge on one node can have the address of another one.
    for (const [node, { addresses }] of this.#deps.nodes) {
      for (const ip of addresses) names.set(formatIp(ip), node)
    }
    return names
  }

  /** When `expireAddresses` removes the next address; Infinity: never. */
  get nextDeadline(): number {
    const addresses = [...this.#records.values()].flatMap((it) => it.addresses ?? [])
    return Math.min(...addresses.map(({ until }) => until))
  }

  /** Takes all gossip members. */
  setMembers(members: readonly MemberSummary[]): void {
    const now = this.#deps.clock.now()
    const before = this.findPlanInputs(now)
    const present = new Set(members.map(({ name }) => name))
    const left = this.select(({ member }) => member !== undefined).difference(present)
    for (const [node, peer] of this.#records) {
      const { askable } = peer
      const until = Math.min(askable?.until ?? now, now + ASK_GRACE_MS)
      peer.askable = askable && until > now ? { ...askable, until } : undefined
      if (!present.has(node)) this.#setAbsent(node, peer, now)
    }
    for (const member of members) this.#setPresent(member)
    const changed = members.filter(
      ({ name, addresses }) =>
        addresses && setAddresses(this.#open(name), parseIps(addresses), now),
    )
    // Without connection forwarding, no plan does this.
    this.expireAddresses(now)
    const isChanged = changed.length > 0 || !isDeepStrictEqual(before, this.findPlanInputs(now))
    this.emit('members', left, isChanged)
  }

  setDeadNodes({ nodes }: Pick<DeadNodes, 'nodes'>): void {
    for (const peer of this.#records.values()) peer.dead = undefined
    for (const dead of nodes) {
      const peer = this.#open(dead.node)
      peer.dead = dead
      // The node boots without rules.
      if (isLost(peer)) peer.askable = undefined
    }
    this.updateSearched([])
    this.emit('deadNodes')
  }

  /** Takes the lost and the deleted nodes out of the search, and adds these. */
  updateSearched(added: Iterable<string>): void {
    for (const [node, peer] of this.#records) {
      if (isLost(peer) || !this.#deps.nodes.has(node)) peer.wasSearched = false
    }
    for (const node of added) this.#open(node).wasSearched = true
  }

  /** Forgets the addresses that have lost their link, and those of deleted nodes. */
  expireAddresses(now: number): void {
    for (const [node, peer] of this.#records) {
      const exists = peer.member !== undefined || this.#deps.nodes.has(node)
      peer.addresses = exists ? peer.addresses?.filter(({ until }) => until > now) : undefined
    }
  }

  /** Forgets that nodes without a speaker could forward, and deletes the records that no policy needs. */
  expireRules(now: number): void {
    for (const [node, peer] of this.#records) {
      if (hasExpiredRules(peer, now)) peer.lastCanForward = undefined
      const facts = [peer.wasMember, peer.wasSearched, peer.dead, mayAsk(peer, now)]
      if (peer.lastCanForward === undefined && !facts.some(Boolean)) this.#records.delete(node)
    }
  }

  #setAbsent(node: string, peer: PeerNode, now: number): void {
    if (peer.member) peer.leftAt = now
    peer.member = undefined
    if (this.#deps.nodes.has(node)) return
    peer.wasMember = false
    peer.traits = undefined
  }

  #setPresent(member: MemberSummary): void {
    const peer = this.#open(member.name)
    peer.member = member
    peer.wasMember = true
    peer.leftAt = undefined
    if (member.name === this.#deps.self) return
    peer.lastCanForward = member.canForward ?? peer.lastCanForward
    peer.traits = member.forwardingTraits ?? peer.traits
    if (member.canForward)
      peer.askable = { order: peer.askable?.order ?? this.#nextOrder++, until: Infinity }
  }

  #open(node: string): PeerNode {
    const peer = this.#records.getOrInsertComputed(node, () => ({}))
    return peer
  }
}

/** Takes the addresses that the speaker of a node publishes. Returns whether they have changed. */
function setAddresses(peer: PeerNode, ips: readonly Ip[], now: number): boolean {
  const before = peer.addresses ?? []
  const lost = before
    .filter(({ ip }) => !includesIp(ips, ip))
    .map(({ ip, until }) => ({ ip, until: Math.min(until, now + LINK_GRACE_MS) }))
  peer.addresses = [...ips.map((ip) => ({ ip, until: Infinity })), ...lost]
  return peer.addresses.some(
    ({ ip, until }) => !before.some((it) => sameIp(it.ip, ip) && it.until === until),
  )
}
