/**
 * Handles address conflicts (core/layer2/address-conflicts.ts): identifies the other host, reports the
 * conflict to the main thread, and defends the VIP if `--address-conflict` says so. core/layer2/vip-states.ts decides whether
 * this node leaves the VIP to that host.
 */
import { sendChanges } from '../../adapters/process/send-changes.ts'
import { AddressConflicts } from '../../core/layer2/address-conflicts.ts'
import type { AddressConflict } from '../../core/layer2/address-conflicts.ts'
import type { AnnouncingInterface } from '../../core/layer2/announcing-interfaces.ts'
import type { FrameBudget } from '../../core/layer2/frame-budget.ts'
import { isHostFirst } from '../../core/layer2/vip-states.ts'
import type { VipStates } from '../../core/layer2/vip-states.ts'
import type { Vip } from '../../core/layer2/vip-table.ts'
import { LruMap } from '../../core/lru-map.ts'
import { formatIp, parseIps } from '../../core/net/ip.ts'
import type { Ip } from '../../core/net/ip.ts'
import { formatMac } from '../../core/net/mac.ts'
import type { Mac } from '../../core/net/mac.ts'
import type { ConflictPolicy, PacketToMain } from '../messages/messages.ts'
import type { Announcer, SendFrame } from './announcer.ts'
import type { PacketStats } from './packet-stats.ts'
import { SpeakerQueries } from './speaker-queries.ts'

/** RFC 5227 section 2.4: DEFEND_INTERVAL. */
const DEFEND_INTERVAL_MS = 10_000
/** Between two queries about the same MAC. */
const QUERY_INTERVAL_MS = 1000
/** Requests for speakers whose MACs are known: a device with proxy ARP answers them, too. */
const PROXY_QUERIES = 2
const MAX_QUERIED_MACS = 1024
const MAX_SPEAKER_MACS = 10_000

export interface ConflictHandlerDeps {
  readonly policy: ConflictPolicy
  readonly states: VipStates
  readonly announcer: Pick<Announcer, 'update' | 'doubt' | 'defend' | 'probe'>
  readonly stats: Pick<PacketStats, 'countConflict' | 'countDrop'>
  readonly budget: FrameBudget
  readonly send: SendFrame
  readonly toMain: (message: PacketToMain) => void
}

interface Query {
  readonly at: number
  readonly iface: AnnouncingInterface
}

