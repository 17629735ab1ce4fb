/**
 * Follows a connection that has arrived at a node, from checkpoint to checkpoint. It stops behind the last one that has seen it.
 * The place is named only if the next checkpoint cannot have missed the packet.
 */
import { checkEnd, endAtGap } from './endings.ts'
import { findIncoming, findOutgoing } from './flows.ts'
import {
  explainLostBetween,
  explainNoReply,
  explainUntranslated,
  explainWayBack,
} from './link-stops.ts'
import {
  explainNotDelivered,
  explainNotProxied,
  explainReplyDropped,
  findHiddenPods,
  findUnserved,
} from './node-stops.ts'
import {
  findAnnouncers,
  findGap,
  findNodeByMac,
  isConnected,
  routeOf,
  traceOf,
} from './observations.ts'
import type { SeenPacket } from './observations.ts'
import { describeHop } from './path.ts'
import type { Path } from './path.ts'
import { namesOf, passed, stopped, undecided, withPort } from './verdict.ts'
import type { Stop, Verdict } from './verdict.ts'

interface Checkpoint {
  readonly name: string
  readonly packet: SeenPacket | undefined
  readonly describe: (packet: SeenPacket) => string
  /** Why it can have missed the packet. */
  readonly gap: string | undefined
  /** `previous`: the packet at the checkpoint before. Undefined: its absence is no fault. */
  readonly explain: (previous: SeenPacket) => Stop | undefined
}

export function follow(path: Path): Verdict {
  const { seen, arrival, outcome } = path
  const { request, reply } = namesOf(seen.target)
  const checkpoints = [...toProxy(path), ...toPodAndBack(path), ...toClient(path)]
  const note = findAnnouncers(seen).includes(arrival.node)
    ? ''
    : `; ${arrival.node} does not announce the address`
  const steps = [
    passed(
      request,
      `of ${path.ip} arrived at ${arrival.node} ${describeHop(seen, arrival)}${note}`,
    ),
    ...checkpoints.flatMap(({ name, packet, describe }) =>
      packet ? passed(name, describe(packet)) : [],
    ),
  ]
  const last = checkpoints.findLastIndex(({ packet }) => packet)
  const previous = checkpoints[last]?.packet ?? arrival
  const next = checkpoints[last + 1]
  const sent = findOutgoing(path.front.replies, path.atProxy.node)
  if (sent && outcome && !isConnected(outcome))
    return stopped(steps, reply, explainWayBack(path, sent))
  if (!next) return checkEnd(path, steps)
  // The client has a reply that no checkpoint has seen.
  const bypass =
    !sent && isConnected(outcome)
      ? 'the answer took another way, or came from another host'
      : undefined
  const gap = next.gap ?? bypass
  if (gap !== undefined)
    return endAtGap(
      path,
      [...steps, undecided(next.name, `was not seen further: ${gap}`)],
      previous,
    )
  const stop = next.explain(previous)
  if (stop) return stopped(steps, next.name, stop)
  const text =
    'did not come from the pod: its program ignores this datagram, or a firewall in the pod drops it'
  return { steps: [...steps, undecided(reply, text)] }
}

/** Packets between the address and the ports of the plugin have their own channel. */
const isOwn = ({ seen, port }: Path): boolean =>
  seen.client?.attempts.some((it) => it.port === port) ?? false

const findFrontGap = (path: Path, node: string) =>
  findGap(path.seen, node, isOwn(path) ? 'own' : 'handshakes')

const findBackGap = (path: Path, node: string | undefined) =>
  node === undefined
    ? 'the endpoint is on no known node'
    : (findGap(path.seen, node, 'handshakes') ?? findHiddenPods(path, node))

const describers = ({ seen }: Path) => ({
  arrived: (it: SeenPacket) => `arrived at ${it.node} on ${it.interface}`,
  left: (it: SeenPacket) => `left ${it.node} ${describeHop(seen, it)}`,
})

/** With all-nodes, the owner passes the request to another node. */
function toProxy(path: Path): Checkpoint[] {
  const { seen, front, arrival, atProxy } = path
  const { arrived, left } = describers(path)
  const sent = findOutgoing(front.requests, arrival.node)
  const to = arrival === atProxy ? sent && findNodeByMac(seen, sent.destinationMac) : atProxy.node
  if (to === undefined || (arrival === atProxy && path.pod)) return []
  const name = namesOf(seen.target).request
  return [
    { name, packet: sent, describe: left, gap: undefined, explain: () => undefined },
    {
      name,
      packet: findIncoming(front.requests, to),
      describe: arrived,
      gap: findFrontGap(path, to),
      explain: (previous) => explainLostBetween(path, previous, to),
    },
  ]
}

