/**
 * Warnings of this speaker that stand now. An event outlives its cause by an hour, so reports read them here: in the view, or
 * in the ConfigurationState.
 */
import { sendChanges } from '../../adapters/process/send-changes.ts'
import { runInSlices } from '../../adapters/process/slices.ts'
import type { Steps } from '../../core/steps.ts'
import { MAX_WARNED_SERVICES } from '../../core/config/crd/configuration-state.ts'
import type { ServiceWarning } from '../../core/config/crd/configuration-state.ts'
import type { WarningReason } from '../../core/diagnosis/path-warnings.ts'
import type { Clock } from '../../ports/clock.ts'
import type { RecordEvent } from '../kubernetes/service-reporter.ts'

const INTERVAL_MS = 5000
/** A warning that returns within this time gets no second event. */
const REPEAT_MS = 600_000
/** Of one round: one cause can concern thousands of Services. */
const MAX_EVENTS = 20
/** In the ConfigurationState. */
const MAX_PUBLISHED = { warnings: 20, services: MAX_WARNED_SERVICES } as const

type Messages = ReadonlyMap<string, string>

/** Returns the current messages by Service: in steps, if it visits many Services. */
export type FindWarnings = () => Messages | Steps<Messages>

export interface ServiceWarningsDeps {
  readonly clock: Clock
  readonly record: RecordEvent
  readonly publish: (warnings: readonly ServiceWarning[]) => void
  /** A node that is cut off from all other speakers owns all addresses, and reaches nothing. */
  readonly isIsolated: () => boolean
  /** Returns when the Service was created: another one with its name does not have its events. */
  readonly createdAt: (service: string) => string | undefined
}

interface Source {
  readonly reason: WarningReason
  readonly find: FindWarnings
  /** False: the source records them itself. */
  readonly needsEvents: boolean
  /** Of the last round. */
  found: Messages
  /** When an event was recorded, or last still true, by Service and its creation time. */
  readonly recordedAt: Map<string, number>
}

export class ServiceWarnings {
  readonly #deps: ServiceWarningsDeps
  readonly #sources: Source[] = []
  readonly #publish: ServiceWarningsDeps['publish']
  #current: readonly ServiceWarning[] = []

  constructor(deps: ServiceWarningsDeps) {
    this.#deps = deps
    this.#publish = sendChanges(deps.publish, [])
    this.#schedule()
  }

  /** Services with the same message have one entry. */
  get current(): readonly ServiceWarning[] {
    return this.#current
  }

  add(reason: WarningReason, find: FindWarnings, { needsEvents = true } = {}): void {
    this.#sources.push({ reason, find, needsEvents, found: new Map(), recordedAt: new Map() })
  }

  #schedule(): void {
    const { clock } = this.#deps
    clock.after(INTERVAL_MS, () => void runInSlices(clock, this.#update()))
  }

  *#update(): Steps {
    const warnings: ServiceWarning[] = []
    for (const source of this.#sources) {
      const before = source.found
      const found = this.#deps.isIsolated() ? new Map<string, string>() : source.find()
      source.found = 'next' in found ? yield* found : found
      yield
      // What lasts for only one round is no cause for a warning.
      const standing = [...source.found].filter(([service]) => before.has(service))
      if (source.needsEvents) yield* this.#record(source, standing)
      for (const [message, its] of Map.groupBy(standing, ([, message]) => message)) {
        warnings.push({ reason: source.reason, message, services: its.map(([key]) => key) })
      }
    }
    this.#current = warnings
    this.#schedule()
    this.#publish(
      this.#current
        .slice(0, MAX_PUBLISHED.warnings)
        .map((it) => ({ ...it, services: it.services.slice(0, MAX_PUBLISHED.services) })),
    )
  }

  *#record(source: Source, standing: readonly (readonly [string, string])[]): Steps {
    const { clock, record, createdAt } = this.#deps
    const { reason, recordedAt } = source
    const now = clock.now()
    for (const [id, at] of recordedAt) if (now - at > REPEAT_MS) recordedAt.delete(id)
    let count = 0
    for (const [service, message] of standing) {
      const id = `${service} ${createdAt(service)}`
      if (!recordedAt.has(id)) {
        if (++count > MAX_EVENTS) continue
        // A correct setup can have such an address, until its first client comes.
        const type = reason === 'AddressOutsideSubnets' ? 'Normal' : 'Warning'
        record(service, type, reason, message, {}, () => source.found.has(service))
        yield
      }
      recordedAt.set(id, now)
    }
  }
}
