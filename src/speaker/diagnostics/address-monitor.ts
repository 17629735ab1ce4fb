/**
 * Checks regularly whether this node forwards its addresses (core/diagnosis/proxy-rule-monitor.ts), those that would return to it
 * (core/diagnosis/awaited-addresses.ts), and those that others have lost.
 */
import { sendChanges } from '../../adapters/process/send-changes.ts'
import { findProxiedPort } from '../../core/config/proxied-ports.ts'
import { AwaitedAddresses, EVIDENCE_MS } from '../../core/diagnosis/awaited-addresses.ts'
import { ProxyRuleMonitor, isAnswer } from '../../core/diagnosis/proxy-rule-monitor.ts'
import type { ProxyRuleResult, ProxyRuleResults } from '../../core/diagnosis/proxy-rule-monitor.ts'
import { NO_LOST_RULES, judgeLostRules, takeTurns } from '../../core/diagnosis/lost-rules.ts'
import type { LostAddress, LostRules } from '../../core/diagnosis/lost-rules.ts'
import type { PeerEvidence } from '../../core/diagnosis/peer-evidence.ts'
import { UnansweredAddresses } from '../../core/diagnosis/unanswered-addresses.ts'
import { storedHomeOf } from '../../core/election/candidates/service-addresses.ts'
import type { AnnouncedVip } from '../../core/layer2/vip-table.ts'
import { haveSameItems } from '../../core/list-changes.ts'
import { parseIp } from '../../core/net/ip.ts'
import type { Clock } from '../../ports/clock.ts'
import { DeadlineTimer } from '../../ports/deadline-timer.ts'
import type { CandidateTable } from '../kubernetes/candidate-table.ts'
import type { ReportedOwners } from '../kubernetes/reported-owners.ts'
import type { ServiceWithEndpoints } from '../kubernetes/service-table.ts'
import type { DeadNodes, OwnerView } from '../messages/messages.ts'

/** Longer than a round, which the next one would abort. */
const SOON_MS = 500
/** Addresses of other nodes in one round. */
const MAX_REQUESTED = 32
/** For so long, other nodes check the same addresses of this one. About 100 candidates join in meanwhile (peer-evidence.ts). */
const TURN_MS = 60_000

export interface AddressMonitorDeps {
  readonly clock: Clock
  readonly self: string
  readonly owners: Pick<ReportedOwners, 'addressesOf' | 'ofService' | 'onAddress'>
  readonly table: Pick<CandidateTable, 'find' | 'homedHere' | 'keys'>
  readonly evidence: Pick<
    PeerEvidence,
    'requested' | 'canMove' | 'isForwardedElsewhere' | 'isMissingElsewhere' | 'answersOwner'
  >
  /** Answered by `setResults`. */
  readonly check: (vips: readonly AnnouncedVip[]) => void
  /** False if another program than kube-proxy forwards to Services; undefined: not known yet. */
  readonly isProxied: () => boolean | undefined
  /** Takes the addresses that this node does not forward. */
  readonly onChange: (lost: LostRules) => void
  /** Takes the addresses for which it has rules, but their owners do not; and its own that work here, but not on their home nodes. */
  readonly onForwarded: (ips: readonly string[], answered: readonly string[]) => void
  /** Called once, after `onChange` has got the first results for the addresses that would return. */
  readonly onFirstRound?: () => void
}

interface Checked {
  /** Of the Service. */
  readonly key: string
  readonly namespace: string
  readonly port: number
  /** The last version of the Service that has led to this port. */
  found: ServiceWithEndpoints
}

/** Leaves out the further Services on an address that have the same owner. */
const oncePerOwner = (all: readonly OwnerView[]): OwnerView[] =>
  all.filter(({ ip, owner }, i) => ip !== all[i - 1]?.ip || owner !== all[i - 1]?.owner)

