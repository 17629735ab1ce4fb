/** The nodes and the pod that one connection has used. */
import type { TracedPod } from '../../../core/trace/pods.ts'
import { findIncoming, findOutgoing } from './flows.ts'
import type { Flow } from './flows.ts'
import { findNodeByMac, routeOf } from './observations.ts'
import type { Observations, Outcome, SeenPacket } from './observations.ts'

export interface Path extends Flow {
  readonly seen: Observations
  /** Undefined: it is not known to be a connection of the plugin. */
  readonly outcome: Outcome | undefined
  /** The request on the first node. */
  readonly arrival: SeenPacket
  /** The request on the node that chooses the pod: another one if all nodes serve the address. */
  readonly atProxy: SeenPacket
  /** Undefined: no packet to a pod was seen. */
  readonly pod: Omit<TracedPod, 'serving'> | undefined
  /** Repeated requests went to other pods. `back` does not have them. */
  readonly hasOtherPods?: boolean
}

/** Returns undefined if the request has not arrived at any node. */
export function findPath(seen: Observations, flow: Flow, outcome?: Outcome): Path | undefined {
  const { front, back } = flow
  const nodes = [...new Set(front.requests.map(({ node }) => node))]
  const arrivals = nodes.flatMap((node) => findIncoming(front.requests, node) ?? [])
  const sending = (packets: readonly SeenPacket[]) =>
    arrivals.filter(({ node }) => findOutgoing(packets, node))
  const passing = sending(front.requests)
  const [atProxy] = [
    ...sending(front.replies),
    ...sending(back.requests),
    ...arrivals.filter((it) => !passing.includes(it)),
    ...passing.filter(({ sourceMac }) => findNodeByMac(seen, sourceMac)),
    ...passing,
  ]
  if (!atProxy) return undefined
  const arrival = passing.find(({ sourceMac }) => !findNodeByMac(seen, sourceMac)) ?? atProxy
  // A repeated request can go to another pod: the one that has replied counts.
  const toPod =
    back.requests.find((it) => it.destination === back.replies[0]?.source) ?? back.requests[0]
  if (!toPod) return { ...flow, seen, outcome, arrival, atProxy, pod: undefined }
  const { destination: ip, destinationPort: port } = toPod
  const pod = seen.target.pods?.find((it) => it.ip === ip) ?? {
    name: ip,
    ip,
    port,
    node: undefined,
  }
  const requests = back.requests.filter(({ destination }) => destination === ip)
  const hasOtherPods = requests.length < back.requests.length
  return {
    ...flow,
    back: { ...back, requests },
    seen,
    outcome,
    arrival,
    atProxy,
    pod,
    hasOtherPods,
  }
}

/** Returns `on eth0 to 02:00:00:00:00:01 (w2)`. */
export function describeHop(seen: Observations, packet: SeenPacket): string {
  const isOut = packet.direction === 'out'
  const mac = isOut ? packet.destinationMac : packet.sourceMac
  if (mac === '') return `on ${packet.interface}`
  const route = isOut ? routeOf(seen, packet.node, packet.destination) : undefined
  const gateway =
    route?.interface === packet.interface && route.gateway && `gateway ${route.gateway}`
  const host = findNodeByMac(seen, mac) ?? gateway
  return `on ${packet.interface} ${isOut ? 'to' : 'from'} ${mac}${host ? ` (${host})` : ''}`
}
