/**
 * Reports what this node announces by BGP: events on the Services, their ServiceBGPStatus, and the state of the
 * sessions.
 */
import { onceWithin } from '../../adapters/process/once-per-turn.ts'
import { carries } from '../../core/bgp/carried-routes.ts'
import { toSessionState } from '../../core/bgp/peer-status.ts'
import type { BgpSessionState } from '../../core/config/crd/configuration-state.ts'
import { memoize } from '../../core/memoize.ts'
import type { Clock } from '../../ports/clock.ts'
import type { RecordEvent } from '../kubernetes/service-reporter.ts'
import type { BgpAnnouncement } from './peer-routes.ts'
import type { IpPrefix } from '../../core/wire/bgp/prefix.ts'
import type { PeerRoutes, SessionStatus } from '../messages/bgp-messages.ts'

/** Most sessions that end are established again soon, and several change together. */
const SESSIONS_DELAY_MS = 1000

type Announced = ReadonlyMap<string, BgpAnnouncement>

const listAddresses = memoize((announced: Announced) =>
  [...announced].flatMap(([service, { ips }]) => ips.map((ip) => ({ service, ip }))),
)

export interface BgpReporterOutputs {
  readonly recordEvent: RecordEvent
  /** Called for the first announcement or session, so that a node without BGP watches no status objects. */
  readonly startStatusWriter: () => (announced: Announced) => void
  readonly publishSessions: (sessions: readonly BgpSessionState[]) => void
}

export class BgpReporter {
  readonly #self: string
  readonly #publishSessions: () => void
  readonly #outputs: BgpReporterOutputs
  #writeStatuses: ((announced: Announced) => void) | undefined
  #announced: Announced = new Map()
  /** Services of `#announced` without an event: no session carries their routes yet. */
  readonly #waiting = new Set<string>()
  #routes: PeerRoutes = new Map()
  #sessions: readonly SessionStatus[] | undefined

  constructor(self: string, clock: Clock, outputs: BgpReporterOutputs) {
    this.#self = self
    this.#publishSessions = onceWithin(clock, SESSIONS_DELAY_MS, () => {
      outputs.publishSessions((this.#sessions ?? []).map(toSessionState))
    })
    this.#outputs = outputs
  }

  /** Addresses that this node announces. */
  get addresses(): readonly { readonly service: string; readonly ip: string }[] {
    return listAddresses(this.#announced)
  }

  /** Routes that this node announces to any peer. */
  get routes(): readonly IpPrefix[] {
    return [...this.#routes.values()].flat()
  }

  /** Takes all routes to all peers. */
  setRoutes(routes: PeerRoutes): void {
    this.#routes = routes
  }

  /** Takes all Services that this node announces, by key. */
  setAnnounced(announced: Announced): void {
    for (const service of announced.keys()) {
      if (!this.#announced.has(service)) this.#waiting.add(service)
    }
    this.#announced = announced
    this.#recordAssigned()
    if (announced.size > 0) this.#writeStatuses ??= this.#outputs.startStatusWriter()
    this.#writeStatuses?.(announced)
  }

  /** Takes all sessions of this node. */
  setSessions(sessions: readonly SessionStatus[]): void {
    // After a restart, the sessions of the previous process no longer exist.
    if (!this.#sessions) this.#outputs.publishSessions(sessions.map(toSessionState))
    this.#sessions = sessions
    this.#recordAssigned()
    this.deleteFormerStatuses()
    this.#publishSessions()
  }

  #recordAssigned(): void {
    const sessions = (this.#sessions ?? []).map(toSessionState)
    for (const service of this.#waiting) {
      const { peers, ips = [] } = this.#announced.get(service) ?? {}
      const isCarried = (ip: string) =>
        sessions.some((it) => peers?.includes(it.peer) && carries(it, ip.includes(':') ? 6 : 4))
      if (peers && !ips.some(isCarried)) continue
      this.#waiting.delete(service)
      if (!peers) continue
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