export class AddressMonitor {
  readonly #deps: AddressMonitorDeps
  readonly #monitor = new ProxyRuleMonitor()
  readonly #unanswered = new UnansweredAddresses()
  readonly #awaited = new AwaitedAddresses()
  readonly #timer: DeadlineTimer
  /** By address. */
  readonly #checked = new Map<string, Checked>()
  readonly #report: (lost: LostRules) => void
  readonly #refused = new Set<string>()
  #dead: ReadonlySet<string> = new Set()
  #lost = NO_LOST_RULES
  /** Lost addresses that another node has forwarded. They stay here until their rules are back, so that none returns. */
  #confirmed = new Set<string>()
  /** Addresses of the last round that this node checks for their owners. */
  #requested: ReadonlySet<string> = new Set()
  /** Those of them that were unanswered. */
  #silent: ReadonlySet<string> = new Set()
  /** Own addresses of the last round that fail on another node. */
  #doubted: ReadonlySet<string> = new Set()
  /** End of the last turn, by lost address. */
  readonly #askedAt = new Map<string, number>()
  #turnEndsAt = 0
  #isDueSoon = false
  /** Of the first round that knows the owners. */
  #firstRound: 'waiting' | 'due' | 'running' | 'done' = 'waiting'

  constructor(deps: AddressMonitorDeps) {
    this.#deps = deps
    this.#report = sendChanges(deps.onChange, NO_LOST_RULES)
    this.#timer = new DeadlineTimer(deps.clock, () => this.#check())
  }

