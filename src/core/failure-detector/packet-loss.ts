/**
 * Finds packet loss, and distinguishes it from a filter and from a small MTU. A lost ping does not show which end of its path has lost it.
 * So a monitor names a member only if its path to another one is clean.
 *
 * The result is no input of the election: a full link would follow the address.
 */
import type { GossipFault } from '../memberlist/gossip-faults.ts'
import type { Member } from '../memberlist/members.ts'
import { formatIpBytes } from '../net/ip.ts'
import type { MtuFault } from './mtu-probe.ts'
import { PathStats, WINDOW_MS } from './path-stats.ts'
import type { PathSummary } from './path-stats.ts'

/** Share of lost pings from which a path is reported. */
export const MIN_LOSS_RATIO = 0.04
/** Stalls and restarts cost one sample each, and never add up to this number. */
const MIN_LOST = 12
/** Each ping that the better path has lost counts so often, so that two equal paths do not differ by chance. */
const CLEAN_FACTOR = 4
/** With more lost small pings, a series of lost large ones shows nothing about the MTU. */
const MAX_LOST_FOR_MTU = 2
/** A ratio of fewer samples is mostly chance. */
const MIN_SAMPLES = 50
/** At least 25 pings: packet loss does not take so many in a row. */
const UNANSWERED_MS = 5000

interface Path extends PathSummary {
  readonly address: string
  /** Large pings are lost at a standing queue, where small ones can still find room. */
  readonly isFull: boolean
}

export class PacketLoss {
  /** By name. They outlast the monitoring, because a member with heavy loss is declared dead now and then. */
  readonly #paths = new Map<
    string,
    { readonly stats: PathStats; ip: Uint8Array; fullAt?: number }
  >()

  recordPing({ name, addr: ip }: Pick<Member, 'name' | 'addr'>, now: number): void {
    for (const [other, { stats }] of this.#paths) {
      if (now - stats.lastPingAt >= WINDOW_MS) this.#paths.delete(other)
    }
    const path = this.#paths.getOrInsertComputed(name, () => ({ stats: new PathStats(), ip }))
    path.ip = ip
    path.stats.recordPing(now)
  }

  recordAck(name: string, sentAt: number, now: number): void {
    this.#paths.get(name)?.stats.recordAck(sentAt, now)
  }

  /** Returns the share of lost pings; undefined if this node has not pinged the member often enough. */
  ratio(name: string, now: number): number | undefined {
    const path = this.#paths.get(name)?.stats.summarize(now)
    return path && path.samples >= MIN_SAMPLES ? path.lost / path.samples : undefined
  }

  /** Returns whether the member answers no ping at all. */
  isUnanswered(name: string): boolean {
    return (this.#paths.get(name)?.stats.unansweredMs ?? 0) >= UNANSWERED_MS
  }

  /** `lostLarge`: results of the MTU probe. They are passed on unless loss or load explains them. */
  faults(lostLarge: readonly MtuFault[], now: number): GossipFault[] {
    const all = [...this.#paths].map(([name, path]) => {
      const [address, summary] = [formatIpBytes(path.ip), path.stats.summarize(now)]
      const hasStopped = lostLarge.some((it) => it.address === address && it.hasPassed)
      if (hasStopped && summary.hasQueue) path.fullAt = now
      // Now and then, a large ping passes a full link.
      const isFull = now - (path.fullAt ?? -Infinity) < WINDOW_MS
      return { ...summary, name, address, isFull }
    })
    const paths = all.filter((it) => it.samples >= MIN_SAMPLES || isLossy(it))
    const locate = (path: Path) => {
      if (paths.some((other) => isCleanBeside(other, path))) return 'member'
      return paths.every(isLossy) ? 'allPaths' : 'unknown'
    }
    const isExplained = ({ address }: MtuFault) =>
      all.some((it) => it.address === address && (it.isFull || it.lost > MAX_LOST_FOR_MTU))
    return [
      ...paths.filter(isLossy).map((it): GossipFault => {
        return { kind: 'packetLoss', address: it.address, place: locate(it) }
      }),
      ...all
        .filter(({ name }) => this.isUnanswered(name))
        .map(({ address }): GossipFault => ({ kind: 'unanswered', address })),
      ...lostLarge.filter((it) => !isExplained(it)),
    ]
  }
}

const isLossy = ({ isFull, lost, samples }: Path): boolean =>
  isFull || (lost >= MIN_LOST && lost / samples >= MIN_LOSS_RATIO)

/** Returns whether `other` is so much better that the two paths do not share the fault. */
function isCleanBeside(other: Path, lossy: Path): boolean {
  if (isLossy(other)) return false
  if (lossy.isFull) return !other.hasQueue && other.lost <= MAX_LOST_FOR_MTU
  const expected = lossy.lost * Math.min(1, other.samples / lossy.samples)
  return expected >= MIN_LOST + CLEAN_FACTOR * other.lost
}
