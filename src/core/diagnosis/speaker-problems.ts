/**
 * Finds network and configuration problems that a speaker can detect itself, from gossip faults, the speaker
 * pods of the API and TCP probes. There is at most one problem per reason and peer.
 */
import type { Pod } from '../config/model.ts'
import type { GossipFault } from '../memberlist/gossip-faults.ts'
import {
  FILTER_LIKE,
  NO_NEW_CONNECTIONS,
  SETTING_REASONS,
  TCP_ERROR_TEXT,
} from './problem-texts.ts'
import type { SpeakerProblem } from './problem-texts.ts'

/** State of a speaker's gossip port over TCP. */
export interface TcpPortStatus {
  /** `open`, `silent`, or an error code such as `ECONNREFUSED`. */
  readonly state: string
  /** Time since the port opened or closed. */
  readonly durationMs: number
  /** The port is closed, and has accepted connections earlier. */
  readonly wasOpen?: true
}

export interface Observations {
  /** Node of this speaker. */
  readonly node: string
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
  /** Problems that are not resolved yet. Their effects on gossip outlast them by some seconds. */
  readonly active?: readonly Pick<SpeakerProblem, 'reason'>[]
}

export function findSpeakerProblems(observations: Observations): SpeakerProblem[] {
  const { speakers, gossipFaults, secretEmpty, ofNode = [], outdated = [] } = observations
  const nodes = new Map(speakers.map(({ address, node }) => [address, node]))
  const peerName = (address: string) => formatPeer(address, nodes.get(address))
  const blockedPorts = speakers
    .filter((speaker) => isBlocked(speaker, observations))
    .map(({ address }): SpeakerProblem => {
      const detail = describePort(address, observations)
      const hasWorked = observations.tcpPorts.get(address)?.wasOpen
      return {
        reason: 'GossipPortBlocked',
        subject: peerName(address),
        detail,
        ...(hasWorked && { hasWorked }),
      }
    })
  const faults = gossipFaults
    // Any host can send garbage: an undecryptable datagram only matters if a speaker sent it.
    .filter((fault) => fault.kind !== 'keyMismatch' || nodes.has(fault.address))
    .flatMap((fault) => toProblem(fault, peerName) ?? [])
  const notEncrypted = { reason: 'GossipNotEncrypted', subject: '', detail: '' } as const
  const withoutApi = outdated.map((subject): SpeakerProblem => ({
    reason: 'APIServerLost',
    subject,
    detail: '',
  }))
  const losses = gossipFaults.filter((it) => it.kind === 'packetLoss')
  // NodePacketLoss is about another node, and explains only the problems with that one.
  const isUnwell =
    [...ofNode, ...(observations.active ?? [])].some(
      ({ reason }) => reason !== 'NodePacketLoss' && FILTER_LIKE.includes(reason),
    ) || losses.some(({ place }) => place === 'allPaths')
  const isExplained = ({ reason, subject }: SpeakerProblem) =>
    SETTING_REASONS.includes(reason) &&
    (isUnwell || losses.some(({ address }) => peerName(address) === subject))
  return [
    ...ofNode,
    ...toLossProblems(losses, observations.node, nodes),
    ...withoutApi,
    ...blockedPorts,
    ...faults,
    ...(secretEmpty ? [notEncrypted] : []),
  ].filter((it) => !isExplained(it))
}

/** `nodes`: by the address of their speakers. */
function toLossProblems(
  losses: readonly Extract<GossipFault, { kind: 'packetLoss' }>[],
  self: string,
  nodes: ReadonlyMap<string, string>,
): SpeakerProblem[] {
  const [first] = losses
  if (first?.place === 'allPaths') {
    // Both ends of a single path write the same message, which reports show once.
    const ends =
      losses.length > 1
        ? [self, 'all nodes that it pings']
        : [self, nodes.get(first.address) ?? first.address].sort()
    return [{ reason: 'PathPacketLoss', subject: '', detail: ends.join(' and ') }]
  }
  return losses.flatMap(({ address, place }) => {
    const node = nodes.get(address)
    if (place !== 'member' || node === undefined) return []
    return { reason: 'NodePacketLoss', subject: formatPeer(address, node), detail: node }
  })
}

/** A full conntrack table drops new connections as a firewall does, but keeps the flows of gossip. */
function describePort(
  address: string,
  { tcpPorts, lastMemberMs, gossipFaults }: Observations,
): string {
  const state = tcpPorts.get(address)?.state ?? 'silent'
  const isUnanswered = gossipFaults.some((it) => it.kind === 'unanswered' && it.address === address)
  const hasGossip = lastMemberMs(address) === 0 && !isUnanswered
  return state === 'silent' && hasGossip ? NO_NEW_CONNECTIONS : (TCP_ERROR_TEXT[state] ?? state)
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

function toProblem(
  fault: GossipFault,
  peerName: (address: string) => string,
): SpeakerProblem | undefined {
  if (fault.kind === 'packetLoss' || fault.kind === 'unanswered') return undefined
  const reason = FAULT_REASONS[fault.kind]
  if (fault.kind === 'nameConflict') {
    return { reason, subject: fault.name, detail: fault.addresses.join(' and ') }
  }
  if (fault.kind === 'mtuTooSmall' && fault.hasPassed) {
    return { reason, subject: peerName(fault.address), detail: `${fault.bytes}`, hasWorked: true }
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
