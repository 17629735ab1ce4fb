/**
 * FRRConfiguration of one node, as MetalLB writes it (internal/bgp/frrk8s), and with the fields `localASN` and
 * `sourceAddress`, which MetalLB ignores.
 */
import { DEFAULT_LOCAL_PREF } from '../bgp/advertised-routes.ts'
import type { NodePeer } from '../bgp/node-config.ts'
import type { Route } from '../bgp/route.ts'
import type { PeerRoutes } from '../bgp/route-table.ts'
import { toMs } from '../bgp/session-settings.ts'
import { compareText } from '../compare.ts'
import { formatPrefix } from '../wire/bgp/prefix.ts'
import type { FrrBfdProfile, FrrConfigurationSpec, FrrNeighbor } from './objects.ts'

export interface FrrConfiguration {
  readonly spec: FrrConfigurationSpec
  /** Reasons why BGPPeers are missing in it, by name. */
  readonly refused: ReadonlyMap<string, string>
}

/**
 * `hostname`: label `kubernetes.io/hostname` of the node. `peers`: in order of name.
 */
export function buildFrrConfiguration(
  hostname: string,
  peers: readonly NodePeer[],
  routes: PeerRoutes,
): FrrConfiguration {
  const refused = new Map<string, string>()
  const accepted: NodePeer[] = []
  for (const peer of peers) {
    const reason = findRefusal(peer, accepted)
    if (reason === undefined) accepted.push(peer)
    else refused.set(peer.name, reason)
  }
  const byVrf = Map.groupBy(accepted, ({ spec }) => spec.vrf ?? '')
  const routers = [...byVrf].map(([vrf, ofVrf]) => {
    const id = ofVrf.find(({ spec }) => spec.routerID)?.spec.routerID
    const neighbors = ofVrf.map((peer) =>
      toNeighbor(peer, [...(routes.get(peer.name)?.values() ?? [])]),
    )
    return {
      asn: ofVrf[0]?.spec.myASN ?? 0,
      ...(id && { id }),
      ...(vrf && { vrf }),
      neighbors,
      prefixes: sortUnique(neighbors.flatMap((it) => it.toAdvertise?.allowed?.prefixes ?? [])),
    }
  })
  const profiles = new Map(
    accepted.flatMap(({ spec, bfdProfile }): [string, FrrBfdProfile][] =>
      spec.bfdProfile && bfdProfile
        ? [[spec.bfdProfile, { name: spec.bfdProfile, ...bfdProfile }]]
        : [],
    ),
  )
  const spec = {
    nodeSelector: { matchLabels: { 'kubernetes.io/hostname': hostname } },
    bgp: { routers, bfdProfiles: [...profiles.values()] },
  }
  return { spec, refused }
}

/**
 * Returns why FRR or frr-k8s does not support a peer, although the speaker's own engine does: with it, frr-k8s would refuse all
 * changes for the node. Undefined: it does. `accepted`: peers that are configured.
 */
function findRefusal({ spec }: NodePeer, accepted: readonly NodePeer[]): string | undefined {
  const { myASN, localASN, routerID, vrf = '' } = spec
  if (spec.password) {
    return 'frr-k8s reads passwords only from Secrets: set passwordSecret instead of password'
  }
  const isLocalAsnUsed = localASN !== undefined && localASN !== myASN
  if (isLocalAsnUsed && (isInternalPeer(spec) || spec.peerASN === localASN)) {
    return 'FRR supports localASN only for a peer in another AS than myASN and localASN'
  }
  const ofVrf = accepted.filter((other) => (other.spec.vrf ?? '') === vrf)
  const same = spec.peerAddress && ofVrf.find((it) => it.spec.peerAddress === spec.peerAddress)
  if (same)
    return `FRR has one session with each address: BGPPeer ${same.name} has it; set nodeSelectors`
  const [first] = ofVrf
  if (first && first.spec.myASN !== myASN) {
    return `FRR has one AS number for all peers of a node: myASN is ${first.spec.myASN} in BGPPeer ${first.name}`
  }
  const withId = ofVrf.find((other) => other.spec.routerID)
  if (withId && routerID && withId.spec.routerID !== routerID) {
    return `FRR has one router ID for all peers of a node: routerID is ${withId.spec.routerID} in BGPPeer ${withId.name}`
  }
  return undefined
}

