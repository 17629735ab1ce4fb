/** Explains a packet that came into a node, and did not leave it. */
import { formatList } from '../../../core/format-list.ts'
import type { Remedy } from '../../../core/reasons/advice.ts'
import { findBridgeNetfilter } from './bridge-netfilter.ts'
import { findOutgoing } from './flows.ts'
import {
  findAnnouncers,
  findNodeByMac,
  interfaceOf,
  isAddressOf,
  isInRanges,
  listPackets,
  routeOf,
  traceOf,
} from './observations.ts'
import type { Observations, SeenPacket } from './observations.ts'
import type { Path } from './path.ts'
import { namesOf, withPort } from './verdict.ts'
import type { Place, Stop } from './verdict.ts'

const inNode = (node: string, text: string, remedy: Remedy, ...details: string[]): Stop => ({
  place: 'node',
  node,
  text,
  remedy,
  details,
})

const checkRules = (node: string): Remedy =>
  `check the rules of ${node}: nft list ruleset; iptables-save`

/** The trace shows no cause. */
const inRules = (
  node: string,
  text: string,
  suspects: readonly string[],
  ...details: string[]
): Stop => ({
  ...inNode(node, text, checkRules(node), ...details),
  suspects,
})

/** Returns a setting with which the kernel does not forward this packet. */
function findSetting(seen: Observations, packet: SeenPacket): Stop | undefined {
  const { node, source, interface: name } = packet
  const { forwardingOff, rpFilter = 0 } = interfaceOf(seen, packet) ?? {}
  if (forwardingOff !== undefined) {
    return inNode(
      node,
      `did not leave ${node}: ${forwardingOff} is 0`,
      `run \`sysctl -w ${forwardingOff}=1\` on ${node}`,
    )
  }
  const route = routeOf(seen, node, source)
  if (!route || rpFilter === 0 || route.interface === name) return undefined
  if (rpFilter !== 1 && route.interface !== undefined) return undefined
  const wayBack =
    route.interface === undefined
      ? `there is no route to ${source}`
      : `the route to ${source} uses ${route.interface}`
  return inNode(
    node,
    `did not leave ${node}: rp_filter of ${name} is ${rpFilter}, and ${wayBack}`,
    `route ${source} through ${name} on ${node}`,
  )
}

/** Returns why the node cannot send to `ip`. `beyond`: the place of the next hop. */
function findDeadEnd(
  seen: Observations,
  node: string,
  ip: string,
  beyond: Place,
): Stop | undefined {
  const route = routeOf(seen, node, ip)
  if (route && route.interface === undefined) {
    return inNode(
      node,
      `did not leave ${node}, which has no route to ${ip}`,
      `repair the route on ${node}: ip route get ${ip}`,
    )
  }
  if (route?.neighbor !== 'unresolved') return undefined
  const { gateway, interface: name = '' } = route
  const pod = seen.target.pods?.find((it) => it.ip === ip && it.node === node)
  const hop =
    gateway === undefined
      ? pod
        ? `pod ${pod.name} (${ip})`
        : ip
      : `${gateway}, the next hop to ${ip},`
  return {
    place: beyond,
    text: `did not leave ${node}: ${hop} does not answer ${namesOf(seen.target).neighbor} on ${name}`,
    details: [
      `possible causes: its interface is down, the link to it loses packets, or this route of ${node} is wrong`,
    ],
    remedy: `check that ${node} reaches ${gateway ?? ip} on ${name}, and that this is the right next hop: ip route get ${ip}`,
  }
}

function describeRefusal({ front, back }: Path, node: string): string {
  const refusal = findOutgoing([...front.refusals, ...back.refusals], node)
  if (!refusal) return ''
  return `; ${node} sent ${refusal.kind === 'reset' ? 'a reset' : 'an ICMP error'} back`
}

