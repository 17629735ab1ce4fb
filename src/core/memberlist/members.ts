/**
 * Member list of this node, and memberlist's rules for applying alive, suspect and dead messages to
 * it (hashicorp/memberlist state.go). Sending and timeouts are in membership-state.ts.
 */
import { LruMap } from '../lru-map.ts'
import type { Random } from '../random.ts'
import { sameBytes } from '../wire/bytes.ts'
import type { Alive, Dead, Suspect } from '../wire/memberlist/messages.ts'
import { isValidVsn } from '../wire/memberlist/version.ts'
import type { SocketAddress } from './effects.ts'

export type MemberState = 'alive' | 'suspect' | 'dead' | 'left'

export interface Member {
  readonly name: string
  addr: Uint8Array
  port: number
  meta: Uint8Array
  vsn: Uint8Array
  incarnation: number
  state: MemberState
  /** Time of the last change of `state`. */
  changedAt: number
  /** Start of the suspicion that has ended in its last death, if any. */
  suspectedAt?: number | undefined
  /** Cause of the death of a dead member, if known. Only for logs and views. */
  deathCause?: string
}

/** Result of applying a message. */
export type MessageOutcome =
  | { readonly kind: 'ignore' }
  /** The message is wrong about this node: refute it with an incarnation above this one. */
  | { readonly kind: 'refute'; readonly incarnation: number }
  /**
   * Not newer than the death of a member that was removed since: possibly a replay. The member must refute its
   * death, which had this incarnation.
   */
  | { readonly kind: 'outdated'; readonly incarnation: number }
  /** A second address uses the member's name. */
  | { readonly kind: 'conflict'; readonly member: Member }
  /** Applied; must be broadcast. */
  | {
      readonly kind: 'alive'
      readonly member: Member
      readonly previous: MemberState
      readonly metadataChanged: boolean
    }
  | { readonly kind: 'suspect'; readonly member: Member }
  /** The member is suspect already; the sender may be a new confirmation. */
  | { readonly kind: 'confirm'; readonly member: Member }
  | { readonly kind: 'dead'; readonly member: Member; readonly previous: MemberState }

const IGNORE: MessageOutcome = { kind: 'ignore' }
/** Bounds the memory that forged names can take. */
const MAX_MEMBERS = 10_000

export class Members {
  readonly self: string
  readonly #members = new Map<string, Member>()
  /** Last incarnations of removed members. */
  readonly #removed = new LruMap<string, number>(MAX_MEMBERS)

  constructor(self: string) {
    this.self = self
  }

  get size(): number {
    return this.#members.size
  }

  get(name: string): Member | undefined {
    return this.#members.get(name)
  }

  [Symbol.iterator](): IterableIterator<Member> {
    return this.#members.values()
  }

