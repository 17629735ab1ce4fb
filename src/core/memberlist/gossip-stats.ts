/**
 * Statistics of a member since its start: counters for metrics, and the faults that it observes.
 */
import { addressKey } from './address-key.ts'
import { LruMap } from '../lru-map.ts'
import { formatIpBytes } from '../net/ip.ts'
import type { DatagramDropReason, DecodedPacket } from '../wire/memberlist/packet.ts'
import type { StreamDropReason } from '../wire/memberlist/stream.ts'
import { newCounters } from './counters.ts'
import type { GossipDropReason } from './counters.ts'
import type { Effect } from './effects.ts'
import { scaledPushPullMs } from './formulas.ts'
import { KEY_MISMATCH_REASONS, Observations } from './gossip-faults.ts'
import type { GossipFault } from './gossip-faults.ts'
import type { MemberlistProfile } from './memberlist-profiles.ts'
import type { MemberState } from './members.ts'

/** A single datagram may be corrupt: two must fail, this far apart. */
const MIN_MISMATCH_MS = 1000
/** Longer than the maximum interval between two join attempts. */
const MISMATCH_HOLD_MS = 30_000
const MAX_SENDERS = 10_000

export class GossipStats {
  readonly counters = newCounters()
  readonly #profile: MemberlistProfile
  /** Time of the last valid message, by address. */
  readonly #lastReceived = new LruMap<string, number>(MAX_SENDERS)
  readonly #keyMismatches = new Observations(MIN_MISMATCH_MS)
  readonly #udpBlocked: Observations
  readonly #nameConflicts = new Observations()

  /** `udpBlockedMs`: for how long UDP must fail until that is a fault. */
  constructor(profile: MemberlistProfile, udpBlockedMs = 0) {
    this.#udpBlocked = new Observations(udpBlockedMs)
    this.#profile = profile
  }

  lastReceivedAt(ip: Uint8Array): number | undefined {
    return this.#lastReceived.get(addressKey(ip))
  }

  faults(now: number): GossipFault[] {
    const all = [this.#keyMismatches, this.#udpBlocked, this.#nameConflicts]
    return all.flatMap((it) => it.current(now))
  }

  recordDatagram(bytes: Uint8Array, packet: DecodedPacket, ip: Uint8Array, now: number): void {
    this.counters.datagrams.received++
    this.counters.bytes.received += bytes.length
    for (const reason of packet.drops) this.recordDrop(ip, reason, now)
    if (packet.messages.length > 0) this.recordReceived(ip, now)
  }

  /** Records a valid message from this address. */
  recordReceived(ip: Uint8Array, now: number): void {
    const key = addressKey(ip)
    this.#keyMismatches.delete(key)
    this.#lastReceived.set(key, now)
  }

  recordDrop(ip: Uint8Array, reason: DatagramDropReason | StreamDropReason, now: number): void {
    this.countDrop(reason)
    const mismatch = KEY_MISMATCH_REASONS.find((it) => it === reason)
    if (!mismatch) return
    const fault = { kind: 'keyMismatch', address: formatIpBytes(ip), reason: mismatch } as const
    this.#keyMismatches.add(addressKey(ip), fault, now, MISMATCH_HOLD_MS)
  }

  /** Counts a drop without looking for faults. */
  countDrop(reason: GossipDropReason): void {
    const { dropped } = this.counters
    dropped[reason] = (dropped[reason] ?? 0) + 1
  }

  recordSent(effects: readonly Effect[]): void {
    const { datagrams, bytes } = this.counters
    for (const effect of effects) {
      if (effect.kind !== 'send') continue
      datagrams.sent++
      bytes.sent += effect.bytes.length
    }
  }

  recordStateChange(from: MemberState, to: MemberState): void {
    const { members } = this.counters
    if (to === 'dead') members.died++
    else if (to === 'left') members.left++
    else if (to === 'alive' && from !== 'suspect') members.joined++
  }

  /** Records that hosts at two addresses use the same name. `n`: number of members. */
  recordNameConflict(name: string, ips: readonly Uint8Array[], n: number, now: number): void {
    this.counters.nameConflicts++
    // Lasts beyond the next push/pull.
    const holdMs = 2.5 * scaledPushPullMs(this.#profile.pushPullIntervalMs, n)
    const addresses = ips.map(formatIpBytes).sort()
    this.#nameConflicts.add(name, { kind: 'nameConflict', name, addresses }, now, holdMs)
  }

  /** Records that a member answers by TCP but not by UDP. `n`: number of members. */
  recordUdpBlocked(ip: Uint8Array, n: number, now: number): void {
    // Lasts beyond the next probe of the member.
    const holdMs = 2.5 * this.#profile.probeIntervalMs * (n + 1)
    this.#udpBlocked.add(
      addressKey(ip),
      { kind: 'udpBlocked', address: formatIpBytes(ip) },
      now,
      holdMs,
    )
  }

  /** Records an ack received by UDP. */
  recordAck(ip: Uint8Array): void {
    this.#udpBlocked.delete(addressKey(ip))
  }
}
