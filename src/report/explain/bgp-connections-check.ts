/** Says whether the open connections of a Service survive when a router chooses another node for them (docs/open-connections.md). */
import { findReceivers, speaksBgp } from '../../core/bgp/forwarded-addresses.ts'
import { findAdvertisements } from '../../core/bgp/selection.ts'
import type { Service } from '../../core/config/model.ts'
import { MAX_SEARCH_NODES } from '../../core/data-path/forwarding-table.ts'
import type { SearchResult } from '../../core/data-path/plan/search-nodes.ts'
import { addressesOf } from '../../core/election/candidates/service-addresses.ts'
import { formatIp } from '../../core/net/ip.ts'
import type { Ip } from '../../core/net/ip.ts'
import { ok, unknown } from '../findings.ts'
import type { Finding } from '../findings.ts'
import {
  describeFailingNode,
  findFailingNode,
  findServiceProxy,
  nameReplacement,
} from '../snapshot/service-proxy.ts'
import type { SnapshotIndex } from '../snapshot/snapshot-index.ts'
import type { SpeakerView } from '../snapshot/speaker-views.ts'

const WHEN = 'when a node begins or ceases to announce the Service'

/** Connections break with MetalLB, too: that is no fault of the Service. */
const breaks = (reason: string): Finding => ok(`can break ${WHEN}: ${reason}`)

const NOT_ASKED: Readonly<
  Record<Exclude<SearchResult, 'asked'> | 'unknown', (node: string, other: string) => string>
> = {
  unknown: (node, other) => `${node} has no report that connection forwarding works on ${other}`,
  otherSegment: (node, other) =>
    `${other} has no address on the segment of ${node}. With a router in each rack, they survive while each rack keeps an announcing node`,
  tooMany: (node) => `more than ${MAX_SEARCH_NODES + 1} nodes speak BGP on the segment of ${node}`,
  untested: (node, other) => `no test packet of ${node} has come back from ${other}`,
  failing: (node, other) => `${other} does not answer ${node}`,
  reversePath: (_, other) =>
    `rp_filter=1 on ${other} would drop the packets that other nodes pass to it; set it to 2`,
}

interface Cause {
  readonly text: string
  /** True if the other node is only behind a router. */
  readonly isRack?: boolean
}

/** `announcing`: the nodes that announce the Service. */
export function checkBgpConnections(
  { snapshot, speakerViews, nodeStates }: SnapshotIndex,
  service: Service,
  announcing: readonly string[],
): Finding | undefined {
  const { flags, bgp, config, unavailable } = snapshot
  if (announcing.length === 0 || !service.ports.some(({ protocol }) => protocol === 'TCP'))
    return undefined
  if (unavailable.pods !== undefined) return unknown(unavailable.pods)
  // It would not help to turn connection forwarding on.
  const views = announcing.flatMap((node) => speakerViews.available.get(node) ?? [])
  const replacement = nameReplacement(findServiceProxy(views, snapshot.clues?.ciliumConfig))
  if (replacement) return breaks(`${replacement} has replaced kube-proxy`)
  if (!flags.connectionForwarding) return breaks('connection forwarding is off')
  if (!flags.bgpForwarding) return breaks('the speakers run with --disable-bgp-forwarding')
  const cluster = { allPeers: bgp.peers, allAdvertisements: bgp.advertisements }
  const addresses = addressesOf(service, config)
    .map((it) => {
      const advertisements = findAdvertisements(service, it, bgp.advertisements)
      return { ip: it.ip, ...findReceivers(advertisements, bgp.peers) }
    })
    .filter(({ hasPeer }) => hasPeer)
  const [inVrf] = addresses.flatMap((it) => it.inVrf ?? [])
  if (inVrf !== undefined) return breaks(`BGPPeer ${inVrf} is in a VRF`)
  if (views.length === 0) return unknown(speakerViews.explainMissing(announcing[0]))
  // With the policy Local, the next pod can be on any node.
  const nodes = snapshot.nodes.flatMap(({ name, labels }) =>
    nodeStates.hasReadySpeaker(name) && speaksBgp(labels, cluster) ? name : [],
  )
  const others = service.externalTrafficPolicy === 'Local' ? nodes : announcing
  const causes = views.flatMap((view) =>
    addresses.flatMap(({ ip }) => findCauses(view, ip, others)),
  )
  const failingNode = findFailingNode([...speakerViews.available.values()])
  // Routed racks come last: their text promises something.
  const reason =
    causes.find(({ isRack }) => !isRack)?.text ??
    (failingNode && describeFailingNode(failingNode)) ??
    causes[0]?.text
  return reason === undefined ? ok(`TCP connections survive ${WHEN}`) : breaks(reason)
}

/** Returns why the node does not find the connections of all others. */
function findCauses(view: SpeakerView, ip: Ip, others: readonly string[]): Cause[] {
  const { node, bgpForwarding, allNodes } = view
  if (allNodes.some((it) => it.ip === formatIp(ip))) return []
  if (!bgpForwarding) {
    return [
      {
        text: `${node} has no rules for BGP addresses; see kubectl bellwether explain node/${node}`,
      },
    ]
  }
  const known = bgpForwarding.nodes.filter(({ family }) => family === ip.family)
  const results = new Map(known.map((it) => [it.node, it.result]))
  const causes = others.flatMap((other): Cause[] => {
    const result = results.get(other) ?? 'unknown'
    if (other === node || result === 'asked') return []
    return [{ text: NOT_ASKED[result](node, other), isRack: result === 'otherSegment' }]
  })
  if (!bgpForwarding.unsearched.includes(formatIp(ip))) return causes
  return [
    ...causes,
    { text: `${node} asks only the nodes that it knows from layer 2, at most four` },
  ]
}