export class ConflictHandler {
  readonly #deps: ConflictHandlerDeps
  readonly #queries: SpeakerQueries
  readonly #conflicts = new AddressConflicts(() => this.#queries.completedAt)
  /** Own addresses of the speakers, by canonical text. */
  #speakers: ReadonlyMap<string, Ip> = new Map()
  /**
   * Own addresses of the speakers, by MAC. A speaker that the others declared dead may still answer. MetalLB's speakers
   * publish none.
   */
  readonly #speakerMacs = new LruMap<string, string>(MAX_SPEAKER_MACS)
  /** Own addresses of the members that publish their MACs. */
  #publishing: ReadonlySet<string> = new Set()
  /** Time and interface of the last query, by MAC. */
  readonly #queried = new LruMap<string, Query>(MAX_QUERIED_MACS)
  readonly #defendedAt = new Map<string, number>()
  /** The interface may change with each frame. */
  readonly #sendConfirmed = sendChanges(
    (conflicts: readonly AddressConflict[]) => this.#deps.toMain({ kind: 'conflicts', conflicts }),
    [],
    (conflicts) => conflicts.map(({ ip, mac, kind, isPrior }) => [ip, mac, kind, isPrior]),
  )

  constructor(deps: ConflictHandlerDeps) {
    this.#deps = deps
    this.#queries = new SpeakerQueries(deps.budget, deps.send)
  }

  /** The conflicts that users must know of. Speakers overlap for a moment in each move beside MetalLB. */
  get all(): readonly AddressConflict[] {
    return this.#conflicts.confirmed
  }

  /** When to call `update` next; Infinity: not before the next conflict. */
  get nextDeadline(): number {
    return Math.min(this.#conflicts.nextDeadline, this.#queries.nextDeadline)
  }

  isUnidentified(ip: string): boolean {
    return this.#conflicts.isUnidentified(ip)
  }

  setSpeakers(addresses: readonly string[]): void {
    const ips = parseIps(addresses)
    const isKnown = (address: string) =>
      this.#speakers.has(address) || this.#publishing.has(address)
    const added = ips.filter((ip) => !isKnown(formatIp(ip)))
    this.#speakers = new Map(ips.map((ip) => [formatIp(ip), ip]))
    for (const mac of this.#conflicts.listUnknownMacs()) {
      const iface = this.#queried.get(mac)?.iface
      if (iface) for (const ip of added) this.#queries.add(ip, iface)
    }
  }

  setSpeakerMacs(now: number, macs: readonly (readonly [mac: string, address: string])[]): void {
    const unknown = this.#conflicts.listUnknownMacs()
    for (const [mac, address] of macs) {
      this.#speakerMacs.set(mac, address)
      if (unknown.has(mac)) this.#conflicts.setSpeakerMac(address, mac, now)
    }
    this.#publishing = new Set(macs.map(([, address]) => address))
  }

  /** Returns whether a speaker has published this MAC. */
  isSpeakerMac(mac: Mac): boolean {
    return this.#speakerMacs.get(formatMac(mac)) !== undefined
  }

  /** Handles the use of a VIP by a MAC that is not this node's. */
  observe(now: number, vip: Vip, senderMac: Mac, iface: AnnouncingInterface): void {
    const mac = formatMac(senderMac)
    const speaker = this.#speakerMacs.get(mac)
    if (speaker !== undefined && (this.#speakers.has(speaker) || this.#publishing.has(speaker))) {
      this.#conflicts.setSpeakerMac(speaker, mac, now)
    }
    const result = this.#conflicts.observe(vip.text, mac, iface.name, now)
    if (result === 'limitReached') this.#deps.stats.countDrop('conflictLimit')
    else if (result === 'unidentified') this.#querySpeakers(now, mac, iface)
    else if (this.#deps.policy === 'defend' && this.#conflicts.hasForeignHost(vip.text)) {
      this.#defend(now, vip.text)
    }
  }

  /** Takes the MAC with which the kernel at an address replied. */
  setHostMac(now: number, ip: Ip, mac: Mac): void {
    const address = formatIp(ip)
    if (!this.#speakers.has(address)) return
    const source = this.isSpeakerMac(mac) ? 'published' : 'reply'
    this.#conflicts.setSpeakerMac(address, formatMac(mac), now, source)
  }

  /** Call it after the election has changed the states of VIPs. */
  statesChanged(): void {
    const isKnown = (ip: string) => this.#deps.states.phaseOf(ip) !== 'absent'
    this.#conflicts.retain(isKnown)
    for (const ip of this.#defendedAt.keys()) if (!isKnown(ip)) this.#defendedAt.delete(ip)
    this.#reportConfirmed()
  }

  /** Takes doubts of the election. */
  doubt(now: number, ips: readonly string[]): void {
    if (ips.length === 0) return
    this.#deps.announcer.doubt(now, ips, this.#conflicts.findUsedBySpeakers(now))
  }

  /** Does what is due. */
  update(now: number): void {
    const { policy, states, announcer, stats, toMain } = this.#deps
    this.#queries.sendDue(now)
    const { detected, warnings, resolved, doubted, ipsToProbe } = this.#conflicts.update(now)
    const changed = [...detected, ...resolved].map(({ ip }) => ip)
    for (const ip of changed) states.setForeignHost(ip, this.#conflicts.hasForeignHost(ip))
    if (changed.length > 0) announcer.update(now, changed)
    announcer.doubt(now, doubted)
    for (const { kind, ip } of detected) {
      stats.countConflict(kind)
      if (policy === 'defend' && kind === 'foreignHost') this.#defend(now, ip)
    }
    if (warnings.length > 0 || resolved.length > 0) {
      toMain({ kind: 'conflictChanges', warnings: this.#markPrior(warnings), resolved })
    }
    for (const ip of ipsToProbe) {
      const vip = states.vips.getByText(ip)
      if (vip) announcer.probe(now, vip)
    }
    this.#reportConfirmed()
  }

  #reportConfirmed(): void {
    this.#sendConfirmed(this.#markPrior(this.#conflicts.confirmed))
  }

  #markPrior(conflicts: readonly AddressConflict[]): readonly AddressConflict[] {
    const { states } = this.#deps
    return conflicts.map((it) =>
      isHostFirst(states.phaseOf(it.ip)) ? { ...it, isPrior: true } : it,
    )
  }

  #defend(now: number, ip: string): void {
    if (now - (this.#defendedAt.get(ip) ?? -Infinity) < DEFEND_INTERVAL_MS) return
    this.#defendedAt.set(ip, now)
    this.#deps.announcer.defend(now, ip)
  }

  /** Requests the MACs of the speakers that publish none, to see whether `mac` is one of them. */
  #querySpeakers(now: number, mac: string, iface: AnnouncingInterface): void {
    if (now - (this.#queried.get(mac)?.at ?? -Infinity) < QUERY_INTERVAL_MS) return
    this.#queried.set(mac, { at: now, iface })
    let spare = PROXY_QUERIES
    for (const [address, ip] of this.#speakers) {
      if (!this.#publishing.has(address) || spare-- > 0) this.#queries.add(ip, iface)
    }
  }
}
