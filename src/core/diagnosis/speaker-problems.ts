/**
 * Finds network and configuration problems that a speaker can detect itself, from gossip faults, the speaker
 * pods of the API and TCP probes. There is at most one problem per reason and peer, and one message per
 * reason, which includes the remedy.
 */
import type { Pod } from '../config/model.ts'
import { formatList } from '../format-list.ts'
import type { GossipFault } from '../memberlist/gossip-faults.ts'
import { formatAdvice, parseAdvice } from '../reasons/advice.ts'
import type { Advice } from '../reasons/advice.ts'
import { KUBE_PROXY_PORT } from './kube-proxy.ts'

/** Event reasons; a resolved problem is reported as `…Resolved`. */
export type ProblemReason = keyof typeof RESOLVED_MESSAGES

export interface SpeakerProblem {
  readonly reason: ProblemReason
  /** Affected peer or member name; empty for a problem of this speaker alone. */
  readonly subject: string
  readonly detail: string
}

/** State of a speaker's gossip port over TCP. */
export interface TcpPortStatus {
  /** `open`, `silent`, or an error code such as `ECONNREFUSED`. */
  readonly state: string
  /** Time since the port opened or closed. */
  readonly durationMs: number
}

export interface Observations {
  /** Pods of the other speakers. */
  readonly speakers: readonly Pod[]
  readonly tcpPorts: ReadonlyMap<string, TcpPortStatus>
  /** Time since the address was last a gossip member; 0: it is one now; undefined: it never was. */
  readonly lastMemberMs: (address: string) => number | undefined
  readonly gossipFaults: readonly GossipFault[]
  /** The memberlist secret exists but has no content. */
  readonly secretEmpty: boolean
  /** Nodes whose speakers have lost the API server. */
  readonly outdated?: readonly string[]
  /** Found by other parts of this speaker, about its own node. */
  readonly ofNode?: readonly SpeakerProblem[]
}

export function findSpeakerProblems(observations: Observations): SpeakerProblem[] {
  const { speakers, gossipFaults, secretEmpty, ofNode = [], outdated = [] } = observations
  const nodes = new Map(speakers.map(({ address, node }) => [address, node]))
  const peerName = (address: string) => formatPeer(address, nodes.get(address))
  const blockedPorts = speakers
    .filter((speaker) => isBlocked(speaker, observations))
    .map(({ address }): SpeakerProblem => {
      const state = observations.tcpPorts.get(address)?.state ?? 'silent'
      const detail = TCP_ERROR_TEXT[state] ?? state
      return { reason: 'GossipPortBlocked', subject: peerName(address), detail }
    })
  const faults = gossipFaults
    // Any host can send garbage: an undecryptable datagram only matters if a speaker sent it.
    .filter((fault) => fault.kind !== 'keyMismatch' || nodes.has(fault.address))
    .map((fault) => toProblem(fault, peerName))
  const notEncrypted = { reason: 'GossipNotEncrypted', subject: '', detail: '' } as const
  const withoutApi = outdated.map((subject): SpeakerProblem => ({
    reason: 'APIServerLost',
    subject,
    detail: '',
  }))
  return [
    ...ofNode,
    ...withoutApi,
    ...blockedPorts,
    ...faults,
    ...(secretEmpty ? [notEncrypted] : []),
  ]
}

const formatPeer = (address: string, node: string | undefined): string =>
  node === undefined ? address : `${node} (${address})`

/** Returns the speakers whose gossip port accepts connections, as subjects of problems. */
export const findOpenPorts = (
  speakers: readonly Pod[],
  tcpPorts: Observations['tcpPorts'],
): string[] =>
  speakers.flatMap(({ address, node }) =>
    tcpPorts.get(address)?.state === 'open' ? formatPeer(address, node) : [],
  )

const FAULT_REASONS = {
  udpBlocked: 'GossipUDPBlocked',
  answersBlocked: 'GossipAnswersBlocked',
  mtuTooSmall: 'GossipMtuTooSmall',
  nameConflict: 'GossipNameConflict',
  keyMismatch: 'GossipSecretMismatch',
} as const

