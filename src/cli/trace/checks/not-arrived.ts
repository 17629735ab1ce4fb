/** Explains a connection that no node has received, as far as the nodes were watched. */
import { formatList } from '../../../core/format-list.ts'
import type { NamedFinding } from '../../../report/findings.ts'
import type { Flow } from './flows.ts'
import { WIFI, judgeRequests } from './neighbor-steps.ts'
import { notAnnounced } from './node-stops.ts'
import { findAnnouncers, findGap, findNodeByMac, isConnected, traceOf } from './observations.ts'
import type { Observations, Outcome, SeenPacket } from './observations.ts'
import { OUTCOMES, namesOf, passed, stopped, undecided, withPort } from './verdict.ts'
import type { Stop, Verdict } from './verdict.ts'

/** Checks of `explain` whose failure keeps packets from the nodes. */
const BEFORE_NODES = ['conflicts', 'neighbors', 'subnet', 'BGP sessions']

/** `outcome`: undefined if the plugin has only waited. `flow`: packets for other hosts that a switch has flooded. */
export function explainNotArrived(seen: Observations, outcome?: Outcome, flow?: Flow): Verdict {
  const { request } = namesOf(seen.target)
  const announcers = findAnnouncers(seen)
  if (![...seen.traces.values()].some(({ value }) => value)) return judgeByClient(seen, [], outcome)
  // Behind a NAT, the connection can have any port.
  const channel = seen.client?.isOnLink && !isConnected(outcome) ? 'own' : 'handshakes'
  const isAnswered = isConnected(outcome) || outcome === 'refused'
  const entries = isAnswered ? [...announcers, ...seen.traces.keys()] : announcers
  const gaps = [...new Set(entries)].flatMap((node) => findGap(seen, node, channel) ?? [])
  if (gaps.length > 0)
    return judgeByClient(
      seen,
      [undecided(request, `was not seen, but ${formatList(gaps, 3)}`)],
      outcome,
    )
  if (announcers.length === 0) return stopped([], request, notAnnounced(seen))
  const stray = flow?.front.requests.find(({ direction }) => direction === 'otherHost')
  if (stray && !findNodeByMac(seen, stray.destinationMac))
    return stopped([], request, explainWrongMac(seen, stray))
  const neighbors = judgeRequests(seen)
  if (neighbors.place && !isAnswered) return neighbors
  const steps = neighbors.place ? [] : neighbors.steps
  const text = `did not arrive at ${formatList(announcers)}, nor at another watched node`
  if (announcers.some((node) => !traceOf(seen, node)?.usesKubeProxy)) {
    const doubt = undecided(
      request,
      `${text}, unless eBPF in the driver (XDP) has hidden it: no kube-proxy was found`,
    )
    return judgeByClient(seen, [...steps, doubt], outcome)
  }
  const stop = isAnswered ? explainOtherHost(seen, outcome) : explainLost(seen, steps.length > 0)
  const symptom = outcome
    ? `this machine ${OUTCOMES[outcome]}`
    : 'if a client has tried this address and port, its packets are lost'
  return stopped([...describeNodePort(seen), ...steps], request, {
    place: outcome ? 'network' : 'unknown',
    text: `${text}; ${symptom}`,
    suspects: isAnswered || steps.length > 0 ? ['conflicts'] : BEFORE_NODES,
    ...stop,
  })
}

type Causes = Pick<Stop, 'details' | 'remedy'>

function explainWrongMac(
  { target, client }: Observations,
  { sourceMac, destinationMac }: SeenPacket,
): Stop {
  const sender = client?.isOnLink ? 'this machine' : 'the router or client'
  return {
    place: 'network',
    text: `was sent to ${destinationMac}, which no watched node has`,
    details: [
      'possible causes: an old or static neighbor entry, a wrong route, or another host that claims the address',
    ],
    remedy: `correct the neighbor entry or route for ${target.ip} on ${sender} with the MAC address ${sourceMac}`,
  }
}

const explainOtherHost = ({ target, client }: Observations, outcome?: Outcome): Causes => ({
  details: [
    `another host has answered: one that also uses ${target.ip}, a node that was not watched, or ${outcome === 'refused' ? 'a firewall' : 'a proxy'} on this machine or on the way`,
  ],
  remedy: `find the host that answers: ${client?.isOnLink ? 'ip neigh show' : 'traceroute'} ${target.ip}`,
})