  /** TCP ports that the pods refuse, by address of this node. */
  get refusedPorts(): Readonly<Record<string, number>> {
    const refused = [...this.#refused].filter((ip) => this.#isOwn(ip))
    return Object.fromEntries(refused.map((ip) => [ip, this.#checked.get(ip)?.port ?? 0]))
  }

  /** Services whose pods do not answer, by address of this node. */
  get unanswered(): ReadonlyMap<string, string> {
    const { owners, self } = this.#deps
    const own = this.#unanswered.confirmed.filter((ip) => owners.onAddress(ip)[0]?.owner === self)
    return new Map(own.map((ip) => [ip, this.#checked.get(ip)?.key ?? '']))
  }

  /** Addresses for which repeated checks have shown that kube-proxy has no rules. */
  get withoutRules(): ReadonlySet<string> {
    return this.#monitor.unforwarded
  }

  /** The Services are known. */
  start(): void {
    this.#timer.setDelay(0)
  }

  /** Takes the owners that have changed. */
  onOwners(changed: readonly OwnerView[]): void {
    if (this.#firstRound === 'waiting') {
      this.#firstRound = 'due'
      this.#isDueSoon = true
      this.#timer.setDelay(0)
    }
    for (const it of oncePerOwner(changed)) {
      if (!this.#isAwaited(it)) this.#awaited.forget(it.ip)
      else if (!this.#awaited.has(it.ip)) this.checkSoon()
    }
  }

  /** Another node waits for a check, or has published one. */
  checkSoon(): void {
    if (!this.#isDueSoon) this.#timer.setDelay(SOON_MS)
    this.#isDueSoon = true
  }

  setDeadNodes({ nodes }: DeadNodes): void {
    this.#dead = new Set(nodes.map(({ node }) => node))
  }

  setResults(all: ProxyRuleResults): void {
    const { clock, evidence, isProxied, onFirstRound } = this.#deps
    const isOfOther = (ip: string) => this.#requested.has(ip) || this.#awaited.has(ip)
    const results = all.filter(([ip]) => !isOfOther(ip) || this.#monitor.unforwarded.has(ip))
    this.#publishEvidence(all)
    this.#awaited.update(clock.now(), all, (ip) => evidence.answersOwner(ip))
    for (const [ip, result] of results) {
      if (result === 'refused') this.#refused.add(ip)
      else this.#refused.delete(ip)
    }
    if (isProxied()) this.#judge(results, clock.now())
    if (this.#firstRound !== 'running' || isProxied() === undefined) return
    this.#firstRound = 'done'
    onFirstRound?.()
  }

  #judge(results: ProxyRuleResults, now: number): void {
    this.#monitor.update(now, results)
    this.#unanswered.update(now, results)
    this.#rotateUnconfirmed(now)
    const awaited = this.#awaited.listFailed(now, (ip) => this.#checked.get(ip)?.namespace ?? '')
    const lost = [...this.#confirmLost(results), ...awaited]
    this.#lost = judgeLostRules(lost, () => this.#hasOneNamespace())
    this.#report(this.#lost)
    const maxMs = awaited.some((it) => it.isHeldBack) ? EVIDENCE_MS : Infinity
    if (!this.#isDueSoon) this.#timer.setDelay(Math.min(this.#monitor.intervalMs, maxMs))
  }

  /** For `forwarded`, rules are enough: a NetworkPolicy can admit clients, but not nodes. */
  #publishEvidence(results: ProxyRuleResults): void {
    const having = (wanted: ProxyRuleResult) =>
      results.flatMap(([ip, result]) => (result === wanted && this.#requested.has(ip) ? ip : []))
    // Without rules, one check can be unanswered, too: if the kernel gives up its search for the neighbor just then.
    const silent = new Set(having('unanswered'))
    const twice = silent.intersection(this.#silent)
    this.#silent = silent
    if (twice.size < silent.size) this.checkSoon()
    const answered = results.flatMap(([ip, it]) =>
      isAnswer(it) && this.#doubted.has(ip) ? ip : [],
    )
    this.#deps.onForwarded([...having('forwarded'), ...having('refused'), ...twice], answered)
  }

  #rotateUnconfirmed(now: number): void {
    if (now < this.#turnEndsAt) return
    this.#turnEndsAt = now + TURN_MS
    for (const ip of this.#lost.unconfirmed) this.#askedAt.set(ip, now)
    for (const ip of this.#askedAt.keys()) {
      if (!this.#monitor.unforwarded.has(ip)) this.#askedAt.delete(ip)
    }
  }

  /** Returns all lost addresses. Only a current result confirms one: rules may have returned on all nodes. */
  #confirmLost(results: ProxyRuleResults): LostAddress[] {
    const { evidence } = this.#deps
    const { unforwarded } = this.#monitor
    for (const [ip, result] of results) {
      if (result === 'missing' && evidence.isForwardedElsewhere(ip)) this.#confirmed.add(ip)
    }
    this.#confirmed = this.#confirmed.intersection(unforwarded)
    const canMove = (ip: string) => evidence.canMove(ip) && this.#isOwn(ip)
    return [...unforwarded].map((ip) => ({
      ip,
      namespace: this.#checked.get(ip)?.namespace ?? '',
      isException: this.#monitor.isException(ip),
      state: this.#confirmed.has(ip) ? 'confirmed' : canMove(ip) ? 'unconfirmed' : 'idle',
      askedAt: this.#askedAt.get(ip),
    }))
  }

  #isOwn(ip: string): boolean {
    const { owners, self } = this.#deps
    return owners.onAddress(ip).some(({ owner }) => owner === self)
  }

  #check(): void {
    const { clock, owners, evidence, check, self } = this.#deps
    const own = owners.addressesOf(self)
    const awaited = this.#findAwaited()
    const isSame = (ip: string) => this.#hasSameTarget(ip)
    this.#isDueSoon = false
    if (this.#firstRound === 'due') this.#firstRound = 'running'
    this.#requested = new Set(this.#findRequested().filter((ip) => !this.#isOwn(ip)))
    this.#doubted = new Set(
      own.filter((ip) => evidence.isMissingElsewhere(ip)).slice(0, MAX_REQUESTED),
    )
    const round = new Set([
      ...this.#requested,
      ...this.#doubted,
      ...this.#awaited.nextRound(awaited),
      ...this.#lost.unconfirmed.filter((ip) => this.#monitor.unforwarded.has(ip)),
      ...this.#monitor.nextRound(clock.now(), own, isSame),
      ...this.#unanswered.nextRound((ip) => this.#isOwn(ip) && isSame(ip)),
    ])
    for (const ip of this.#checked.keys()) {
      if (owners.onAddress(ip).length === 0) this.#checked.delete(ip)
    }
    const vips = [...round].flatMap((ip): AnnouncedVip[] => {
      const target = this.#findTarget(ip)
      if (!target) return []
      const { endpoints, ...checked } = target
      // A SYN to a pod on a dead node waits in the kernel, like one without rules.
      if (endpoints.some(({ nodeName = '' }) => this.#dead.has(nodeName))) {
        this.#unanswered.forget(ip)
        return []
      }
      this.#checked.set(ip, checked)
      return [{ ip, interfaces: 'all', checkPort: target.port }]
    })
    this.#timer.setDelay(this.#monitor.intervalMs)
    if (vips.length > 0) check(vips)
    // The last address without rules may be gone.
    else this.setResults([])
  }

  #findAwaited(): Set<string> {
    const { owners, table } = this.#deps
    const homed = new Set<string>()
    for (const key of table.homedHere) for (const { ip } of owners.ofService(key)) homed.add(ip)
    const isAwaited = (ip: string) =>
      oncePerOwner(owners.onAddress(ip)).some((it) => this.#isAwaited(it))
    return new Set(homed.values().filter(isAwaited))
  }

  /**
   * With policy Local, a ready pod on this node is enough, and the check would go to the pods of all nodes. An address that has left
   * because of lost rules has its own checks.
   */
  #isAwaited({ service: key, ip, owner }: OwnerView): boolean {
    const { owners, table, self } = this.#deps
    if (owner === undefined || owner === self || this.#monitor.unforwarded.has(ip)) return false
    const first = owners.onAddress(ip)[0]?.service ?? key
    if (!table.homedHere.has(first)) return false
    const { service } = table.find(first) ?? {}
    if (service?.externalTrafficPolicy !== 'Cluster') return false
    const parsed = parseIp(ip)
    return !!parsed && storedHomeOf(service, parsed).home === self && !!this.#findTarget(ip)
  }

  #findRequested(): string[] {
    const { clock, evidence } = this.#deps
    const all = evidence
      .requested(clock.now())
      .map((ip) => ({ ip, namespace: this.#findTarget(ip)?.namespace ?? '' }))
    return takeTurns(all)
      .slice(0, MAX_REQUESTED)
      .map(({ ip }) => ip)
  }

  /** Results for another Service or port say nothing about this one. */
  #hasSameTarget(ip: string): boolean {
    const { owners, table } = this.#deps
    const before = this.#checked.get(ip)
    if (!before) return false
    const { service, endpoints = [] } = table.find(owners.onAddress(ip)[0]?.service ?? '') ?? {}
    if (service === before.found.service && haveSameItems(endpoints, before.found.endpoints))
      return true
    const now = this.#findTarget(ip)
    if (now?.key !== before.key || now.port !== before.port) return false
    before.found = now.found
    return true
  }

  /** Returns the first Service on the address that can be checked. */
  #findTarget(ip: string) {
    const { owners, table } = this.#deps
    const parsed = parseIp(ip)
    for (const { service: key } of owners.onAddress(ip)) {
      const found = table.find(key)
      const first = found && parsed && findProxiedPort(found.service, found.endpoints, parsed)
      if (first) return { key, namespace: found.service.namespace, found, ...first }
    }
    return undefined
  }

  #hasOneNamespace(): boolean {
    const { table } = this.#deps
    const services = [...table.keys()].flatMap((key) => table.find(key)?.service ?? [])
    return (
      new Set(services.flatMap(({ namespace, ips }) => (ips.length > 0 ? namespace : []))).size <= 1
    )
  }
}
