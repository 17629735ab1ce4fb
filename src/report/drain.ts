/** `drain`: predicts what happens to the addresses of a node that is excluded from announcing. */
import type { Service } from '../core/config/model.ts'
import { EXCLUDE_LABEL, findCandidates } from '../core/election/candidates/eligibility.ts'
import { indexNodes } from '../core/election/candidates/node-index.ts'
import type { NotAnnouncedCode } from '../core/reasons/not-announced.ts'
import { explainNoRoutes } from './snapshot/bgp-announcements.ts'
import { toEligibilityInput } from './snapshot/elections.ts'
import { describeMoveEffect, nameReplacement } from './snapshot/service-proxy.ts'
import type { MoveFacts } from './snapshot/service-proxy.ts'
import { SnapshotIndex } from './snapshot/snapshot-index.ts'
import type { Snapshot } from './snapshot/snapshot.ts'

/** It has the patches that remove EXCLUDE_LABEL from a machine configuration. */
export const TALOS_PAGE = 'docs/platforms.md#talos-linux'

/** Value of EXCLUDE_LABEL that marks a drained node; undrain removes no other value. */
export const DRAIN_VALUE = 'bellwether-drain'

export interface DrainPlan {
  /** Services that another node can announce. */
  readonly movable: readonly ServiceOnNode[]
  /** Services that no other node can announce: clients would not reach them. */
  readonly unmovable: readonly UnmovableService[]
}

interface Unmovable {
  readonly reason: string
  /** Why the other nodes cannot announce it. */
  readonly nodeReasons: readonly NotAnnouncedCode[]
}

export type UnmovableService = ServiceOnNode & Unmovable

const NO_NETWORK: Unmovable = {
  reason: 'noEligibleNode',
  nodeReasons: ['nodeNetworkUnavailable'],
}

export interface ServiceOnNode {
  /** `namespace/name`. */
  readonly service: string
  /** Those that this node announces. */
  readonly addresses: readonly string[]
}

export function planDrain(snapshot: Snapshot, node: string): DrainPlan {
  const index = new SnapshotIndex(snapshot)
  const { speakers, unavailable } = snapshot
  const label = { [EXCLUDE_LABEL]: DRAIN_VALUE }
  const drained = {
    ...snapshot,
    nodes: snapshot.nodes.flatMap((it) => {
      if (it.name === node) return { ...it, labels: { ...it.labels, ...label } }
      // Without the permission to read pods, all nodes count.
      const isReady = speakers.get(it.name)?.ready ?? unavailable.pods !== undefined
      return isReady ? it : []
    }),
  }
  const { withoutNetwork } = indexNodes(snapshot.nodes)
  // Nodes without network take addresses over only if no others are left: no reason to move one there on purpose.
  const online = {
    ...drained,
    nodes: drained.nodes.filter(({ name }) => name === node || !withoutNetwork.has(name)),
  }
  const servicesIn = (statuses: readonly { readonly service: string; readonly node: string }[]) =>
    new Set(statuses.filter((it) => it.node === node).map(({ service }) => service))
  const byLayer2 = servicesIn([...snapshot.l2Statuses, ...listUnreported(index)])
  const byBgp = servicesIn(snapshot.bgpStatuses)
  const explain = (service: Service, target: Snapshot): Unmovable | undefined => {
    if (byLayer2.has(service.key)) {
      const { reason, ineligible } = findCandidates(toEligibilityInput(target, service))
      if (reason)
        return { reason, nodeReasons: ineligible ? listReasons(ineligible, node) : [reason] }
    }
    const reason = byBgp.has(service.key) ? explainNoBgpNode(target, service) : undefined
    return reason && { reason, nodeReasons: [reason] }
  }
  const movable: ServiceOnNode[] = []
  const unmovable: UnmovableService[] = []
  for (const service of snapshot.services) {
    const { key, ingress } = service
    if (!byLayer2.has(key) && !byBgp.has(key)) continue
    const hasStatus = !byBgp.has(key) && index.statuses(key).length > 0
    const addresses = hasStatus ? index.addressesOn(node, service) : ingress
    const needsOffline = !withoutNetwork.has(node) && explain(service, online) !== undefined
    const reason = explain(service, drained) ?? (needsOffline ? NO_NETWORK : undefined)
    if (reason) unmovable.push({ service: key, addresses, ...reason })
    else movable.push({ service: key, addresses })
  }
  return { movable, unmovable }
}

