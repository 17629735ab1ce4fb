/**
 * What this node reports about the owners, for status, events and metrics: who owns an address, why, and how it was taken over.
 * vip-owners.ts tells which addresses have changed. The reports are made later, so that they delay no announcement.
 */
import type { Member } from '../../memberlist/members.ts'
import { memoize } from '../../memoize.ts'
import type { Steps } from '../../steps.ts'
import { isBesideMetallb, isUnable, withoutMember } from '../members/available-nodes.ts'
import type { EligibleMembers } from '../members/available-nodes.ts'
import { nextOwners } from '../choice/common-rule.ts'
import type { ElectedOwner } from '../choice/common-rule.ts'
import type { HomeTracker } from '../choice/home-tracker.ts'
import { describeMember } from './member-info.ts'
import type { OwnerTable, OwnersByIp } from '../choice/owner-table.ts'
import type { AddressOwners, CurrentOwner, OwnerView } from './owner-view.ts'
import { explainHandover, explainNewHome, explainOwner } from './ownership-text.ts'
import { TakeoverTracker } from './takeover.ts'
import type { HandoverView, PreviousOwner, Takeover } from './takeover.ts'

export interface ElectionReportsOptions {
  readonly self: string
  readonly member: (name: string) => Member | undefined
  /** Time of the last message from a member. */
  readonly lastSeenAt?: (member: Member) => number | undefined
  /** Returns true if this node is cut off, and not the members that it has lost. */
  readonly isCutOff?: () => boolean
}

/** The parts of VipOwners that are read here. */
interface Sources {
  readonly election: OwnerTable
  readonly homes: HomeTracker
  readonly handover: HandoverView
  /** Addresses that are not in service (in-service.ts). */
  readonly unannounced: ReadonlySet<string>
}

export class ElectionReports {
  readonly #options: ElectionReportsOptions
  readonly #election: OwnerTable
  readonly #homes: HomeTracker
  readonly #handover: HandoverView
  readonly #unannounced: ReadonlySet<string>
  readonly #takeovers: TakeoverTracker
  /** Addresses that may have changed since the last `takeCompletedTakeovers`. */
  #untracked = new Set<string>()
  /** Addresses that may have changed since the last `takeOwnerChanges`, or that this node has announced since. */
  readonly #unreported = new Set<string>()

  constructor(options: ElectionReportsOptions, sources: Sources) {
    this.#options = options
    this.#election = sources.election
    this.#homes = sources.homes
    this.#handover = sources.handover
    this.#unannounced = sources.unannounced
    this.#takeovers = new TakeoverTracker(options.self, (name, ip) => this.#previousOwner(name, ip))
  }

  /** Takes the owners without this node: the first takeovers name them as the previous owners. */
  onStart(owners: OwnersByIp, now: number): void {
    this.#takeovers.update(owners, this.#handover, now, 0)
  }

  /** The owner or the handover state of the address may have changed. */
  onChanged(ip: string): void {
    this.#untracked.add(ip)
    this.#unreported.add(ip)
  }

  onHomesChanged(ips: readonly string[]): void {
    for (const ip of ips) this.#unreported.add(ip)
  }

