/**
 * Running suspicions (hashicorp/memberlist suspicion.go): a suspect is declared dead at the timeout
 * unless it refutes. Each confirmation by another member shortens the timeout.
 *
 * A refutation is gossip and can miss a member, which would then declare a live member dead. So
 * this node also probes its suspects, and one that answers is not declared dead.
 *
 * Members that hold the suspect for dead already confirm nothing. But the nack of a relay proves as much: this node is
 * connected, and another one does not reach the suspect either.
 */
import { PAUSE_THRESHOLD_MS } from '../process-pause.ts'
import { Deadline } from '../timers.ts'
import type { Timers } from '../timers.ts'
import { requiredConfirmations, suspicionMinMs, suspicionMs } from './formulas.ts'
import type { MemberlistProfile } from './memberlist-profiles.ts'

const PROBE_INTERVAL_MS = 500
/** An ack this recent extends the suspicion. Shorter than the minimum timeout of 4 s. */
const RECENT_ACK_MS = 3000

interface Suspicion {
  startedAt: number
  lastAckAt: number
  readonly required: number
  readonly minMs: number
  /** Timeout without confirmations. */
  maxMs: number
  /** Members that suspect it: the first one, and those that confirmed it. */
  readonly from: Set<string>
  readonly timeout: Deadline
  readonly nextProbe: Deadline
}

export class Suspicions {
  readonly #profile: MemberlistProfile
  readonly #timers: Timers
  readonly #probe: (member: string, now: number) => void
  readonly #byMember = new Map<string, Suspicion>()

  constructor(
    profile: MemberlistProfile,
    timers: Timers,
    probe: (member: string, now: number) => void,
  ) {
    this.#profile = profile
    this.#timers = timers
    this.#probe = probe
  }

  /**
   * `from`: the member that suspects it. `n`: number of members. `onTimeout`: the member is dead.
   */
  start(
    member: string,
    from: string,
    n: number,
    now: number,
    onTimeout: (now: number) => void,
  ): void {
    this.cancel(member)
    const { suspicionMult, suspicionMaxTimeoutMult, probeIntervalMs } = this.#profile
    const minMs = suspicionMinMs(suspicionMult, n, probeIntervalMs)
    const suspicion: Suspicion = {
      startedAt: now,
      lastAckAt: -Infinity,
      required: requiredConfirmations(suspicionMult, n),
      minMs,
      maxMs: minMs * suspicionMaxTimeoutMult,
      from: new Set([from]),
      timeout: new Deadline(this.#timers, (at, lateMs) => {
        // After a process pause the refutation may not have been read yet.
        if (lateMs > PAUSE_THRESHOLD_MS || at - suspicion.lastAckAt <= RECENT_ACK_MS) {
          suspicion.startedAt = at
          return suspicion.timeout.set(timeoutOf(suspicion))
        }
        this.cancel(member)
        onTimeout(at)
      }),
      nextProbe: new Deadline(this.#timers, (at) => {
        this.#probe(member, at)
        suspicion.nextProbe.set(at + PROBE_INTERVAL_MS)
      }),
    }
    this.#byMember.set(member, suspicion)
    suspicion.timeout.set(timeoutOf(suspicion))
    suspicion.nextProbe.set(now + PROBE_INTERVAL_MS)
  }

  recordAck(member: string, now: number): void {
    const suspicion = this.#byMember.get(member)
    if (suspicion) suspicion.lastAckAt = now
  }

  /** A relay has got no ack either: shortens the timeout to its minimum. */
  recordNack(member: string, now: number): void {
    const suspicion = this.#byMember.get(member)
    // Then only the path between relay and suspect is broken.
    if (!suspicion || now - suspicion.lastAckAt <= RECENT_ACK_MS) return
    suspicion.maxMs = suspicion.minMs
    suspicion.timeout.set(Math.max(now, timeoutOf(suspicion)))
  }

  restartAll(now: number): void {
    for (const suspicion of this.#byMember.values()) {
      suspicion.startedAt = now
      suspicion.timeout.set(timeoutOf(suspicion))
    }
  }

  /** Returns true if the confirmation is new and was still required: it must then be broadcast. */
  confirm(member: string, from: string, now: number): boolean {
    const suspicion = this.#byMember.get(member)
    if (!suspicion || suspicion.from.size > suspicion.required) return false
    if (suspicion.from.has(from)) return false
    suspicion.from.add(from)
    // Not in the past: an overdue timer looks like a process pause.
    suspicion.timeout.set(Math.max(now, timeoutOf(suspicion)))
    return true
  }

  cancel(member: string): void {
    const suspicion = this.#byMember.get(member)
    suspicion?.timeout.cancel()
    suspicion?.nextProbe.cancel()
    this.#byMember.delete(member)
  }
}

const timeoutOf = ({ startedAt, from, required, minMs, maxMs }: Suspicion): number =>
  startedAt + suspicionMs(from.size - 1, required, minMs, maxMs)
