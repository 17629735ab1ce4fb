/**
 * Decides when a host is probed by ARP or neighbor discovery, beside TCP. Switches count these frames
 * (layer2/frame-budget.ts), so a host gets none while it answers by TCP.
 *
 *   last answer | ARP requests in each silence | why
 *   ------------|------------------------------|---------------------------------------------------------------------------
 *   by TCP      | one, before the verdict      | a live kernel drops SYNs, too: its conntrack table or backlog can be full
 *   by ARP      | up to three                  | a firewall drops the TCP probes, and one lost frame must cause no failover
 */

/** `arp`: also neighbor discovery. */
export type ProbeMethod = 'tcp' | 'arp'

/** Part of the timeout in which TCP alone is tried: enough for two probes. */
const TCP_SHARE = 0.375
const ATTEMPTS = { tcp: 1, arp: 3 }

export class ArpFallback {
  readonly #timeoutMs: number
  #answeredBy: ProbeMethod
  #tcpAnswerAt = -Infinity
  /** Start of the silence for which `#attempts` counts. */
  #silentSince = -Infinity
  #attempts = 0
  #skippedAt = -Infinity

  /** `timeoutMs`: after this silence, the host counts as dead. */
  constructor(timeoutMs: number, isNeeded = false) {
    this.#timeoutMs = timeoutMs
    this.#answeredBy = isNeeded ? 'arp' : 'tcp'
  }

  /** True if TCP cannot judge the host. */
  get isNeeded(): boolean {
    return this.#answeredBy === 'arp'
  }

  /** Returns whether the present probe includes ARP, and counts it. */
  takeAttempt(now: number, silentSince: number): boolean {
    if (silentSince !== this.#silentSince) this.#attempts = 0
    this.#silentSince = silentSince
    if (now - silentSince < TCP_SHARE * this.#timeoutMs) return false
    if (this.#attempts >= ATTEMPTS[this.#answeredBy]) return false
    this.#attempts++
    return true
  }

  recordAnswer(now: number, method: ProbeMethod): void {
    if (method === 'tcp') this.#tcpAnswerAt = now
    // A host that is back answers both parts of a probe, in any order.
    this.#answeredBy = now - this.#tcpAnswerAt < TCP_SHARE * this.#timeoutMs ? 'tcp' : 'arp'
  }

  /** The budget had no frame left for the last attempt. */
  recordSkipped(now: number): void {
    this.#attempts = Math.max(0, this.#attempts - 1)
    this.#skippedAt = now
  }

  /** Returns whether the host may be silent only because it was not asked. */
  isOverdue(now: number): boolean {
    return now - this.#skippedAt < this.#timeoutMs / 2
  }
}
