/**
 * Reports what this node announces by BGP: events on the Services, their ServiceBGPStatus, and the state of the
 * sessions.
 */
import { onceWithin } from '../../adapters/process/once-per-turn.ts'
import { carries } from '../../core/bgp/carried-routes.ts'
import { toSessionState } from '../../core/bgp/peer-status.ts'
import { applyRouteChanges } from '../../core/bgp/route-table.ts'
import type { BgpSessionState } from '../../core/config/crd/configuration-state.ts'
import { AnnouncedAddresses } from '../../core/net/announced-addresses.ts'
import type { AnnouncedAddress } from '../../core/net/announced-addresses.ts'
import { Counts } from '../../core/counts.ts'
import { ADDRESS_BITS } from '../../core/net/ip.ts'
import type { Clock } from '../../ports/clock.ts'
import type { RecordEvent } from '../kubernetes/service-reporter.ts'
import type { AnnouncementChanges, BgpAnnouncement } from './peer-routes.ts'
import type { IpPrefix } from '../../core/wire/bgp/prefix.ts'
import type { PeerRouteChanges, Route, SessionStatus } from '../messages/bgp-messages.ts'

/** Most sessions that end are established again soon, and several change together. */
const SESSIONS_DELAY_MS = 1000

export interface BgpReporterOutputs {
  readonly recordEvent: RecordEvent
  /** Called for the first announcement or session, so that a node without BGP watches no status objects. */
  readonly startStatusWriter: () => (changes: AnnouncementChanges) => void
  readonly publishSessions: (sessions: readonly BgpSessionState[]) => void
}

export class BgpReporter {
  readonly #self: string
  readonly #publishSessions: () => void
  readonly #outputs: BgpReporterOutputs
  #writeStatuses: ((changes: AnnouncementChanges) => void) | undefined
  readonly #announced = new Map<string, BgpAnnouncement>()
  /** Number of those Services, by address. */
  readonly #services = new Counts()
  readonly #addresses = new AnnouncedAddresses()
  /** Services of `#announced` without an event: no session carries their routes yet. */
  readonly #waiting = new Set<string>()
  /** By peer and prefix. */
  #aggregates = new Map<string, Map<string, Route>>()
  #sessions: readonly SessionStatus[] | undefined

  constructor(self: string, clock: Clock, outputs: BgpReporterOutputs) {
    this.#self = self
    this.#publishSessions = onceWithin(clock, SESSIONS_DELAY_MS, () => {
      outputs.publishSessions((this.#sessions ?? []).map(toSessionState))
    })
    this.#outputs = outputs
  }

  get addresses(): readonly AnnouncedAddress[] {
    return this.#addresses.all
  }

  get sortedAddresses(): readonly AnnouncedAddress[] {
    return this.#addresses.sorted
  }

  /** Routes to more than one address, once for each peer that gets them. */
  get aggregates(): readonly IpPrefix[] {
    return [...this.#aggregates.values()].flatMap((it) => [...it.values()])
  }

  changeRoutes(changes: PeerRouteChanges): void {
    const ofAggregates = [...changes].map(([peer, routes]) => {
      const kept = routes
        .entries()
        .filter(([, it]) => !it || it.length < ADDRESS_BITS[it.prefix.family])
      return [peer, new Map(kept)] as const
    })
    this.#aggregates = applyRouteChanges(this.#aggregates, new Map(ofAggregates))
  }

  announces(ip: string): boolean {
    return this.#services.get(ip) > 0
  }

  /** Returns the addresses that this node no longer announces. */
  changeAnnounced(changes: AnnouncementChanges): string[] {
    const former = new Set<string>()
    for (const [service, announcement] of changes) {
      const before = this.#announced.get(service)
      for (const ip of announcement?.ips ?? []) this.#services.add(ip, 1)
      for (const ip of before?.ips ?? []) {
        this.#services.add(ip, -1)
        if (!this.announces(ip)) former.add(ip)
      }
      this.#addresses.set(service, announcement?.ips ?? [])
      if (announcement) {
        if (!before) this.#waiting.add(service)
        this.#announced.set(service, announcement)
      } else for (const it of [this.#announced, this.#waiting]) it.delete(service)
    }
    this.#recordAssigned(changes.keys().filter((it) => this.#waiting.has(it)))
    if (this.#announced.size > 0) this.#writeStatuses ??= this.#outputs.startStatusWriter()
    this.#writeStatuses?.(changes)
    return [...former].filter((ip) => !this.announces(ip))
  }

  /** Takes all sessions of this node. */
  setSessions(sessions: readonly SessionStatus[]): void {
    // After a restart, the sessions of the previous process no longer exist.
    if (!this.#sessions) this.#outputs.publishSessions(sessions.map(toSessionState))
    this.#sessions = sessions
    this.#recordAssigned(this.#waiting)
    this.deleteFormerStatuses()
    this.#publishSessions()
  }

  #recordAssigned(waiting: Iterable<string>): void {
    const sessions = (this.#sessions ?? []).map(toSessionState)
    for (const service of waiting) {
      const { peers = [], ips = [] } = this.#announced.get(service) ?? {}
      const isCarried = (ip: string) =>
        sessions.some((it) => peers.includes(it.peer) && carries(it, ip.includes(':') ? 6 : 4))
      if (!ips.some(isCarried)) continue
      this.#waiting.delete(service)
      // The message starts with MetalLB's text.
      const message = `announcing from node "${this.#self}" with protocol "bgp": to ${peers.join(', ')}`
      this.#outputs.recordEvent(service, 'Normal', 'nodeAssigned', message)
    }
  }

  /** Deletes the status objects of the previous process for Services that this one does not announce. */
  deleteFormerStatuses(): void {
    this.#writeStatuses ??= this.#outputs.startStatusWriter()
  }
}
