/**
 * Evidence that another node does better, from the results that its speaker publishes (memberlist/check-results.ts). A check can be
 * wrong, or fail on all nodes. So a node publishes a failure as an input of the election only with such evidence.
 */
import type { RankedNodes } from '../election/candidates/ranked-nodes.ts'
import type { CheckResults } from '../memberlist/check-results.ts'
import type { NodeProblem } from '../reasons/serving-problems.ts'

export interface Peer {
  readonly name: string
  readonly problem?: NodeProblem
  readonly checks?: CheckResults | undefined
}

/** Candidates that check an address at first: each result is gossip for all members. */
const FIRST_WITNESSES = 3
/** Then their number doubles. The first ones may lack the rules, too, or be in another network. */
const DOUBLING_MS = 10_000

export class PeerEvidence {
  readonly #self: string
  readonly #candidatesOf: (ip: string) => RankedNodes
  /** Other members that can take addresses over, by name. */
  #others: ReadonlyMap<string, CheckResults | undefined> = new Map()
  /** Addresses for which they find no rules, with the time since when. */
  #missing: ReadonlyMap<string, number> = new Map()
  #forwarded: ReadonlySet<string> = new Set()
  #answered: ReadonlySet<string> = new Set()
  #isApiRequested = false

  constructor(self: string, candidatesOf: (ip: string) => RankedNodes) {
    this.#self = self
    this.#candidatesOf = candidatesOf
  }

  /** Takes the live members. Returns true if they name a new address. */
  update(members: readonly Peer[], now: number): boolean {
    const others = members.filter(({ name, problem }) => name !== this.#self && !problem)
    const missing = new Set(others.flatMap(({ checks }) => checks?.missing ?? []))
    const forwarded = new Set(others.flatMap(({ checks }) => checks?.forwarded ?? []))
    const answered = new Set(others.flatMap(({ checks }) => checks?.answered ?? []))
    const isKnown =
      missing.isSubsetOf(this.#missing) &&
      forwarded.isSubsetOf(this.#forwarded) &&
      answered.isSubsetOf(this.#answered)
    this.#others = new Map(others.map(({ name, checks }) => [name, checks]))
    this.#missing = new Map([...missing].map((ip) => [ip, this.#missing.get(ip) ?? now]))
    this.#forwarded = forwarded
    this.#answered = answered
    this.#isApiRequested = members.some(({ checks }) => checks?.api === 'lost')
    return !isKnown
  }

  /** Returns the addresses that this node should check for their owners. */
  requested(now: number): string[] {
    return [...this.#missing].flatMap(([ip, since]) => {
      let left = FIRST_WITNESSES * 2 ** Math.floor((now - since) / DOUBLING_MS)
      const last = this.#candidatesOf(ip).find(
        (node) => node === this.#self || (this.#others.has(node) && --left === 0),
      )
      return last === this.#self ? ip : []
    })
  }

  /** Returns whether another candidate is alive, and can take addresses over. */
  canMove(ip: string): boolean {
    return this.#candidatesOf(ip).some((node) => this.#others.has(node))
  }

  isForwardedElsewhere(ip: string): boolean {
    return this.#forwarded.has(ip)
  }

  /** Returns whether the check of the address fails on another node. */
  isMissingElsewhere(ip: string): boolean {
    return this.#missing.has(ip)
  }

  /** Returns whether the pods answer the owner of an address that this node has listed as missing. */
  answersOwner(ip: string): boolean {
    return this.#answered.has(ip)
  }

  /** Returns whether kube-proxy answers on another node, and on a candidate of one of these addresses if any can move. */
  hasWorkingProxy(ips: readonly string[] = []): boolean {
    return this.#passesElsewhere(ips, (checks) => checks?.proxyAnswers === true)
  }

  /** The same for the API server. */
  hasApiAccess(ips: readonly string[]): boolean {
    return this.#passesElsewhere(ips, (checks) => checks?.api === 'answers')
  }

  /** True if this node should try the API server for a speaker that has lost it. */
  get isApiRequested(): boolean {
    return this.#isApiRequested
  }

  #passesElsewhere(ips: readonly string[], passes: (checks?: CheckResults) => boolean): boolean {
    const answers = (node: string) => passes(this.#others.get(node))
    if (![...this.#others.keys()].some(answers)) return false
    // One address is enough: a Service with few candidates must not hold those of other tenants back.
    return (
      ips.some((ip) => this.#candidatesOf(ip).some(answers)) || !ips.some((ip) => this.canMove(ip))
    )
  }
}

/** Returns the problems by node, for the routes of `self`: if its kube-proxy fails, only one that answers is better. */
export function problemsSeenBy(self: string, members: readonly Peer[]): Map<string, NodeProblem> {
  const isFailing = members.some(({ name, problem }) => name === self && problem === 'kubeProxy')
  return new Map(
    members.flatMap(({ name, problem, checks }) => {
      // Routes need no agreement, and old objects do not show whether another node has a session.
      if (name === self && problem === 'apiServer') return []
      const found = problem ?? (isFailing && !checks?.proxyAnswers ? 'kubeProxy' : undefined)
      return found ? [[name, found]] : []
    }),
  )
}

/** Returns the outdated speakers that `self` reports. They cannot write events, so the first other member does. */
export function listOutdated(self: string, members: readonly Peer[]): string[] {
  const outdated = members.flatMap(({ name, checks }) => (checks?.api === 'outdated' ? name : []))
  const reporter = members.find(({ checks }) => checks && (checks.api ?? 'answers') === 'answers')
  return reporter?.name === self ? outdated : []
}