const isInternalPeer = ({ dynamicASN, peerASN, myASN }: NodePeer['spec']): boolean =>
  dynamicASN === 'internal' || peerASN === myASN

function toNeighbor({ spec, bfdProfile }: NodePeer, routes: readonly Route[]): FrrNeighbor {
  const { peerAddress, sourceAddress, passwordSecret, localASN, myASN } = spec
  return {
    ...(peerAddress ? { address: peerAddress } : { interface: spec.interface }),
    ...(spec.dynamicASN ? { dynamicASN: spec.dynamicASN } : { asn: spec.peerASN }),
    // FRR refuses its own number.
    ...(localASN && localASN !== myASN && { localASN }),
    port: spec.peerPort,
    ...(sourceAddress && { sourceaddress: sourceAddress }),
    ...(passwordSecret?.name && { passwordSecret: { name: passwordSecret.name } }),
    ...toTimers(spec),
    ...(spec.ebgpMultiHop && { ebgpMultiHop: true }),
    ...(spec.enableGracefulRestart && { enableGracefulRestart: true }),
    ...(spec.dualStackAddressFamily && { dualStackAddressFamily: true }),
    ...(bfdProfile && { bfdProfile: spec.bfdProfile }),
    toAdvertise: toAdvertise(routes, isInternalPeer(spec)),
  }
}

/** frr-k8s needs both timers or none: without them, sessions can be shared with other FRRConfigurations. */
function toTimers({
  holdTime,
  keepaliveTime,
  connectTime,
}: NodePeer['spec']): Partial<FrrNeighbor> {
  const [hold, keepalive, connect] = [holdTime, keepaliveTime, connectTime].map(toMs)
  const holdMs = hold ?? (keepalive === undefined ? undefined : 3 * keepalive)
  return {
    ...(holdMs !== undefined && {
      holdTime: formatSeconds(holdMs),
      keepaliveTime: formatSeconds(keepalive ?? holdMs / 3),
    }),
    ...(connect !== undefined && { connectTime: formatSeconds(connect) }),
  }
}

const formatSeconds = (ms: number): string => `${Math.trunc(ms / 1000)}s`

function toAdvertise(routes: readonly Route[], isInternal: boolean): FrrNeighbor['toAdvertise'] {
  const withCommunity = groupPrefixes(routes, (route) => [
    ...route.communities.map((value) => `${value >>> 16}:${value & 0xffff}`),
    ...route.largeCommunities.map((parts) => `large:${parts.join(':')}`),
  ])
  const withLocalPref = groupPrefixes(routes, ({ localPref }) =>
    localPref === DEFAULT_LOCAL_PREF ? [] : [String(localPref)],
  )
  // FRR would also prepend for a peer in the same AS, which drops such a route as a loop.
  const withAsPathPrepend = groupPrefixes(routes, ({ asPathPrepend }) =>
    asPathPrepend === undefined || isInternal ? [] : [String(asPathPrepend)],
  )
  return {
    allowed: { prefixes: sortUnique(routes.map(formatPrefix)) },
    ...(withCommunity.length > 0 && {
      withCommunity: withCommunity.map(([community, prefixes]) => ({ community, prefixes })),
    }),
    ...(withLocalPref.length > 0 && {
      withLocalPref: withLocalPref.map(([value, prefixes]) => ({
        localPref: Number(value),
        prefixes,
      })),
    }),
    ...(withAsPathPrepend.length > 0 && {
      withAsPathPrepend: withAsPathPrepend.map(([value, prefixes]) => ({
        asPathPrepend: Number(value),
        prefixes,
      })),
    }),
  }
}

/** Returns the prefixes of all routes with the same attribute, in order of both. */
function groupPrefixes(
  routes: readonly Route[],
  attributesOf: (route: Route) => readonly string[],
): [attribute: string, prefixes: string[]][] {
  const groups = new Map<string, string[]>()
  for (const route of routes) {
    for (const attribute of attributesOf(route)) {
      const prefixes = groups.getOrInsertComputed(attribute, () => [])
      prefixes.push(formatPrefix(route))
    }
  }
  return [...groups]
    .map(([attribute, prefixes]): [string, string[]] => [attribute, prefixes.sort(compareText)])
    .sort(([a], [b]) => compareText(a, b))
}

const sortUnique = (texts: readonly string[]): string[] => [...new Set(texts)].sort(compareText)
