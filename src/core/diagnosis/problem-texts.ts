/**
 * Reasons of the problems of a speaker, with their messages. A remedy begins with a setting only if the evidence distinguishes it from
 * packet loss, load and a restart.
 */
import { formatList } from '../format-list.ts'
import { formatAdvice, parseAdvice } from '../reasons/advice.ts'
import type { Advice, Remedy } from '../reasons/advice.ts'
import { KUBE_PROXY_PORT } from './kube-proxy.ts'

/** Event reasons; a resolved problem is reported as `…Resolved`. */
export type ProblemReason = keyof typeof RESOLVED_MESSAGES
export type ProblemEventReason = ProblemReason | `${ProblemReason}Resolved`

export interface SpeakerProblem {
  readonly reason: ProblemReason
  /** Affected peer or member name; empty for a problem of this speaker alone. */
  readonly subject: string
  readonly detail: string
  /** The same check has passed earlier, so a fault is as likely as a setting. */
  readonly hasWorked?: true
}

/** Reasons that blame a setting of the network. */
export const SETTING_REASONS: readonly string[] = [
  'GossipPortBlocked',
  'GossipUDPBlocked',
  'GossipAnswersBlocked',
  'GossipMtuTooSmall',
] satisfies ProblemReason[]

/** Problems of a node that look like a filter. While it has one, its settings are not judged. */
export const FILTER_LIKE: readonly string[] = [
  'NodePacketLoss',
  'PathPacketLoss',
  'ConntrackTableFull',
  'NodeAddressChanged',
] satisfies ProblemReason[]

/** Returns whether a speaker with these problems is not ready only to stop a rolling update. It does all its other work. */
export const holdsRollout = (problems: readonly { readonly reason: string }[]): boolean =>
  problems.some(({ reason }) => reason === ('BGPSessionsLost' satisfies ProblemReason))

export const TCP_ERROR_TEXT: Readonly<Record<string, string>> = {
  silent: 'no answer',
  ECONNREFUSED: 'connection refused',
  EHOSTUNREACH: 'host unreachable',
  ENETUNREACH: 'network unreachable',
}

export const NO_NEW_CONNECTIONS = 'new connections get no answer, but it is still a member'

/** Formats all problems of one reason as one message. `port`: the gossip port. */
export function formatProblems(problems: readonly SpeakerProblem[], port: number): string {
  const [first] = problems
  return first ? formatAdvice(explain(first, problems, port)) : ''
}

const SEE_CONTAINER =
  'check the container connection-filter in the pod of this speaker, and its log'

function findPortRemedy(problems: readonly SpeakerProblem[], port: number): Remedy {
  const allow: Remedy = `allow TCP and UDP ${port} between the nodes`
  const has = (text?: string) => problems.some(({ detail }) => detail === text)
  // The old address of a node is silent, too, until its neighbor entry expires.
  if (problems.some((it) => it.detail === TCP_ERROR_TEXT['silent'] && !it.hasWorked)) return allow
  if (has(NO_NEW_CONNECTIONS)) {
    return 'check whether other ports accept new connections: if not, look for a full conntrack table or link at both ends; if so, for a firewall rule on this port'
  }
  // A firewall can reject a port in both of these ways.
  return has(TCP_ERROR_TEXT['ECONNREFUSED'])
    ? `check that the speaker listens on this address; if it does, ${allow}`
    : `check the link and the route to these nodes, and that they still have these addresses; if ping works, ${allow}`
}