function toProblem(fault: GossipFault, peerName: (address: string) => string): SpeakerProblem {
  const reason = FAULT_REASONS[fault.kind]
  if (fault.kind === 'nameConflict') {
    return { reason, subject: fault.name, detail: fault.addresses.join(' and ') }
  }
  const detail = 'bytes' in fault ? `${fault.bytes}` : 'reason' in fault ? fault.reason : ''
  return { reason, subject: peerName(fault.address), detail }
}

const BLOCKED_AFTER_MS = 10_000
/** The API server marks a node NotReady, and its pods with it, after about this time. */
const NODE_FAILURE_GRACE_MS = 60_000

/** Returns true if the pod is ready but its gossip port has refused connections for a while. */
function isBlocked({ address, ready }: Pod, { tcpPorts, lastMemberMs }: Observations): boolean {
  const port = tcpPorts.get(address)
  if (!ready || !port || port.state === 'open' || port.durationMs < BLOCKED_AFTER_MS) return false
  const sinceMember = lastMemberMs(address)
  // A recent member has more likely failed, and the API does not show it yet.
  return sinceMember === undefined || sinceMember === 0 || sinceMember >= NODE_FAILURE_GRACE_MS
}

const TCP_ERROR_TEXT: Readonly<Record<string, string>> = {
  silent: 'no answer',
  ECONNREFUSED: 'connection refused',
  EHOSTUNREACH: 'host unreachable',
  ENETUNREACH: 'network unreachable',
}

/** Formats all problems of one reason as one message. `port`: the gossip port. */
export function formatProblems(problems: readonly SpeakerProblem[], port: number): string {
  const [first] = problems
  return first ? formatAdvice(explain(first, problems, port)) : ''
}

const SEE_CONTAINER =
  'check the container connection-filter in the pod of this speaker, and its log'

function explain(first: SpeakerProblem, problems: readonly SpeakerProblem[], port: number): Advice {
  const peers = formatList(problems.map(({ subject }) => subject))
  const withDetail = formatList(problems.map(({ subject, detail }) => `${subject}: ${detail}`))
  switch (first.reason) {
    case 'GossipPortBlocked':
      return {
        text: `cannot connect to TCP port ${port} of ${withDetail}`,
        // Without a link or a route, too; but firewalld rejects a port in the same way.
        remedy: problems.every(({ detail }) => detail.endsWith('unreachable'))
          ? `check the link and the route to these nodes; if ping works, allow TCP and UDP ${port} between the nodes`
          : `allow TCP and UDP ${port} between the nodes`,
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
        remedy: `raise the MTU of the network between the nodes, or lower UDPBufferSize in the memberlist config`,
      }
    case 'KubeProxyNotResponding':
      return {
        text: `kube-proxy on ${peers} does not answer on port ${KUBE_PROXY_PORT}: if it has stopped, connections through this node go to old pods. If it hangs, and that of another node answers, the addresses move`,
        remedy: `restart kube-proxy on ${peers}. If it works, give its metricsBindAddress this port. If another program has replaced it, run kube-proxy --cleanup there, and restart the speaker`,
      }
    case 'KubeProxyRulesMissing':
      return {
        text: `kube-proxy on ${peers} has no rules for ${first.detail}. An address moves if another node forwards it`,
        remedy: `restart kube-proxy on ${peers}, and find out what removes its rules, such as "nft flush ruleset" or a reload of the firewall`,
      }
    case 'APIServerLost':
      return {
        text: `the speaker on ${peers} has lost the API server, which answers other nodes. It owns only addresses that no other node can serve`,
        remedy: `check the error of api-unreachable or watch-rejected in the log of that speaker, and the way from its node to the API server`,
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
  KubeProxyNotResponding: 'kube-proxy answers again',
  KubeProxyRulesMissing: 'kube-proxy has rules for all addresses of this node',
  APIServerLost: 'this speaker no longer reports others that have lost the API server',
  ConnectionFilterInactive: 'the connection filter works',
  ConnectionForwardingInactive: 'open connections survive when an address moves to this node',
}