/** Returns why the node need not serve this client at all. */
export function findUnserved({ seen, atProxy, ip: client }: Path): Stop | undefined {
  const { ip, sourceRanges } = seen.target
  const { node, sourceMac } = atProxy
  if (sourceRanges.length > 0 && !isInRanges(client, sourceRanges)) {
    const text = `did not leave ${node}: loadBalancerSourceRanges of the Service does not include ${client}`
    return inNode(node, text, `add ${client} to spec.loadBalancerSourceRanges`)
  }
  const announcers = findAnnouncers(seen)
  if (findNodeByMac(seen, sourceMac) || announcers.includes(node)) return undefined
  if (announcers.length === 0) return notAnnounced(seen)
  const text = `went to the wrong node, and no further: ${ip} is announced by ${formatList(announcers)}, not by ${node}`
  const replies = listPackets(seen).filter(({ kind }) => kind === 'neighborReply')
  if (findOutgoing(replies, node)) {
    const remedy: Remedy = `remove ${ip} from the interfaces of ${node}; with IPVS, set strictARP: true`
    return inNode(
      node,
      text,
      remedy,
      `${node} answers ${namesOf(seen.target).neighbor} for it nevertheless`,
    )
  }
  const owner = findAnnouncers(seen, 'layer2').find((it) => !traceOf(seen, it))
  if (owner !== undefined) {
    return {
      place: 'unknown',
      text: `did not leave ${node} for a pod of the Service`,
      details: [
        `either ${owner} has passed it on (all-nodes), or the sender has the wrong node for ${ip}`,
      ],
      remedy: `check the rules of ${node} if ${sourceMac} belongs to ${owner}; otherwise, the neighbor entries and routes of that host`,
    }
  }
  const sender = seen.client?.isOnLink ? 'this machine' : 'the router or client'
  return {
    place: 'network',
    text,
    details:
      seen.target.policy === 'Cluster'
        ? [`with policy Cluster, ${node} should forward it nevertheless: check its rules, too`]
        : [],
    remedy: `delete the old or static neighbor entry or route for ${ip} on ${sender} with the MAC address ${sourceMac}`,
  }
}

export const notAnnounced = ({ target }: Observations): Stop => ({
  place: 'announcement',
  text: `reached no pod: no node announces ${target.ip}`,
  remedy: `see the reason: kubectl bellwether explain ${target.service}`,
})

/** The node that must choose a pod has sent the request to none. */
export function explainNotProxied(path: Path): Stop {
  const { seen, atProxy } = path
  const { node } = atProxy
  const { ip, policy, pods: all } = seen.target
  const known = findUnserved(path) ?? findSetting(seen, atProxy)
  if (known) return known
  const text = `did not leave ${node} for a pod of the Service${describeRefusal(path, node)}`
  const pods = (all ?? []).filter((it) => it.serving && (policy === 'Cluster' || it.node === node))
  if (all && pods.length === 0) {
    const cause = `${policy === 'Local' ? `the policy is Local, and ${node}` : 'the Service'} has no ready pod with this port`
    return inNode(
      node,
      text,
      'check that the pods are ready, and have the targetPort of the Service',
      cause,
    )
  }
  const local = pods.find((it) => isAddressOf(seen, node, it.ip))
  if (local) return explainHostPod(path, node, local)
  const deadEnds = pods.flatMap((it) => findDeadEnd(seen, node, it.ip, 'podNetwork') ?? [])
  const [deadEnd] = deadEnds
  if (deadEnd && deadEnds.length === pods.length) return deadEnd
  if (deadEnd) {
    const doubt = `the trace does not show whether ${node} chose this pod; if not, its rules have dropped the packet`
    const place = deadEnds.every((it) => it.place === 'node') ? 'node' : 'unknown'
    return { ...deadEnd, place, details: [...(deadEnd.details ?? []), doubt] }
  }
  const policyToo = pods.some((it) => it.node === node) ? ' or a NetworkPolicy' : ''
  const causes = `possible causes: a firewall${policyToo} on ${node}, or missing or outdated rules of kube-proxy for ${ip}`
  // A bridge refuses nothing.
  const bridge = describeRefusal(path, node) === '' && findBridgeNetfilter(path, pods)
  if (bridge) return inNode(node, text, bridge.remedy, ...bridge.details, `other ${causes}`)
  const stop = inRules(
    node,
    text,
    [...(policyToo ? ['network policies'] : []), 'return path'],
    causes,
    'a pod network with IPsec would hide this step',
  )
  return policy === 'Local' ? { ...stop, remedy: checkNodeName(seen, node) } : stop
}

