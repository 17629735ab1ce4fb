/**
 * Invariants of simulated clusters, checked after every event. A violation throws with its time and
 * host.
 */
import type { Effect } from '../../../src/core/memberlist/effects.ts'
import type { Member, Members } from '../../../src/core/memberlist/members.ts'
import type { GossipNode } from '../../../src/core/gossip/node.ts'
import { SOCKET_BUFFER } from './host.ts'
import type { Host } from './host.ts'

/** MTU of Ethernet. */
const MAX_DATAGRAM_BYTES = 1500
/** A fault can explain deaths for this long after it began or ended. */
const FAULT_EFFECT_MS = 600_000
const MAX_TIMERS = 16
/** Suspicion, probes, and relayed pings. */
const MAX_TIMERS_PER_MEMBER = 8
/** A node that has just started knows no member yet, but others already send it pings to relay. */
const MAX_TIMERS_PER_UNKNOWN_HOST = 2
/** After a pause the process reads its whole socket buffer: two timers per relayed ping. */
const RESUME_MS = 2000

interface TrackedNode {
  /** Incarnations at the last check, in the order of the member list. */
  readonly incarnations: { readonly member: Member; incarnation: number }[]
  /** Messages about members were applied since the last check. */
  hasChanged: boolean
}

export class Invariants {
  readonly #tracked = new WeakMap<GossipNode, TrackedNode>()
  /** Time at which a fault last began or ended, by host. */
  readonly #faultAt = new Map<string, number>()
  #areLinksHealthy = true
  #unhealthyUntil = -Infinity

  trackNode(create: () => GossipNode): GossipNode {
    const node = create()
    const tracked: TrackedNode = { incarnations: [], hasChanged: true }
    onMessageApplied(node.members, () => (tracked.hasChanged = true))
    this.#tracked.set(node, tracked)
    return node
  }

  recordFault(name: string, now: number): void {
    this.#faultAt.set(name, now)
  }

  recordLinkQuality(isHealthy: boolean, now: number): void {
    if (!this.#areLinksHealthy && isHealthy) this.#unhealthyUntil = now
    this.#areLinksHealthy = isHealthy
  }

  /** `hostCount`: hosts of the simulated network. */
  check(host: Host, effects: readonly Effect[], now: number, hostCount: number): void {
    const fail = (what: string): never => {
      throw new Error(`${now} ${host.name}: ${what}`)
    }
    const tracked = this.#tracked.get(host.node)
    if (!tracked) return fail('is not tracked')
    for (const effect of effects) {
      if (effect.kind === 'send' && effect.bytes.length > MAX_DATAGRAM_BYTES) {
        fail(`sent a datagram of ${effect.bytes.length} bytes`)
      }
      if (effect.kind === 'log' && effect.event === 'member-state-changed') {
        const { name, to, by } = effect.fields as { name: string; to: string; by?: string }
        const hadFault = [name, by ?? host.name, host.name].some((it) => this.#hadFault(it, now))
        if (to === 'dead' && !hadFault && !this.#hadBadLinks(now))
          fail(`${name} died without a fault`)
      }
    }
    const { members, timers, broadcasts } = host.node.load
    const afterResume = now - host.resumedAt < RESUME_MS ? 2 * SOCKET_BUFFER : 0
    const unknownHosts = Math.max(0, hostCount - members)
    const maxTimers =
      MAX_TIMERS + MAX_TIMERS_PER_MEMBER * members + MAX_TIMERS_PER_UNKNOWN_HOST * unknownHosts
    if (timers > maxTimers + afterResume) {
      fail(`has ${timers} timers for ${members} members`)
    }
    if (broadcasts > members) fail(`has ${broadcasts} broadcasts about ${members} members`)
    if (!tracked.hasChanged) return
    tracked.hasChanged = false
    checkIncarnations(host.node.members, tracked, fail)
  }

  #hadFault(name: string, now: number): boolean {
    return now - (this.#faultAt.get(name) ?? -Infinity) <= FAULT_EFFECT_MS
  }

  #hadBadLinks(now: number): boolean {
    return !this.#areLinksHealthy || now - this.#unhealthyUntil <= FAULT_EFFECT_MS
  }
}

/**
 * Fails if an incarnation has decreased. Runs for every member and message, so it allocates
 * nothing.
 */
function checkIncarnations(
  members: Members,
  { incarnations }: TrackedNode,
  fail: (what: string) => never,
): void {
  let at = 0
  for (const member of members) {
    // By identity: a member that was removed and joins again is a new one.
    let known = incarnations[at]
    while (known && known.member !== member) {
      incarnations.splice(at, 1)
      known = incarnations[at]
    }
    const { incarnation } = member
    if (!known) incarnations.push({ member, incarnation })
    else if (known.incarnation > incarnation) {
      fail(`changed ${member.name} from incarnation ${known.incarnation} to ${incarnation}`)
    } else known.incarnation = incarnation
    at++
  }
  incarnations.length = at
}

/** Only these methods change incarnations. */
function onMessageApplied(members: Members, applied: () => void): void {
  for (const name of ['applyAlive', 'applySuspect', 'applyDead'] as const) {
    const apply = members[name].bind(members) as (...message: unknown[]) => unknown
    const wrapped = (...message: unknown[]) => {
      applied()
      return apply(...message)
    }
    Object.assign(members, { [name]: wrapped })
  }
}