  /** The reasons name the members, so they can change although the owners stay. */
  onMembersChanged(): void {
    for (const [ip, owner] of this.#election.owners) {
      if (owner === undefined || owner === this.#options.self) this.#unreported.add(ip)
    }
  }

  /** This node has announced the addresses. */
  onAnnounced(ips: readonly string[], now: number): void {
    this.#takeovers.onAnnounced(ips, now)
    for (const ip of ips) this.#unreported.add(ip)
  }

  /** Forgets the takeover and the previous owner of the address. */
  remove(ip: string): void {
    this.#takeovers.remove(ip)
  }

  /** Returns the takeovers completed since the last call. `unixMs`: the same moment as `now`. */
  takeCompletedTakeovers(now: number, unixMs: number): readonly Takeover[] {
    const { owners } = this.#election
    const changed = new Map<string, string | undefined>()
    for (const ip of this.#untracked) if (owners.has(ip)) changed.set(ip, owners.get(ip))
    this.#untracked = new Set()
    this.#takeovers.update(changed, this.#handover, now, unixMs)
    return this.#takeovers.takeCompleted()
  }

  /**
   * Returns the owners of up to `limit` addresses that may have changed since the last calls. `why` is '' if another node
   * announces the address: that node reports it, and it changes with each new node.
   */
  takeOwnerChanges(limit = Infinity): AddressOwners[] {
    const changed = this.#unreported.values().take(limit).toArray()
    for (const ip of changed) this.#unreported.delete(ip)
    const needsReason = ({ owner, unserved }: ElectedOwner) =>
      owner === undefined || unserved === true || owner === this.#options.self
    return changed.map((ip) => ({ ip, owners: this.#describeOwners(ip, needsReason) }))
  }

  /** Number of addresses of which `takeOwnerChanges` would return the owners. */
  get ownerChangeCount(): number {
    return this.#unreported.size
  }

  /** Returns the owners of all addresses, those of the oldest Service first. Each is as of its own step. */
  *currentOwners(now: number): Steps<CurrentOwner[]> {
    const { self } = this.#options
    const withoutSelf = memoize((members: EligibleMembers) => withoutMember(members, self))
    const all: CurrentOwner[] = []
    for (const ip of this.#election.listAddresses()) {
      yield
      const { members } = this.#election
      const [address, owners] = [this.#election.address(ip), this.#describeOwners(ip)]
      const isOwn = address && owners.some(({ owner }) => owner === self)
      const next = isOwn ? nextOwners(address, members && withoutSelf(members), self) : []
      // The takeover can be later than `now`.
      const sinceMs = this.#takeovers.ownedMs(ip, now)
      const ownedMs = sinceMs && Math.max(0, sinceMs)
      for (const [i, it] of owners.entries())
        all.push({ ...it, ownedMs, next: it.owner === self ? next[i] : undefined })
    }
    return all
  }

  #describeOwners(
    ip: string,
    needsReason: (elected: ElectedOwner) => boolean = () => true,
  ): OwnerView[] {
    const address = this.#election.address(ip)
    if (!address) return []
    const { self, member } = this.#options
    const describeAbsent = (node: string) => describeMember(member(node))
    const { members } = this.#election
    // The Services on an address have the same reason, except that beside MetalLB each has its own election.
    const reasons = new Map<unknown, string>()
    const explain = (elected: ElectedOwner) => {
      const key = isBesideMetallb(members) ? elected.service : elected.unserved
      const reason =
        reasons.get(key) ??
        explainOwner(address, elected, members, describeAbsent) +
          explainNewHome(this.#homes.givenUpBy(ip))
      reasons.set(key, reason)
      return reason
    }
    return this.#election.elected(ip).map((elected) => {
      const why = needsReason(elected) ? explain(elected) : ''
      // A new VIP counts as taken when it is announced: the probe may find a conflict.
      const isOwn = elected.owner === self && !this.#unannounced.has(ip)
      const takeover = isOwn ? this.#takeovers.get(ip) : undefined
      const home = elected.owner === self && { homeNode: this.#homes.homeOf(ip, self) }
      return { ...elected, state: this.#handover.state(ip), why, takeover, ...home }
    })
  }

  #previousOwner(name: string, ip: string): PreviousOwner | undefined {
    const member = this.#options.member(name)
    if (!member) return undefined
    const { members } = this.#election
    const address = this.#election.address(ip)
    return {
      ...member,
      lastSeenAt: this.#options.lastSeenAt?.(member),
      isInterfaceDown: members?.stable && address ? isUnable(name, address, members) : false,
      explain: () =>
        address && explainHandover({ from: name, owner: this.#options.self }, address, members),
      wasCutOff: member.state === 'dead' && this.#options.isCutOff?.(),
    }
  }
}