  all(): Member[] {
    return [...this.#members.values()]
  }

  /** Returns the alive and suspect members: a suspect may still refute. */
  usable(): Member[] {
    return this.all().filter(({ state }) => isUsable(state))
  }

  /** Removes members that have been dead or left for longer than `ms`. */
  reap(now: number, ms: number): void {
    for (const { name, state, changedAt, incarnation } of this.all()) {
      if (isUsable(state) || now - changedAt <= ms) continue
      this.#members.delete(name)
      this.#removed.set(name, incarnation)
    }
  }

  /** Returns up to `count` random members that pass the filter. */
  chooseRandom(count: number, random: Random, passes: (member: Member) => boolean): Member[] {
    const candidates = this.all().filter(passes)
    for (let i = 0; i < count && i < candidates.length; i++) {
      const j = i + Math.floor(random() * (candidates.length - i))
      const [a, b] = [candidates[i], candidates[j]]
      if (a && b) [candidates[i], candidates[j]] = [b, a]
    }
    return candidates.slice(0, count)
  }

  /** `bootstrap`: the message is this node's own. */
  applyAlive(message: Alive, now: number, leaving: boolean, bootstrap = false): MessageOutcome {
    const isSelf = message.node === this.self
    if ((isSelf && leaving && !bootstrap) || !isValidVsn(message.vsn)) return IGNORE
    let member = this.#members.get(message.node)
    if (!member && this.#members.size >= MAX_MEMBERS) return IGNORE
    const diedWith = member ? undefined : this.#removed.get(message.node)
    if (diedWith !== undefined && message.incarnation <= diedWith) {
      return { kind: 'outdated', incarnation: diedWith }
    }
    const isKnown = member !== undefined
    member ??= newMember(message, now)
    const moved = !sameBytes(member.addr, message.addr) || member.port !== message.port
    // memberlist waits until a dead member has been removed, which takes more than 30 s.
    const hasReturned =
      member.state === 'left' ||
      (member.state === 'dead' && message.incarnation > member.incarnation)
    if (isKnown && moved && !hasReturned) return { kind: 'conflict', member }
    if (!isSelf && isKnown && !moved && message.incarnation <= member.incarnation) return IGNORE
    if (isSelf && !bootstrap) {
      if (message.incarnation < member.incarnation) return IGNORE
      const isSame =
        message.incarnation === member.incarnation &&
        sameBytes(message.meta, member.meta) &&
        sameBytes(message.vsn, member.vsn)
      return isSame ? IGNORE : { kind: 'refute', incarnation: message.incarnation }
    }
    this.#members.set(message.node, member)
    const previous = member.state
    const metadataChanged = !sameBytes(member.meta, message.meta)
    Object.assign(member, {
      addr: message.addr,
      port: message.port,
      meta: message.meta,
      // A message without versions keeps the known ones.
      vsn: message.vsn.length >= 6 ? message.vsn : member.vsn,
      incarnation: message.incarnation,
    })
    setState(member, 'alive', now)
    return { kind: 'alive', member, previous, metadataChanged }
  }

  applySuspect(message: Suspect, now: number): MessageOutcome {
    const member = this.#members.get(message.node)
    if (!member || message.incarnation < member.incarnation) return IGNORE
    if (member.state === 'suspect') return { kind: 'confirm', member }
    if (member.state !== 'alive') return IGNORE
    if (message.node === this.self) return { kind: 'refute', incarnation: message.incarnation }
    member.incarnation = message.incarnation
    setState(member, 'suspect', now)
    return { kind: 'suspect', member }
  }

  applyDead(message: Dead, now: number, leaving: boolean): MessageOutcome {
    const member = this.#members.get(message.node)
    if (!member || message.incarnation < member.incarnation) return IGNORE
    if (!isUsable(member.state)) return IGNORE
    if (message.node === this.self && !leaving) {
      return { kind: 'refute', incarnation: message.incarnation }
    }
    const previous = member.state
    member.incarnation = message.incarnation
    member.suspectedAt = previous === 'suspect' ? member.changedAt : undefined
    // A member that reports its own death leaves.
    setState(member, message.from === message.node ? 'left' : 'dead', now)
    return { kind: 'dead', member, previous }
  }
}

export const isUsable = (state: MemberState): boolean => state === 'alive' || state === 'suspect'

export const addressOf = ({ addr: ip, port }: Pick<Member, 'addr' | 'port'>): SocketAddress => ({
  ip,
  port,
})

export const isSameAddress = (a: SocketAddress, b: SocketAddress): boolean =>
  a.port === b.port && sameBytes(a.ip, b.ip)

/** Returns the message by which `from` reports that the member does not answer. */
export const suspectMessage = ({ name: node, incarnation }: Member, from: string): Suspect => ({
  kind: 'suspect',
  node,
  incarnation,
  from,
})

function newMember(message: Alive, now: number): Member {
  const { node: name, addr, port, meta, vsn } = message
  return { name, addr, port, meta, vsn, incarnation: 0, state: 'dead', changedAt: now }
}

function setState(member: Member, state: MemberState, now: number): void {
  if (member.state === state) return
  member.state = state
  member.changedAt = now
}