/** Returns what the drain does to open connections. With BGP, that depends on the network, which only the speakers know. */
export function describeDrainEffect(snapshot: Snapshot, node: string, facts: MoveFacts): string {
  const { flags, bgpStatuses } = snapshot
  const effect = describeMoveEffect(flags, facts)
  if (!flags.connectionForwarding || nameReplacement(facts.proxy)) return effect
  if (!bgpStatuses.some((it) => it.node === node)) return effect
  const { sessions } = new SnapshotIndex(snapshot)
  const others = sessions.filter((it) => it.node !== node && it.since !== undefined)
  if (others.length > 0 && !others.some(({ established }) => established)) {
    return 'Connections to BGP addresses fail: no other node has a session; see kubectl bellwether bgp.'
  }
  return flags.bgpForwarding
    ? `${effect} For the exceptions with BGP: kubectl bellwether explain SERVICE`
    : 'Open connections to BGP addresses break: the speakers run with --disable-bgp-forwarding.'
}

/** Returns the expected owners of the Services without a ServiceL2Status: among many new ones, it is written late. */
const listUnreported = (index: SnapshotIndex): { service: string; node: string }[] =>
  index.snapshot.services
    .filter(({ key }) => index.statuses(key).length === 0)
    .flatMap((service) =>
      index.elections
        .expectedOwners(service)
        .flatMap(({ owner, unserved }) =>
          owner === undefined || unserved ? [] : { service: service.key, node: owner },
        ),
    )

/** Returns why the other nodes are not eligible; those without a ready speaker are left out before. */
function listReasons(
  ineligible: Readonly<Record<string, NotAnnouncedCode>>,
  drained: string,
): readonly NotAnnouncedCode[] {
  const others = Object.entries(ineligible).filter(([name]) => name !== drained)
  return others.length === 0 ? ['noCandidateAlive'] : [...new Set(others.map(([, code]) => code))]
}

/** Returns undefined if some node can announce the Service by BGP. */
function explainNoBgpNode(snapshot: Snapshot, service: Service): NotAnnouncedCode | undefined {
  const reasons = snapshot.nodes.map(({ name }) => name).map(explainNoRoutes(snapshot, service))
  return reasons.includes(undefined) ? undefined : reasons[0]
}

/** Returns the lines with which `drain` refuses if the speakers have `--ignore-exclude-lb`. */
export function adviseWithoutLabel(
  { flags, nodes }: Snapshot,
  node: string,
  { proxy, failingNode }: MoveFacts,
): string[] {
  const { connectionForwarding, releaseCordoned } = flags
  // A speaker whose connection forwarding does not work ignores a cordon.
  const isIgnored =
    connectionForwarding && proxy !== 'cilium' && (proxy === 'other' || failingNode !== undefined)
  const steps = [
    ...(connectionForwarding && proxy === 'cilium'
      ? ['turn connection forwarding off (docs/platforms.md#without-kube-proxy)']
      : []),
    ...(releaseCordoned ? [] : ['give the speakers --release-cordoned']),
    `run kubectl cordon ${node}`,
  ]
  const cordon = `instead, ${steps.join(', then ')}: it moves the layer 2 addresses, but withdraws no BGP route`
  const talos = nodes.some((it) => it.isExcludedByTalos) ? ` (${TALOS_PAGE})` : ''
  return [
    'drain has no effect: the speakers run with --ignore-exclude-lb',
    ...(isIgnored ? [] : [cordon]),
    `to move all addresses and routes, let the nodeSelectors of the advertisements leave ${node} out: docs/maintenance.md#without-the-exclude-label`,
    `to use drain, remove the label ${EXCLUDE_LABEL} from the nodes that must announce${talos}, and then --ignore-exclude-lb`,
  ]
}