/** The checkpoint at which the request leaves the node that chooses the pod. */
function leavingProxy(path: Path): Pick<Checkpoint, 'gap' | 'explain'> {
  const { seen, front, atProxy } = path
  const sent = findOutgoing(front.requests, atProxy.node)
  const gap = findBackGap(path, atProxy.node)
  if (!sent) return { gap, explain: () => explainNotProxied(path) }
  const isToRouter =
    sent.destinationMac === atProxy.sourceMac && routeOf(seen, sent.node, path.ip)?.gateway
  const isAllWatched = seen.target.nodes.every(({ name }) => traceOf(seen, name))
  return {
    gap:
      isToRouter || isAllWatched
        ? gap
        : `it left ${sent.node} ${describeHop(seen, sent)}, which can be a node that was not watched`,
    explain: () => findUnserved(path) ?? explainUntranslated(path, sent),
  }
}

function toPodAndBack(path: Path): Checkpoint[] {
  const { seen, back, pod } = path
  const { request, reply } = namesOf(seen.target)
  const { arrived, left } = describers(path)
  const proxy = path.atProxy.node
  const podNode = pod?.node
  const podName = pod ? `pod ${pod.name} (${withPort(pod.ip, pod.port)})` : 'the pod'
  const delivered = (it: SeenPacket) => `left ${it.node} on ${it.interface} for ${podName}`
  const gap = findBackGap(path, podNode)
  const leaves = {
    name: request,
    packet: findOutgoing(back.requests, proxy),
    ...leavingProxy(path),
  }
  const replies: Checkpoint = {
    name: reply,
    packet:
      findIncoming(back.replies, podNode) ??
      back.replies.find((it) => it.node === podNode && it.direction === 'otherHost'),
    describe: () => 'came from the pod',
    gap,
    explain: (previous) => explainNoReply(path, previous),
  }
  if (podNode === proxy) return [{ ...leaves, describe: delivered }, replies]
  return [
    { ...leaves, describe: (it) => `${left(it)} for ${podName}` },
    {
      name: request,
      packet: findIncoming(back.requests, podNode),
      describe: arrived,
      gap,
      explain: (previous) => explainLostBetween(path, previous, podNode ?? ''),
    },
    {
      name: request,
      packet: findOutgoing(back.requests, podNode),
      describe: delivered,
      gap,
      explain: (previous) => explainNotDelivered(path, previous),
    },
    replies,
    {
      name: reply,
      packet:
        replies.packet?.direction === 'otherHost' ? undefined : findOutgoing(back.replies, podNode),
      describe: left,
      gap,
      explain: (previous) => explainReplyDropped(path, previous),
    },
    {
      name: reply,
      packet: findIncoming(back.replies, proxy),
      describe: arrived,
      gap: findBackGap(path, proxy),
      explain: (previous) => explainLostBetween(path, previous, proxy),
    },
  ]
}

function toClient(path: Path): Checkpoint[] {
  const { seen, front, arrival, atProxy } = path
  const { arrived, left } = describers(path)
  const leaves: Checkpoint = {
    name: namesOf(seen.target).reply,
    packet: findOutgoing(front.replies, atProxy.node),
    describe: (it) => `${left(it)} for the client`,
    gap: findFrontGap(path, atProxy.node) ?? findHiddenPods(path, atProxy.node),
    explain: (previous) => explainReplyDropped(path, previous),
  }
  if (seen.target.protocol === 'UDP') return [leaves]
  const gap = findGap(seen, arrival.node, isOwn(path) ? 'own' : 'acks')
  // A FIN also proves that the client has the SYN-ACK, but it can pass a filter that drops the ACK.
  const acks = front.acks.filter(({ kind }) => kind === 'ack' || gap !== undefined)
  const packet = findIncoming(acks, arrival.node)
  return [
    leaves,
    {
      name: 'ACK',
      packet,
      describe: arrived,
      gap,
      explain: (previous) => explainWayBack(path, previous),
    },
  ]
}