/** With a wrong node name, kube-proxy finds no local pod, and drops the packets of a Service with policy Local. */
function checkNodeName({ target }: Observations, node: string): Remedy {
  const ip = target.nodes.find(({ name }) => name === node)?.addresses[0] ?? node
  const port = target.healthCheckNodePort
  const command = port ? ` (curl ${withPort(ip, port)})` : ''
  return `check the healthCheckNodePort of the Service on ${node}${command}. If it says localEndpoints: 0, start kube-proxy there with --hostname-override=${node}. If not, ${checkRules(node)}`
}

function explainHostPod(path: Path, node: string, pod: NonNullable<Path['pod']>): Stop {
  return inNode(
    node,
    `got no reply on ${node}${describeRefusal(path, node)}`,
    `check that pod ${pod.name} listens on port ${pod.port}, and that the firewall of ${node} allows it`,
    'the pod uses the network of the node, so the trace cannot separate its program from the rules of the node',
  )
}

/** The node of the pod has received the request from another node. */
export function explainNotDelivered(path: Path, packet: SeenPacket): Stop {
  const { seen, pod } = path
  const { node, destination } = packet
  if (pod && isAddressOf(seen, node, pod.ip)) return explainHostPod(path, node, pod)
  return (
    findSetting(seen, packet) ??
    findDeadEnd(seen, node, destination, 'podNetwork') ?? {
      ...inRules(
        node,
        `did not leave ${node} for the pod${describeRefusal(path, node)}`,
        ['network policies'],
        `possible causes: a firewall on ${node}, or a NetworkPolicy that does not allow ${packet.source}`,
      ),
      remedy: `allow ${packet.source} in the NetworkPolicy of the pod, if it has one, or ${checkRules(node)}`,
    }
  )
}

/** `packet`: the reply as it came in. */
export function explainReplyDropped({ seen, atProxy, back, ip }: Path, packet: SeenPacket): Stop {
  const { node } = packet
  const isLast = node === atProxy.node
  if (packet.direction === 'otherHost') {
    return {
      place: 'podNetwork',
      text: `did not leave ${node}: the pod sent it to ${packet.destinationMac}, which is not the MAC address of its interface there`,
      remedy: 'check the routes and neighbor entries in the pod, or recreate it',
    }
  }
  if (isLast && findOutgoing(back.replies, node)) {
    const text = `left ${node} with the address of the pod instead of ${seen.target.ip}`
    return inNode(node, text, checkRules(node), 'it has bypassed connection tracking')
  }
  return (
    findSetting(seen, packet) ??
    findDeadEnd(
      seen,
      node,
      isLast ? ip : packet.destination,
      isLast ? 'returnPath' : 'podNetwork',
    ) ??
    inRules(
      node,
      `did not leave ${node}`,
      isLast ? ['return path'] : [],
      `possible causes: a firewall or a routing rule on ${node}`,
    )
  )
}

/** Returns why packets between this node and the pods can be missing, although it has recorded all that it saw. */
export function findHiddenPods({ seen, isAmbiguous }: Path, node: string): string | undefined {
  const trace = traceOf(seen, node)
  if (isAmbiguous) return 'the packets of several clients look the same after address translation'
  if (!seen.target.pods) return 'the plugin could not read the EndpointSlices'
  if (!trace?.watchedPods)
    return `the speaker on ${node} could not read the EndpointSlices from the API server`
  return trace.usesKubeProxy
    ? undefined
    : `no kube-proxy was found on ${node}, and eBPF can hide this step`
}
