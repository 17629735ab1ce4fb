/**
 * Checks this speaker's network and configuration every second. Reports each problem, and its end, as an
 * event on the speaker's pod and as a log line with the event's reason.
 */
import type { TcpPortState } from '../../adapters/sockets/tcp-port-probe.ts'
import { ProblemTracker } from '../../core/diagnosis/problem-tracker.ts'
import type { ActiveProblem } from '../../core/diagnosis/problem-tracker.ts'
import { findOpenPorts, findSpeakerProblems } from '../../core/diagnosis/speaker-problems.ts'
import type { NetworkProblem } from '../../core/config/crd/configuration-state.ts'
import type {
  ProblemEventReason,
  ProblemReason,
  SpeakerProblem,
} from '../../core/diagnosis/problem-texts.ts'
import type { Pod } from '../../core/config/model.ts'
import type { GossipFault } from '../../core/memberlist/gossip-faults.ts'
import type { Clock } from '../../ports/clock.ts'
import type { Log } from '../../ports/log.ts'
import { PortCheck } from './port-check.ts'

const CHECK_INTERVAL_MS = 1000
const MAX_PUBLISHED_SUBJECTS = 10

export interface DiagnosisDeps {
  readonly clock: Clock
  readonly log: Log
  /** Address of this speaker. */
  readonly self: string
  readonly node: string
  readonly gossipPort: number
  /** The memberlist secret exists but has no content. */
  readonly secretEmpty: boolean
  readonly probePort: (address: string) => Promise<TcpPortState>
  /** Records an event on this speaker's pod. */
  readonly recordEvent: (
    type: 'Normal' | 'Warning',
    reason: ProblemEventReason,
    message: string,
  ) => void
  /** Takes all problems for which there are events, for the ConfigurationState of this speaker. */
  readonly publish: (problems: readonly NetworkProblem[]) => void
}

export class Diagnosis {
  readonly #deps: DiagnosisDeps
  readonly #tracker: ProblemTracker
  readonly #ports: PortCheck
  #speakers: readonly Pod[] = []
  #gossipFaults: readonly GossipFault[] = []
  #outdated: readonly string[] = []
  readonly #ofNode = new Map<ProblemReason, SpeakerProblem>()
  /** Addresses of the current members. */
  #members: ReadonlySet<string> = new Set()
  /** By address of a former member. */
  readonly #lastMemberAt = new Map<string, number>()

  constructor(deps: DiagnosisDeps) {
    this.#deps = deps
    this.#tracker = new ProblemTracker(deps.gossipPort)
    this.#ports = new PortCheck(deps.clock, deps.probePort)
    this.#check()
  }

  /** `pods`: all speaker pods, including this one. */
  setSpeakers(pods: readonly Pod[]): void {
    const { clock, node: ownNode, self } = this.#deps
    const before = new Map(this.#speakers.map(({ name, address }) => [name, address]))
    this.#speakers = pods.filter(({ address, node }) => address !== self && node !== ownNode)
    for (const { name, address } of this.#speakers) {
      // A speaker listens on the new address of its node only after its restart: it gets the time of a failed member.
      if ((before.get(name) || address) !== address) this.#lastMemberAt.set(address, clock.now())
    }
    const addresses = this.#speakers.map(({ address }) => address)
    this.#ports.setAddresses(addresses)
    for (const address of this.#lastMemberAt.keys()) {
      if (!addresses.includes(address)) this.#lastMemberAt.delete(address)
    }
  }

  /** `addresses`: of the members that are alive or suspect. */
  setMembers(addresses: ReadonlySet<string>): void {
    const now = this.#deps.clock.now()
    for (const address of this.#members) this.#lastMemberAt.set(address, now)
    for (const address of addresses.difference(this.#members)) this.#ports.recheck(address)
    this.#members = addresses
  }

  setOutdated(nodes: readonly string[]): void {
    this.#outdated = nodes
  }

  setGossipFaults(faults: readonly GossipFault[]): void {
    this.#gossipFaults = faults
  }

  /** Takes a problem of this node that another part has found. `detail` undefined: it is over. */
  setProblem(reason: ProblemReason, detail: string | undefined, subject = ''): void {
    if (detail === undefined) this.#ofNode.delete(reason)
    else this.#ofNode.set(reason, { reason, subject, detail })
  }

  get activeProblems(): readonly ActiveProblem[] {
    return this.#tracker.activeProblems
  }

  #check(): void {
    const { clock, log, recordEvent, publish, secretEmpty } = this.#deps
    const now = clock.now()
    const tcpPorts = this.#ports.states(now)
    this.#tracker.end('GossipPortBlocked', findOpenPorts(this.#speakers, tcpPorts))
    if (!this.#ofNode.has('BGPSessionsLost'))
      this.#tracker.end('BGPSessionsLost', [this.#deps.node])
    const problems = findSpeakerProblems({
      node: this.#deps.node,
      speakers: this.#speakers,
      gossipFaults: this.#gossipFaults,
      tcpPorts,
      lastMemberMs: (address) => this.#lastMemberMs(address, now),
      secretEmpty,
      outdated: this.#outdated,
      active: this.activeProblems,
      ofNode: [...this.#ofNode.values()],
    })
    const events = this.#tracker.update(problems, now)
    for (const { type, reason, message } of events) {
      log[type === 'Warning' ? 'warn' : 'info'](reason, { message })
      recordEvent(type, reason, message)
    }
    if (events.length > 0) publish(this.#tracker.reportedProblems.map(toNetworkProblem))
    clock.after(CHECK_INTERVAL_MS, () => this.#check())
  }

  #lastMemberMs(address: string, now: number): number | undefined {
    if (this.#members.has(address)) return 0
    const lastAt = this.#lastMemberAt.get(address)
    return lastAt === undefined ? undefined : now - lastAt
  }
}

const toNetworkProblem = ({ reason, message, subjects }: ActiveProblem): NetworkProblem => ({
  reason,
  message,
  subjects: subjects.filter((it) => it !== '').slice(0, MAX_PUBLISHED_SUBJECTS),
})