function explain(first: SpeakerProblem, problems: readonly SpeakerProblem[], port: number): Advice {
  const peers = formatList(problems.map(({ subject }) => subject))
  const withDetail = formatList(problems.map(({ subject, detail }) => `${subject}: ${detail}`))
  switch (first.reason) {
    case 'GossipPortBlocked':
      return {
        text: `cannot connect to TCP port ${port} of ${withDetail}`,
        remedy: findPortRemedy(problems, port),
      }
    case 'GossipUDPBlocked':
      return {
        text: `gossip works over TCP but not over UDP with ${peers}`,
        remedy: `allow UDP ${port} between the nodes, in both directions`,
      }
    case 'GossipAnswersBlocked':
      return {
        text: `fast failure detection does not work with ${peers}: the answers to its pings are lost`,
        remedy: `allow UDP from port ${port} to all ports between the nodes, too, or filter with connection tracking`,
      }
    case 'GossipSecretMismatch':
      return {
        text: `cannot decrypt gossip from ${withDetail}. It uses another gossip key, or none`,
        remedy: `wait 2 min, in which speakers load a changed Secret "memberlist"; if this event stays, restart the speaker with the old key`,
      }
    case 'GossipNotEncrypted':
      return {
        text: `gossip is not encrypted: Secret "memberlist" is empty`,
        remedy: `write a key into it, then restart the speakers (docs/operate.md#enable-encryption)`,
      }
    case 'GossipNameConflict':
      return {
        text: `two addresses use one node name: ${withDetail}. Typical causes are two clusters, or a Docker swarm, on the same segment`,
        remedy: `give each cluster its own memberlist secret`,
      }
    case 'GossipMtuTooSmall':
      return {
        text: `datagrams of ${first.detail} bytes are lost on the way to ${peers}, small ones are not`,
        remedy: first.hasWorked
          ? 'check whether the MTU of the network between the nodes was lowered, or a link is full: large datagrams have arrived earlier'
          : `raise the MTU of the network between the nodes, or lower UDPBufferSize in the memberlist config`,
      }
    case 'NodePacketLoss':
      return {
        text: `packet loss at ${peers}: some pings of the last minute were lost, while other nodes answered theirs. No address moves for this`,
        remedy: `run kubectl bellwether drain ${first.detail}, then check its cable, network card and switch port. If the link is full, the load may follow the addresses`,
      }
    case 'PathPacketLoss':
      return {
        text: `packet loss between ${first.detail}: some pings of the last minute were lost`,
        remedy:
          'check the errors and the load of the links (ip -s link), and the switch between them',
      }
    case 'ConntrackTableFull':
      return {
        text: `the conntrack table of ${peers} is nearly full: ${first.detail} entries. A full table drops new connections`,
        remedy:
          'find out what fills it (conntrack -L), or raise net.netfilter.nf_conntrack_max; kube-proxy overwrites this value unless its conntrack.maxPerCore is 0',
      }
    case 'NodeAddressChanged':
      return {
        text: `the address of ${peers} has changed from ${first.detail}, and its speaker still uses the old one`,
        remedy:
          'wait until the kubelet reports the new address, which restarts the speaker; if it does not, correct its --node-ip. Give each node a fixed address',
      }
    case 'KubeProxyNotResponding':
      return {
        text: `kube-proxy on ${peers} does not answer on port ${KUBE_PROXY_PORT}: if it has stopped, connections through this node go to old pods. If it hangs, and that of another node answers, the addresses move`,
        remedy: `restart kube-proxy on ${peers}. If it works, give its metricsBindAddress this port. If another program has replaced it, run kube-proxy --cleanup there, and restart the speaker`,
      }
    case 'KubeProxyRulesMissing':
      return {
        text: `kube-proxy on ${peers} has no rules for ${first.detail}. An address moves if another node forwards it`,
        remedy: `restart kube-proxy on ${peers}, and find out what removes its rules, such as "nft flush ruleset", a reload of the firewall, or an upgrade by the install script of k3s`,
      }
    case 'APIServerLost':
      return {
        text: `the speaker on ${peers} has lost the API server, which answers other nodes. It owns only addresses that no other node can serve`,
        remedy: `check the error of api-unreachable or watch-rejected in the log of that speaker, and the way from its node to the API server`,
      }
    case 'BGPSessionsLost':
      return {
        text: `since an update or an edit of a BGPPeer, the speaker on ${peers} gets no BGP session: ${first.detail}. It stays not ready, and the change goes no further`,
        remedy:
          'correct the change or take it back. If the router has yet to follow, or is down on purpose, see docs/bgp-failures.md#an-update-stops',
      }
    case 'ConnectionFilterInactive':
      return parseAdvice(
        `new connections to pods of a dead node are not sent to others: ${first.detail}`,
        SEE_CONTAINER,
      )
    case 'ConnectionForwardingInactive':
      return parseAdvice(
        `open connections break when an address moves to this node: ${first.detail}`,
        SEE_CONTAINER,
      )
  }
}

/** All reasons, with the message of the event that reports their end. */
export const RESOLVED_MESSAGES = {
  GossipPortBlocked: 'the gossip port of all ready speakers accepts TCP connections',
  GossipUDPBlocked: 'gossip works over UDP with all members',
  GossipAnswersBlocked: 'all monitored speakers answer the pings of the failure detector',
  GossipSecretMismatch: 'gossip from all speakers can be decrypted',
  GossipNotEncrypted: 'gossip is encrypted',
  GossipNameConflict: 'each node name is used by one address',
  GossipMtuTooSmall: 'large datagrams reach all members',
  NodePacketLoss: 'this speaker no longer finds packet loss at another node',
  PathPacketLoss: 'this speaker no longer finds packet loss on all its paths',
  ConntrackTableFull: 'the conntrack table has room again',
  NodeAddressChanged: 'the node has the address of its speaker again',
  KubeProxyNotResponding: 'kube-proxy answers again',
  KubeProxyRulesMissing: 'kube-proxy has rules for all addresses of this node',
  APIServerLost: 'this speaker no longer reports others that have lost the API server',
  BGPSessionsLost: 'this speaker no longer stops a change',
  ConnectionFilterInactive: 'the connection filter works',
  ConnectionForwardingInactive: 'open connections survive when an address moves to this node',
}
