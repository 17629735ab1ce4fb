/** Ends the steps of a connection that has passed all checkpoints, or that the trace has lost sight of. */
import type { NamedFinding } from '../../../report/findings.ts'
import { findIncoming, findOutgoing } from './flows.ts'
import { findHiddenPods } from './node-stops.ts'
import { findGap, isConnected, routeOf } from './observations.ts'
import type { SeenPacket } from './observations.ts'
import type { Path } from './path.ts'
import { OUTCOMES, passed, stopped, undecided } from './verdict.ts'
import type { Verdict } from './verdict.ts'

export function endAtGap(
  path: Path,
  steps: readonly NamedFinding[],
  { node }: SeenPacket,
): Verdict {
  const { seen, outcome, front, pod } = path
  if (outcome && isConnected(outcome))
    return { steps: [...steps, passed('client', `this machine ${OUTCOMES[outcome]}`)] }
  const isTcp = seen.target.protocol === 'TCP'
  const isRepeated = isTcp && front.replies.length === 0 && path.arrival.count > 1
  const isRefused = front.replies.length === 0 && front.refusals.length > 0
  const hasFailed = outcome ? isTcp || outcome !== 'timeout' : isRefused || isRepeated
  if (!hasFailed) return { steps }
  const symptom = isRefused ? 'was refused' : 'had to repeat its SYN'
  return stopped(steps, 'client', {
    place: 'unknown',
    text: outcome ? `this machine ${OUTCOMES[outcome]}` : symptom,
    remedy: `check the rules of ${node}, where the packet was last seen, and then the way to ${pod ? `pod ${pod.name}` : 'the pods'} and back`,
    suspects: ['network policies', 'return path'],
  })
}

/** A pod repeats its SYN-ACK until it gets the ACK. */
export function checkEnd(path: Path, steps: readonly NamedFinding[]): Verdict {
  const { seen, back, front, pod, arrival } = path
  const node = pod?.node ?? ''
  const isWaiting = front.acks.length > 0 && (findIncoming(back.replies, node)?.count ?? 0) > 1
  const hasGap = findGap(seen, node, 'acks') ?? findHiddenPods(path, node)
  const isDelivered = findOutgoing(
    back.acks.filter(({ kind }) => kind === 'ack'),
    node,
  )
  if (!isWaiting || hasGap || isDelivered) return checkRepeats(path, steps)
  const isInNode = arrival.node === node || findIncoming(back.acks, node)
  return stopped(steps, 'ACK', {
    ...(isInNode ? { place: 'node', node } : { place: 'unknown' }),
    text: `did not leave ${node} for the pod, which repeats its SYN-ACK`,
    remedy: `allow established connections in the ${isInNode ? `firewall of ${node}` : `firewalls from ${arrival.node} to ${node}`}`,
  })
}

/** A node that drops a SYN also forgets its choice of the pod. So a connection can get around a fault, one second later. */
function checkRepeats(path: Path, steps: readonly NamedFinding[]): Verdict {
  const { seen, back, atProxy } = path
  const { node, count } = atProxy
  if (seen.target.protocol === 'UDP' || count === 1) return { steps }
  const sent = findOutgoing(back.requests, node)
  const gap = findGap(seen, node, 'handshakes') ?? findHiddenPods(path, node)
  if (!sent || sent.count >= count || gap || path.hasOtherPods) {
    return {
      steps: [
        ...steps,
        undecided('SYN', `arrived ${count} times: packets were lost, late or duplicated`),
      ],
    }
  }
  const unrouted = seen.target.pods?.find(({ ip, serving }) => {
    const route = routeOf(seen, node, ip)
    return serving && route && route.interface === undefined
  })
  return stopped(steps, 'SYN', {
    place: 'node',
    node,
    text: `arrived ${count} times, but ${node} sent only ${sent.count} to a pod: the connection works only after a delay`,
    details: [
      unrouted
        ? `${node} has no route to pod ${unrouted.name}`
        : `possible causes: ${node} drops packets to one of the other pods, limits their rate, or has a full conntrack table`,
    ],
    remedy: unrouted
      ? `repair the route on ${node}: ip route get ${unrouted.ip}`
      : `check the rules of ${node}: nft list ruleset; iptables-save; conntrack -S`,
    suspects: unrouted ? [] : ['network policies'],
  })
}
