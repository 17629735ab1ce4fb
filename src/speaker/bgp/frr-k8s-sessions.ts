/**
 * BGP by frr-k8s (`--bgp-backend=frr-k8s`): FRR runs in other pods, gets its configuration by an FRRConfiguration, and
 * reports its sessions as BGPSessionStates.
 */
import type { NodePeer } from '../../core/bgp/node-config.ts'
import type { SessionStatus } from '../../core/bgp/session-view.ts'
import { toLabelValue } from '../../core/config/fit-name.ts'
import { buildFrrConfiguration } from '../../core/frr-k8s/frr-configuration.ts'
import { SESSION_NODE_LABEL, bgpSessionState, frrNodeState } from '../../core/frr-k8s/objects.ts'
import { describeNodeState, toSessionStatuses } from '../../core/frr-k8s/session-status.ts'
import type { ClusterDeps } from '../../ports/cluster-deps.ts'
import type { Store } from '../../ports/cluster.ts'
import { BGP_SESSION_STATES, FRR_NODE_STATES } from '../../ports/resources.ts'
import type { PeerRoutes } from '../messages/bgp-messages.ts'
import type { BgpBackend, SessionReports } from './bgp-backend.ts'
import { FrrConfigurationWriter } from './frr-configuration-writer.ts'
import type { FrrConfigurationOptions } from './frr-configuration-writer.ts'
import { SESSIONS_TIMEOUT_MS, StartWait } from './start-wait.ts'

export interface FrrK8sDeps extends ClusterDeps, FrrConfigurationOptions {
  /** Returns the label `kubernetes.io/hostname` of this node. */
  readonly hostname: () => string
  /** Takes all sessions, each time one of them changes. */
  readonly onSessions: (sessions: readonly SessionStatus[]) => void
}

export class FrrK8sSessions implements BgpBackend {
  readonly #deps: FrrK8sDeps
  readonly #writer: FrrConfigurationWriter
  readonly #startWait: StartWait
  #peers: readonly NodePeer[] | undefined
  #routes: PeerRoutes | undefined
  #refused: ReadonlyMap<string, string> = new Map()
  #reported: { readonly sessions: Store; readonly node: Store } | undefined
  /** By name of the BGPPeer. */
  #sessions: ReadonlyMap<string, SessionStatus> = new Map()

  constructor(deps: FrrK8sDeps) {
    this.#deps = deps
    this.#startWait = new StartWait(deps.clock)
    this.#writer = new FrrConfigurationWriter(deps, deps, () => this.#report())
  }

  setPeers(peers: readonly NodePeer[]): void {
    this.#peers = peers
    if (!this.#routes) this.#startWait.awaitAttempt()
    if (peers.length > 0) this.#reported ??= this.#watchReports()
    this.#configure()
  }

  setRoutes(routes: PeerRoutes): void {
    this.#routes = routes
    this.#startWait.endWithin(SESSIONS_TIMEOUT_MS)
    this.#configure()
  }

  notReady(): string[] {
    if (this.#startWait.isOver) return []
    if (!this.#routes) return ['BGP routes not computed yet']
    return this.#writer.isCurrent ? [] : ['FRRConfiguration not written yet']
  }

  fetchView(): Promise<SessionReports> {
    const sessions = (this.#peers ?? []).flatMap(({ name, spec }) => {
      const status = this.#sessions.get(name)
      const wantedPrefixes = this.#routes?.get(name)?.size ?? 0
      return status ? [{ ...status, vrf: spec.vrf || 'default', wantedPrefixes }] : []
    })
    return Promise.resolve({ isRunning: false, sessions })
  }

  /** FRR goes on: the next speaker takes the configuration over. */
  stop(): Promise<void> {
    return Promise.resolve()
  }

  /** Before the first routes, the configuration of the previous speaker stays. */
  #configure(): void {
    if (!this.#peers || !this.#routes) return
    const hostname = this.#deps.hostname()
    const { spec, refused } = buildFrrConfiguration(hostname, this.#peers, this.#routes)
    this.#refused = refused
    this.#writer.set(this.#peers.length > refused.size ? spec : undefined)
    this.#report()
  }

  #watchReports() {
    const { cluster, clock, node, namespace, signal } = this.#deps
    const onChange = () => this.#report()
    // A kind that the API server does not serve causes no change.
    clock.after(SESSIONS_TIMEOUT_MS, onChange)
    const labelSelector = `${SESSION_NODE_LABEL}=${toLabelValue(node)}`
    const ofNode = { fieldSelector: `metadata.name=${node}` }
    return {
      sessions: cluster.watch(BGP_SESSION_STATES, { namespace, labelSelector }, onChange, signal),
      node: cluster.watch(FRR_NODE_STATES, ofNode, onChange, signal),
    }
  }

  #report(): void {
    if (!this.#peers || !this.#reported) return
    const { sessions, node } = this.#reported
    // Before the first list, an established session would look like a lost one.
    if (!sessions.synced && !sessions.missing) return
    const [nodeState] = node.objects.values()
    const results = frrNodeState.safeParse(nodeState).data?.status
    const report = {
      states: [...sessions.objects.values()].flatMap(
        (object) => bgpSessionState.safeParse(object).data?.status ?? [],
      ),
      problem: this.#writer.error ?? (results && describeNodeState(results)),
      refused: this.#refused,
      lacksAsPathPrepend: this.#writer.lacksAsPathPrepend,
    }
    const statuses = toSessionStatuses(this.#peers, report, this.#sessions, Date.now())
    this.#sessions = new Map(statuses.map((status) => [status.peer, status]))
    this.#deps.onSessions(statuses)
  }
}
