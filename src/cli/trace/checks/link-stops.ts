/** Explains a packet that has left a node, and did not arrive or got no answer. */
import { findBridgeNetfilter } from './bridge-netfilter.ts'
import { findIncoming } from './flows.ts'
import {
  findGap,
  findNodeByMac,
  interfaceOf,
  isAddressOf,
  isConnected,
  routeOf,
} from './observations.ts'
import type { Observations, SeenPacket } from './observations.ts'
import { describeHop } from './path.ts'
import type { Path } from './path.ts'
import type { Stop } from './verdict.ts'

/** Returns true if the interface has an address of the Node object: it is no tunnel, and no link to a pod. */
const isOnUplink = (seen: Observations, packet: SeenPacket): boolean =>
  interfaceOf(seen, packet)?.addresses.some((ip) => isAddressOf(seen, packet.node, ip)) ?? false

/** Returns the number of ports on which a bridge or bond has sent the packet; undefined for another interface. */
function countPorts({ seen, front, back }: Path, sent: SeenPacket): number | undefined {
  if (!interfaceOf(seen, sent)?.hasPorts) return undefined
  const alike = [front.requests, front.replies, back.requests, back.replies].find((it) =>
    it.includes(sent),
  )
  const copies = alike?.filter((it) => it.node === sent.node && it.direction === 'out')
  return new Set(copies?.map((it) => it.interface)).size - 1
}

/** A packet on a bridge or bond has not left the node yet. */
function findStuck(path: Path, sent: SeenPacket): Stop | undefined {
  if (countPorts(path, sent) !== 0) return undefined
  const { node, interface: name } = sent
  const gap = findGap(path.seen, node, 'handshakes')
  const isTranslated = gap === undefined && path.back.requests.includes(sent)
  return {
    ...(gap === undefined ? { place: 'node', node } : { place: 'unknown' }),
    text: `was not seen on any port of ${name} on ${node}`,
    details: [
      gap ??
        'possible causes: a port is down, a rule of the bridge, or the packet must leave by the port on which it came',
    ],
    remedy: `check the ports and rules of ${name} on ${node}: bridge -d link; nft list ruleset`,
    ...(isTranslated && findBridgeNetfilter(path, [{ ip: sent.destination }])),
  }
}

export function explainLostBetween(path: Path, sent: SeenPacket, to: string): Stop {
  const stuck = findStuck(path, sent)
  if (stuck) return stuck
  const { seen } = path
  const { node, destination, destinationMac, interface: name } = sent
  const stop = { place: 'podNetwork', text: `did not arrive at ${to}` } as const
  if (!isOnUplink(seen, sent)) {
    return {
      ...stop,
      details: [
        `if ${name} is a tunnel, it hides where its packets are lost: in the firewall of ${node} or ${to}, or between them`,
        'some network cards, such as vmxnet3 of vSphere, give tunneled packets a wrong checksum',
      ],
      remedy: `allow the tunnel in all firewalls (VXLAN: UDP port 8472 or 4789), or disable its checksum offload on ${node}: ethtool -K ${name} tx-checksum-ip-generic off; also check that ${name} leads to ${to}`,
    }
  }
  if (findNodeByMac(seen, destinationMac) === to) {
    return {
      ...stop,
      details: [
        `it had the MAC address of ${to}, so a switch or hypervisor between the two nodes has lost it`,
      ],
      remedy: `allow packets from ${sent.source} to ${destination} on the switch between ${node} and ${to}`,
    }
  }
  return {
    ...stop,
    details: [
      `the next hop is not ${to}: either the route or neighbor entry on ${node} is wrong, or the packet is lost at or behind that hop`,
    ],
    remedy: `check the next hop on ${node}: ip route get ${destination}; ip neigh`,
  }
}

/** The node has sent the request on, still with the address of the Service, and not to a node that was watched. */
export function explainUntranslated({ seen }: Path, sent: SeenPacket): Stop {
  const { node, destination } = sent
  return {
    place: 'node',
    node,
    text: `left ${node} ${describeHop(seen, sent)}, still for ${destination} instead of a pod`,
    details: [
      `possible causes: kube-proxy has no rule for it on ${node}; with all-nodes, a wrong neighbor entry there`,
    ],
    remedy: `check the log of kube-proxy on ${node}, and restart it`,
  }
}

