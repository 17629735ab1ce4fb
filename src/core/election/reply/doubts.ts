/**
 * Doubts of the election: another node may have elected itself, and announced an address of this node, which then announces it
 * again (layer2/vip-states.ts). The result of this node's own election does not matter, nor does the mode of failure detection.
 *
 *   doubt about   | when
 *   --------------|-----------------------------------------------------------------------------------------------
 *   one address   | its candidates have changed; another node releases it; this process was paused
 *   all addresses | another member has joined, returned or become outdated; this node has refuted a suspicion, or
 *                 | skipped a version of a Node or of the configuration; a member without handover has a new incarnation
 *
 * A lost member causes no doubt: a failover needs the segment for its own announcements.
 */
import { TokenBucket } from '../../token-bucket.ts'

/**
 * Rate limit for doubts about all addresses, which an unstable member would cause again and again. The first doubt never waits.
 * After it, a node with 5,000 addresses has one doubt in 50 s. Those that come during the wait merge into one.
 */
const ADDRESSES_PER_SECOND = 100
const BURST = 2000

export class Doubts {
  readonly #ips = new Set<string>()
  #isAboutAll = false
  #members: ReadonlySet<string> = new Set()
  #outdated: ReadonlySet<string> = new Set()
  #incarnations: ReadonlyMap<string, number> = new Map()
  readonly #bucket = new TokenBucket(ADDRESSES_PER_SECOND, BURST)

  add(ips: Iterable<string>): void {
    for (const ip of ips) this.#ips.add(ip)
  }

  addAll(): void {
    this.#isAboutAll = true
  }

  /** Takes the names of the live members. */
  setMembers(members: ReadonlySet<string>): void {
    if (members !== this.#members && !members.isSubsetOf(this.#members)) this.addAll()
    this.#members = members
  }

  /** Takes the incarnations of members without handover. One that has restarted behind a partition takes all addresses unnoticed. */
  setIncarnations(members: readonly { name: string; incarnation: number }[]): void {
    if (members.some((it) => it.incarnation > (this.#incarnations.get(it.name) ?? Infinity)))
      this.addAll()
    this.#incarnations = new Map(members.map((it) => [it.name, it.incarnation]))
  }

  /** Takes the other members that have lost the API server. Until they noticed it, they have elected by old objects. */
  setOutdated(members: ReadonlySet<string>): void {
    if (!members.isSubsetOf(this.#outdated)) this.addAll()
    this.#outdated = members
  }

  /** Time of the next `tick`; Infinity: none. */
  get nextDeadline(): number {
    return this.#isAboutAll ? Math.max(0, this.#bucket.readyAt) : Infinity
  }

  /** `answered`: the addresses of the packet thread. */
  tick(now: number, answered: ReadonlyMap<string, unknown>): void {
    if (now < this.nextDeadline) return
    this.#isAboutAll = false
    this.#bucket.take(now, answered.size)
    this.add(answered.keys())
  }

  /** Returns the doubted addresses since the last call. */
  take(): string[] {
    const ips = [...this.#ips]
    this.#ips.clear()
    return ips
  }
}
