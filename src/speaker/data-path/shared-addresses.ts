/**
 * Follows which addresses all nodes serve (core/data-path/shared-services.ts), and which nodes can take part. All speakers come
 * to the same result, since they have the same objects and members.
 */
import { sendChanges } from '../../adapters/process/send-changes.ts'
import { EndpointCounts } from '../../core/bgp/endpoint-counts.ts'
import { MAX_ALL_NODES_ADDRESSES } from '../../core/data-path/all-nodes-planner.ts'
import { findSharedCandidates } from '../../core/data-path/shared-services.ts'
import type { SharedCandidate } from '../../core/data-path/shared-services.ts'
import type { EligibilityInput } from '../../core/election/eligibility.ts'
import { LIFETIME_S } from '../../core/data-path/tables.ts'
import type { Clock } from '../../ports/clock.ts'
import { DeadlineTimer } from '../../ports/deadline-timer.ts'
import type { MemberSummary } from '../messages/messages.ts'
import { Throttle } from '../throttle.ts'
import type { SharedAddress } from './forwarding-client.ts'

/** A speaker that has just started does not know yet whether its node can take part. */
const REPORT_DELAY_MS = 30_000

/** Uses at most half of the thread. */
const REST_FACTOR = 1

export interface SharedAddressesDeps {
  readonly clock: Clock
  /** Name of this node. */
  readonly self: string
  /** Whether it can take part, until `setCanServe`. */
  readonly canServe: boolean
  /** Returns a Service with all that its candidates depend on; undefined: the feature is off for it. */
  readonly find: (service: string) => EligibilityInput | undefined
  /** Returns whether the node has an address on the segment of this address. */
  readonly isNeighbor: (ip: string, node: string) => boolean
  readonly onChange: (addresses: readonly SharedAddress[]) => void
  /** Sends other speakers whether this node can take part. */
  readonly publishCanServe: (canServe: boolean) => void
  /** Takes the nodes that have ready pods of a Service but cannot take part, once. */
  readonly onInactive: (service: string, nodes: readonly string[]) => void
}

interface Participant {
  readonly canServe: boolean
  /** Undefined: it is a member. */
  readonly leftAt?: number
}

export class SharedAddresses {
  readonly #deps: SharedAddressesDeps
  readonly #updates: Throttle
  readonly #timer: DeadlineTimer
  readonly #startedAt: number
  readonly #changed = new Set<string>()
  readonly #services = new Map<string, readonly SharedCandidate[]>()
  readonly #counts = new EndpointCounts()
  readonly #participants = new Map<string, Participant>()
  readonly #publishCanServe: (canServe: boolean) => void
  #isSynced = false
  #isJoined = false
  /** Nodes that were reported, by Service. */
  readonly #reported = new Map<string, string>()

  constructor(deps: SharedAddressesDeps) {
    const { clock } = deps
    this.#deps = deps
    this.#publishCanServe = sendChanges(deps.publishCanServe)
    this.#startedAt = clock.now()
    this.#participants.set(deps.self, { canServe: deps.canServe })
    this.#updates = new Throttle(clock, REST_FACTOR, () => this.#update())
    this.#timer = new DeadlineTimer(clock, () => this.#updates.trigger())
  }

  /** Takes the keys of Services whose objects, endpoints, nodes or pools have changed. */
  setChanged(services: Iterable<string>): void {
    for (const service of services) this.#changed.add(service)
    this.#timer.setDelay(0)
  }

  /** All objects are known. */
  setSynced(): void {
    this.#isSynced = true
    this.#timer.setDelay(0)
  }

  /** All members are known. */
  setJoined(): void {
    this.#isJoined = true
    this.#timer.setDelay(0)
  }

  /** Takes whether this node can take part. */
  setCanServe(canServe: boolean): void {
    const { self } = this.#deps
    this.#publishCanServe(canServe)
    if (canServe === this.#participants.get(self)?.canServe) return
    this.#participants.set(self, { canServe })
    this.#timer.setDelay(0)
  }

  /** Takes all gossip members. */
  setMembers(members: readonly MemberSummary[]): void {
    const now = this.#deps.clock.now()
    for (const { name, canServe } of members) {
      if (name === this.#deps.self) continue
      const before = this.#participants.get(name)
      // A restarted speaker needs a moment until it knows. Its node goes on serving.
      const value = canServe ?? before?.canServe
      if (value !== undefined) this.#participants.set(name, { canServe: value })
    }
    const names = new Set(members.map(({ name }) => name))
    names.add(this.#deps.self)
    for (const [name, { canServe, leftAt = now }] of this.#participants) {
      if (!names.has(name)) this.#participants.set(name, { canServe, leftAt })
    }
    this.#timer.setDelay(0)
  }

  #update(): void {
    if (!this.#isSynced || !this.#isJoined) return
    const { clock, find, onChange } = this.#deps
    const now = clock.now()
    for (const [name, { leftAt = now }] of this.#participants) {
      // Its rules have expired.
      if (now - leftAt > LIFETIME_S * 1000) this.#participants.delete(name)
    }
    for (const service of this.#changed) {
      const input = find(service)
      const candidates = input ? findSharedCandidates(input) : []
      if (candidates.length > 0) this.#services.set(service, candidates)
      else this.#services.delete(service)
    }
    this.#changed.clear()
    const addresses = new Map<string, SharedAddress>()
    const counted = new Set<string>()
    for (const { ip, pods, byClient } of [...this.#services.values()].flat()) {
      const weights = new Map<string, number>()
      for (const [node, count] of pods) {
        if (!this.#participants.get(node)?.canServe) continue
        counted.add(`${ip} ${node}`)
        weights.set(node, this.#counts.update(`${ip} ${node}`, count, now))
      }
      // Services that share an address have the same pods.
      addresses.set(ip, { ip, weights, byClient })
    }
    // Otherwise, the change of a node or address that is gone would be due again and again.
    for (const key of this.#counts.keys()) if (!counted.has(key)) this.#counts.update(key, 0, now)
    // The same ones on all nodes.
    const sorted = [...addresses.values()].sort((a, b) => (a.ip < b.ip ? -1 : 1))
    onChange(sorted.slice(0, MAX_ALL_NODES_ADDRESSES))
    this.#report(now)
    if (this.#services.size > 0) {
      this.#timer.set(Math.min(this.#counts.nextDeadline ?? Infinity, now + REPORT_DELAY_MS))
    }
  }

  #takesPart(ip: string, node: string): boolean {
    return this.#participants.get(node)?.canServe === true && this.#deps.isNeighbor(ip, node)
  }

  #report(now: number): void {
    for (const service of this.#reported.keys()) {
      if (!this.#services.has(service)) this.#reported.delete(service)
    }
    if (now - this.#startedAt < REPORT_DELAY_MS) return
    for (const [service, candidates] of this.#services) {
      const nodes = candidates.flatMap(({ ip, pods }) =>
        [...pods].flatMap(([node, count]) => (count > 0 && !this.#takesPart(ip, node) ? node : [])),
      )
      const names = [...new Set(nodes)].sort()
      if (names.join() === (this.#reported.get(service) ?? '')) continue
      this.#reported.set(service, names.join())
      if (names.length > 0) this.#deps.onInactive(service, names)
    }
  }
}