/** `sent`: the request, as the node of the pod has sent it. Returns undefined for a datagram, which needs no reply. */
export function explainNoReply(path: Path, sent: SeenPacket): Stop | undefined {
  const { seen, back, pod } = path
  const { node, destination, destinationPort: port, interface: name } = sent
  const podName = pod?.name ?? destination
  const gateway = routeOf(seen, node, destination)?.gateway
  if (isOnUplink(seen, sent) && gateway !== undefined) {
    const text = `did not come: ${node} routes ${destination} to ${gateway}, although the pod is on this node`
    return {
      place: 'node',
      node,
      text,
      remedy: `repair the route on ${node}: ip route get ${destination}`,
    }
  }
  const refusal = findIncoming(back.refusals, node)
  if (refusal) {
    return {
      place: 'pod',
      text: `did not come: pod ${podName} refused port ${port} with ${refusal.kind === 'reset' ? 'a reset' : 'an ICMP error'}`,
      details: [
        'possible causes: no program listens on this port and address, or a firewall in the pod',
      ],
      remedy: `check that pod ${podName} listens on port ${port} of ${destination}, or correct targetPort`,
      suspects: ['endpoints'],
    }
  }
  const ports = countPorts(path, sent)
  if (ports !== undefined && ports !== 1) {
    return {
      place: 'podNetwork',
      text: `did not come: the bridge ${name} of ${node} passed the request to ${ports === 0 ? 'none' : 'all'} of its ports`,
      details: [
        `possible causes: the interface of the pod is down or detached, or a rule or neighbor entry on ${node}`,
      ],
      remedy: `check the link of pod ${podName} on ${node}: bridge link; ip neigh`,
      suspects: ['network policies'],
    }
  }
  if (seen.target.protocol === 'UDP') return undefined
  // Pod networks without a bridge write such entries themselves.
  if (ports && routeOf(seen, node, destination)?.neighbor === 'static') {
    return {
      place: 'unknown',
      text: `did not come from pod ${podName}, for which ${node} has a static neighbor entry`,
      remedy: `delete that entry on ${node} unless the pod has ${sent.destinationMac}; otherwise check the firewall and the routes in the pod`,
    }
  }
  return {
    place: 'pod',
    text: `did not come from pod ${podName}`,
    details: [
      `possible causes: a firewall in the pod, its route to ${sent.source}, or a program that accepts no more connections`,
      `${node} sent the request to ${sent.destinationMac || name}: the trace does not show whether the pod has this interface`,
    ],
    remedy: `check the program, the firewall and the routes in pod ${podName}`,
    suspects: ['network policies'],
  }
}

/** `sent`: the reply to the client. */
export function explainWayBack(path: Path, sent: SeenPacket): Stop {
  const stuck = findStuck(path, sent)
  if (stuck) return stuck
  const { seen, arrival, outcome, ip } = path
  const { node } = sent
  const ways = `the request came to ${arrival.node} ${describeHop(seen, arrival)}; the reply left ${node} ${describeHop(seen, sent)}`
  const isSameWay =
    arrival.sourceMac === sent.destinationMac &&
    (arrival.node !== node || arrival.interface === sent.interface)
  const text = isConnected(outcome)
    ? `did not arrive at ${arrival.node}, although this machine got the SYN-ACK`
    : outcome
      ? 'did not reach the program on this machine'
      : `did not arrive at ${arrival.node}: the SYN-ACK or the ACK is lost, or the client gave up`
  const place = isConnected(outcome) ? 'network' : 'returnPath'
  if (!isSameWay) {
    const isStatic = routeOf(seen, node, ip)?.neighbor === 'static'
    return {
      place,
      text,
      details: [
        ways,
        `the ways differ: either the route or neighbor entry on ${node} is wrong, or a device on the way drops packets`,
        ...(isStatic ? [`the neighbor entry on ${node} is static`] : []),
      ],
      remedy: `let ${node} reply through the host from which the request came, since a stateful router or firewall drops a connection of which it sees only one way: ip route get ${ip}; ip neigh`,
    }
  }
  const devices =
    routeOf(seen, node, ip)?.gateway === undefined ? 'the switch' : 'the router and the switch'
  return {
    place,
    text,
    details: [ways, 'both ways are the same, so the packet is lost outside of the nodes'],
    remedy: `check the filters of ${devices} between ${node} and ${ip}, and the firewall of the client`,
  }
}