/** A refusal can also come from a firewall on the way. */
const reachesNodePort = ({ client }: Observations): boolean =>
  isConnected(client?.nodePort?.outcome)

function explainLost(seen: Observations, isResolved: boolean): Causes {
  const { client, target } = seen
  const { ip, port, protocol } = target
  const { neighbor } = namesOf(target)
  if (isResolved) {
    return {
      details: [
        `possible causes: a filter on the switch or on the host that asked, or another host that also answers ${neighbor}`,
      ],
      remedy: `allow ${protocol} port ${port} of ${ip} on the switch, and compare the MAC address above with \`ip neigh show ${ip}\` on the host that asked`,
    }
  }
  if (client?.nodePort && !reachesNodePort(seen) && protocol === 'TCP') {
    return {
      details: [
        'the node port fails, too: this machine does not reach the network of the nodes, or a firewall blocks both',
      ],
      remedy: `check the ${client.isOnLink ? 'link, the VLAN and the switch' : 'routes and firewalls'} from this machine to ${client.nodePort.ip}; nodes in a virtual machine or in Docker need a route`,
    }
  }
  if (client?.isOnLink && client.attempts.every(({ outcome }) => outcome === 'unreachable')) {
    return {
      details: [
        `on one segment, this error usually means that ${neighbor} got no reply; but no request of this machine was seen`,
        `possible causes: the switch drops it, or a route or firewall on this machine`,
        WIFI,
      ],
      remedy: `check that the switch passes ${neighbor} requests for ${ip} to the nodes, and that \`ip route get ${ip}\` shows no gateway`,
    }
  }
  if (client?.isOnLink) {
    return {
      details: [
        `the address is in the subnet of this machine, and no ${neighbor} request of it was seen`,
        'possible causes: a filter on the switch; or a wrong neighbor entry, route or firewall on this machine',
        WIFI,
      ],
      remedy: `compare \`ip neigh show ${ip}\` with the MAC address in \`kubectl bellwether where ${ip}\`; unless they differ, check the filters of the switch`,
    }
  }
  const route =
    findAnnouncers(seen, 'bgp').length > 0
      ? 'has installed the BGP route to'
      : 'has a route and the right neighbor entry for'
  return {
    details: [
      'possible causes: a route, neighbor entry or filter on a router; or a filter on the switch or on the client',
    ],
    remedy: `check that the router ${route} ${ip}, and allows ${protocol} port ${port}`,
  }
}

function describeNodePort(seen: Observations): NamedFinding[] {
  if (!seen.client?.nodePort) return []
  const { node, ip, outcome } = seen.client.nodePort
  const text = `this machine ${OUTCOMES[outcome]} at ${withPort(ip, seen.target.nodePort ?? 0)} (${node})`
  return [(reachesNodePort(seen) ? passed : undecided)('node port', text)]
}

/** Without packets, only the connections of the plugin are left. */
function judgeByClient(
  seen: Observations,
  before: readonly NamedFinding[],
  outcome?: Outcome,
): Verdict {
  const { ip, port, protocol } = seen.target
  if (!outcome) return { steps: before }
  const steps = [...before, ...describeNodePort(seen)]
  const text = `this machine ${OUTCOMES[outcome]} at ${withPort(ip, port)}`
  if (isConnected(outcome)) return { steps: [...steps, passed('client', text)] }
  if (protocol === 'UDP' && outcome === 'timeout' && !reachesNodePort(seen)) {
    return {
      steps: [...steps, undecided('client', `${text}, but a program need not answer a datagram`)],
    }
  }
  return stopped(steps, 'client', {
    place: 'unknown',
    text,
    suspects: [
      ...BEFORE_NODES,
      'return path',
      ...(reachesNodePort(seen) ? [] : ['network policies']),
    ],
    remedy: reachesNodePort(seen)
      ? `check the routes, neighbor entries and filters for ${ip} from this machine to the node: a pod answers at the node port`
      : outcome === 'refused'
        ? 'check that the pods listen on the targetPort, and that no firewall or other host refuses the connection'
        : 'check that this machine reaches the nodes, and that the nodes reach the pods',
  })
}
