/**
 * Handles address conflicts (core/layer2/address-conflicts.ts): identifies the other host, reports the
 * conflict to the main thread, and reports, defends or yields the VIP as `--address-conflict` says. A VIP that a foreign host
 * used before any node announced it always stays with that host.
 */
import { sendChanges } from '../../adapters/process/send-changes.ts'
import { AddressConflicts } from '../../core/layer2/address-conflicts.ts'
import type { AddressConflict } from '../../core/layer2/address-conflicts.ts'
import { findVipUsedBySender } from '../../core/layer2/conflict-detection.ts'
import type { AnnouncingInterface } from '../../core/layer2/announcing-interfaces.ts'
import { encodeResolutionRequest } from '../../core/layer2/host-probe.ts'
import { VipTable } from '../../core/layer2/vip-table.ts'
import type { Vip } from '../../core/layer2/vip-table.ts'
import { LruMap } from '../../core/lru-map.ts'
import { formatIp, parseIps } from '../../core/net/ip.ts'
import type { Ip } from '../../core/net/ip.ts'
import { formatMac } from '../../core/net/mac.ts'
import type { Mac } from '../../core/net/mac.ts'
import { TokenBucket } from '../../core/token-bucket.ts'
import type { FrameBuffer } from '../../core/wire/ethernet.ts'
import type { ConflictPolicy, PacketToMain } from '../messages/messages.ts'
import type { Announcer, SendFrame } from './announcer.ts'
import type { AnsweredVipTable } from './answered-vip-table.ts'
import type { PacketStats } from './packet-stats.ts'

/** RFC 5227 section 2.4: DEFEND_INTERVAL. */
const DEFEND_INTERVAL_MS = 10_000
/** Between two queries about the same MAC. */
const QUERY_INTERVAL_MS = 1000
const MAX_QUERIED_MACS = 1024
const MAX_SPEAKER_MACS = 10_000
const QUERIES_PER_SECOND = 500
const QUERY_BURST = 1000

export interface ConflictHandlerDeps {
  readonly policy: ConflictPolicy
  readonly answered: AnsweredVipTable
  readonly announcer: Pick<Announcer, 'announce' | 'probe'>
  readonly stats: Pick<PacketStats, 'countConflict' | 'countDrop'>
  readonly send: SendFrame
  readonly toMain: (message: PacketToMain) => void
}

