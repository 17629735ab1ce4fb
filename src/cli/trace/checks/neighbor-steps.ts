/** Steps of ARP and neighbor discovery. A host that knows the MAC address already sends no request. */
import { formatList } from '../../../core/format-list.ts'
import type { NamedFinding } from '../../../report/findings.ts'
import { findIncoming, findOutgoing } from './flows.ts'
import {
  findAnnouncers,
  findGap,
  findNodeByIp,
  findNodeByMac,
  listPackets,
} from './observations.ts'
import type { Observations, SeenPacket } from './observations.ts'
import { namesOf, passed, stopped, undecided } from './verdict.ts'
import type { Verdict } from './verdict.ts'

export const WIFI =
  'if the owner uses Wi-Fi: some chips drop such requests, unless you run `ip link set wlan0 promisc on`'

const findReplies = (seen: Observations, mac: string): SeenPacket[] =>
  listPackets(seen).filter(
    (it) => it.kind === 'neighborReply' && it.direction === 'out' && it.destinationMac === mac,
  )

/** Returns the replies that the host with this MAC address was sent. */
export function describeReplies(seen: Observations, mac: string): NamedFinding[] {
  const bySender = Map.groupBy(findReplies(seen, mac), (it) => `${it.node} ${it.sourceMac}`)
  return [...bySender.values()].flatMap(([it]) =>
    it
      ? passed(
          namesOf(seen.target).neighbor,
          `${it.node} answered ${it.destination} on ${it.interface} with ${it.sourceMac}`,
        )
      : [],
  )
}

/** Judges the requests for the address, if no connection has arrived. Without steps: there were none. */
export function judgeRequests(seen: Observations): Verdict {
  const { client, target } = seen
  const owners = findAnnouncers(seen, 'layer2')
  const all = listPackets(seen).filter(
    ({ kind, node, direction, source, sourceMac }) =>
      kind === 'neighborRequest' &&
      (direction === 'in' || (direction === 'out' && owners.includes(node))) &&
      ![target.ip, '0.0.0.0', '::'].includes(source) &&
      !findNodeByMac(seen, sourceMac) &&
      !findNodeByIp(target, source),
  )
  const own = all.find(({ source }) => source === client?.ip)
  const first = own ?? (client?.isOnLink ? undefined : all.toSorted((a, b) => b.count - a.count)[0])
  if (!first) return { steps: [] }
  const requests = all.filter(({ sourceMac }) => sourceMac === first.sourceMac)
  const verdict = judgeHost(
    seen,
    requests,
    own ? 'this machine' : `${first.source} (${first.sourceMac})`,
  )
  if (own || verdict.steps.length === 0) return verdict
  const doubt = `${first.source} asked for the address. The next steps apply if it is the client or its router`
  const steps = [undecided(namesOf(target).neighbor, doubt), ...verdict.steps]
  // If it is another host, the packets of the client are lost in the network, too.
  return verdict.place
    ? { steps, place: verdict.place === 'network' && client ? 'network' : 'unknown' }
    : { steps }
}

function judgeHost(seen: Observations, requests: readonly SeenPacket[], host: string): Verdict {
  const { ip } = seen.target
  const name = namesOf(seen.target).neighbor
  const [owner, ...others] = findAnnouncers(seen, 'layer2')
  if (owner === undefined) {
    return stopped([], name, {
      place: 'announcement',
      text: `${host} looks for ${ip} on the segment, but only BGP announces it`,
      remedy:
        'add an L2Advertisement for the pool, or give that host a route to the address through the nodes',
    })
  }
  if (others.length > 0 || findGap(seen, owner, 'control')) return { steps: [] }
  const request = findIncoming(requests, owner)
  const sent = findOutgoing(requests, owner)
  if (!request && sent) {
    return stopped([], name, {
      place: 'node',
      node: owner,
      text: `${host} is on the owner ${owner} itself: its request left on ${sent.interface}, but ${owner} did not receive it`,
      details: ['Linux passes no packets between a macvlan and its parent interface'],
      remedy: `use the ClusterIP from this client, or give ${owner} a macvlan on ${sent.interface}, too`,
    })
  }
  if (!request) {
    // The owner does not get a request that goes to the MAC address of another node.
    const nodes = requests.filter(isMulticast).map(({ node }) => node)
    if (nodes.length === 0) return { steps: [] }
    return stopped([], name, {
      place: 'network',
      text: `the request of ${host} arrived at ${formatList([...new Set(nodes)])}, but not at the owner ${owner}`,
      details: [WIFI],
      remedy: `check the link, the VLAN and the filters of the switch port of ${owner}`,
    })
  }
  const reply = findOutgoing(findReplies(seen, request.sourceMac), owner)
  if (!reply) {
    return stopped([], name, {
      place: 'node',
      node: owner,
      text: `the request of ${host} arrived at ${owner} on ${request.interface}, but no reply left`,
      details: [
        `possible causes: the address is not announced on ${request.interface} or in this VLAN, or a filter on ${owner}`,
      ],
      remedy: `check that the L2Advertisement includes ${request.interface}, and the rules of ${owner}: nft list ruleset`,
    })
  }
  const steps = describeReplies(seen, request.sourceMac)
  if (reply.count < 2 || request.count < 2 || !isMulticast(request)) return { steps }
  return stopped(steps, name, {
    place: 'network',
    text: `${host} asked ${request.count} times: the reply is lost on its way, or ignored`,
    details: [
      `possible causes: ${name} inspection or port security on the switch or hypervisor, or a filter on the host that asks`,
    ],
    remedy: `allow ${ip} with ${reply.sourceMac} on the switch port of ${owner}`,
  })
}

const isMulticast = ({ destinationMac }: SeenPacket): boolean =>
  Number.parseInt(destinationMac, 16) % 2 === 1