export class ConflictHandler {
  readonly #deps: ConflictHandlerDeps
  readonly #conflicts = new AddressConflicts()
  /** Own addresses of the speakers, by canonical text. */
  #speakers: ReadonlyMap<string, Ip> = new Map()
  /**
   * Own addresses of the speakers, by MAC. A speaker that the others declared dead may still answer. MetalLB's speakers
   * publish none.
   */
  readonly #speakerMacs = new LruMap<string, string>(MAX_SPEAKER_MACS)
  readonly #queryBucket = new TokenBucket(QUERIES_PER_SECOND, QUERY_BURST)
  readonly #queriedAt = new LruMap<string, number>(MAX_QUERIED_MACS)
  readonly #defendedAt = new Map<string, number>()
  /** The interface may change with each frame. */
  readonly #sendConfirmed = sendChanges(
    (conflicts: readonly AddressConflict[]) => this.#deps.toMain({ kind: 'conflicts', conflicts }),
    [],
    (conflicts) => conflicts.map(({ ip, mac, kind, isPrior }) => [ip, mac, kind, isPrior]),
  )
  /** VIPs left to foreign hosts. */
  readonly yielded = new Set<string>()
  /**
   * Those that the hosts used before. They stay here until the hosts are gone, also when the Service has got another
   * address.
   */
  readonly #prior = new VipTable()

  constructor(deps: ConflictHandlerDeps) {
    this.#deps = deps
  }

  get all(): readonly AddressConflict[] {
    return this.#conflicts.all
  }

  /** When to call `update` next; Infinity: not before the next conflict. */
  get deadline(): number {
    return this.#conflicts.deadline
  }

  setSpeakers(addresses: readonly string[]): void {
    const ips = parseIps(addresses)
    this.#speakers = new Map(ips.map((ip) => [formatIp(ip), ip]))
  }

  setSpeakerMacs(macs: readonly (readonly [mac: string, address: string])[]): void {
    for (const [mac, address] of macs) this.#speakerMacs.set(mac, address)
  }

  /** Handles the use of a VIP by a MAC that is not this node's. */
  observe(now: number, vip: Vip, senderMac: Mac, iface: AnnouncingInterface): void {
    const mac = formatMac(senderMac)
    const speaker = this.#speakerMacs.get(mac)
    if (speaker !== undefined && this.#speakers.has(speaker)) {
      this.#conflicts.setSpeakerMac(speaker, mac, now)
    }
    const result = this.#conflicts.observe(vip.text, mac, iface.name, now)
    if (result === 'limitReached') this.#deps.stats.countDrop('conflictLimit')
    else if (result === 'unidentified' && !this.#querySpeakers(now, mac, iface)) {
      this.#conflicts.remove(vip.text, mac)
      this.#deps.stats.countDrop('conflictLimit')
    } else if (this.#deps.policy === 'defend' && this.#conflicts.hasForeignHost(vip.text)) {
      this.#defend(now, vip.text)
    }
  }

  /** Returns the VIP that the sender of the frame used before the Service, if this node does not own it any more. */
  findPrior(frame: FrameBuffer, iface: AnnouncingInterface): Vip | undefined {
    return this.#prior.size > 0 ? findVipUsedBySender(frame, iface.name, this.#prior) : undefined
  }

  /** Takes VIPs that were announced before this process started: the policy decides about them. */
  setServed(ips: readonly string[]): void {
    for (const ip of ips) this.#prior.delete(ip)
    this.#updateYielded(ips)
    this.#reportConfirmed()
  }

  /** Takes the MAC with which the kernel at an address replied. */
  setHostMac(now: number, ip: Ip, mac: Mac): void {
    const address = formatIp(ip)
    if (this.#speakers.has(address)) this.#conflicts.setSpeakerMac(address, formatMac(mac), now)
  }

  /** Forgets VIPs that this node no longer announces. */
  retain(isAnnounced: (ip: string) => boolean): void {
    this.#conflicts.retain((ip) => isAnnounced(ip) || this.#prior.getByText(ip) !== undefined)
    for (const ip of this.yielded) if (!isAnnounced(ip)) this.yielded.delete(ip)
    for (const ip of this.#defendedAt.keys()) if (!isAnnounced(ip)) this.#defendedAt.delete(ip)
    this.#reportConfirmed()
  }

  /** Does what is due. Returns whether `yielded` has changed. */
  update(now: number): boolean {
    const { policy, answered, announcer, stats, toMain } = this.#deps
    const { detected, warnings, resolved, ipsToProbe } = this.#conflicts.update(now)
    for (const { kind, ip } of detected) {
      stats.countConflict(kind)
      const vip = answered.vips.getByText(ip)
      if (kind === 'foreignHost' && vip && answered.needsProbe(vip)) {
        this.#prior.set({ ip, interfaces: vip.interfaces })
        continue
      }
      if (policy === 'defend' && kind === 'foreignHost') this.#defend(now, ip)
    }
    const changed = [...detected, ...resolved].map(({ ip }) => ip)
    for (const ip of changed) {
      if (this.#prior.getByText(ip) && !this.#conflicts.hasForeignHost(ip)) this.#prior.delete(ip)
    }
    // Neighbors may still have the MAC of that host, or of a node that took this one for dead for a moment.
    for (const { ip } of resolved) announcer.announce(now, ip)
    if (warnings.length > 0 || resolved.length > 0) {
      toMain({ kind: 'conflictChanges', warnings: this.#markPrior(warnings), resolved })
    }
    for (const ip of ipsToProbe) {
      const vip = answered.vips.getByText(ip) ?? this.#prior.getByText(ip)
      if (vip) announcer.probe(now, vip)
    }
    this.#reportConfirmed()
    return this.#updateYielded(changed)
  }

  #reportConfirmed(): void {
    this.#sendConfirmed(this.#markPrior(this.#conflicts.confirmed))
  }

  #markPrior(conflicts: readonly AddressConflict[]): readonly AddressConflict[] {
    return conflicts.map((it) => (this.#prior.getByText(it.ip) ? { ...it, isPrior: true } : it))
  }

  #updateYielded(changed: readonly string[]): boolean {
    const before = new Set(this.yielded)
    for (const ip of changed) {
      const isLeft =
        this.#prior.getByText(ip) !== undefined ||
        (this.#deps.policy === 'yield' && this.#conflicts.hasForeignHost(ip))
      if (isLeft) this.yielded.add(ip)
      else this.yielded.delete(ip)
    }
    return this.yielded.symmetricDifference(before).size > 0
  }

  #defend(now: number, ip: string): void {
    if (now - (this.#defendedAt.get(ip) ?? -Infinity) < DEFEND_INTERVAL_MS) return
    this.#defendedAt.set(ip, now)
    this.#deps.announcer.announce(now, ip)
  }

  /**
   * Requests the MACs of all speakers, to see whether `mac` is one of them. Returns false at the rate limit.
   */
  #querySpeakers(now: number, mac: string, iface: AnnouncingInterface): boolean {
    if (now - (this.#queriedAt.get(mac) ?? -Infinity) < QUERY_INTERVAL_MS) return true
    if (this.#speakers.size > 0 && this.#queryBucket.available(now) === 0) return false
    this.#queriedAt.set(mac, now)
    for (const ip of this.#speakers.values()) {
      const request = encodeResolutionRequest(ip, iface)
      if (!request) continue
      this.#queryBucket.take(now)
      this.#deps.send(ip.family, iface.index, request)
    }
    return true
  }
}
