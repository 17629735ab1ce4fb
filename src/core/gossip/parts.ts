/** Creates the parts of a gossip member and connects them. */
import { Timers } from '../timers.ts'
import type { Dead } from '../wire/memberlist/messages.ts'
import { Awareness } from '../memberlist/awareness.ts'
import { STEADY } from '../failure-detector/detector-profiles.ts'
import type { DetectorProfile } from '../failure-detector/detector-profiles.ts'
import { FailureDetector } from '../failure-detector/failure-detector.ts'
import { NodeStates } from '../failure-detector/node-states.ts'
import { GossipStats } from '../memberlist/gossip-stats.ts'
import type { HoldDownTimings } from '../memberlist/hold-down.ts'
import { Members, suspectMessage } from '../memberlist/members.ts'
import type { MembershipObserver } from '../memberlist/membership-observer.ts'
import { MembershipState } from '../memberlist/membership-state.ts'
import type { GossipNodeOptions } from './options.ts'
import { Outbox } from '../memberlist/outbox.ts'
import { PeerKeys } from '../memberlist/peer-keys.ts'
import { Prober } from '../memberlist/prober.ts'
import { PushPullSync } from '../memberlist/push-pull.ts'
import { Quorum } from '../memberlist/quorum.ts'
import { Ticks } from '../memberlist/ticks.ts'
import { Reconnector } from '../failure-detector/reconnector.ts'

/** Without monitors, only a series of failed probes distinguishes a filter from packet loss. */
const UNMONITORED_UDP_BLOCKED_MS = 15_000

/** Parts that do not depend on others. */
interface SharedParts {
  readonly members: Members
  readonly stats: GossipStats
  readonly timers: Timers
  readonly ticks: Ticks
  readonly awareness: Awareness
  readonly peerKeys: PeerKeys
  readonly outbox: Outbox
}

export interface GossipParts extends SharedParts {
  readonly prober: Prober
  readonly quorum: Quorum
  readonly membership: MembershipState
  readonly pushPull: PushPullSync
  readonly nodeStates: NodeStates
  readonly failureDetector: FailureDetector | undefined
  readonly reconnector: Reconnector | undefined
}

export function createParts(options: GossipNodeOptions): GossipParts {
  const { name: self, address, profile, random, detectorProfile } = options
  const members = new Members(self)
  const peerKeys = new PeerKeys()
  const shared: SharedParts = {
    members,
    stats: new GossipStats(profile, detectorProfile ? 0 : UNMONITORED_UDP_BLOCKED_MS),
    timers: new Timers(),
    ticks: new Ticks(random),
    awareness: new Awareness(profile.awarenessMaxMultiplier),
    peerKeys,
    outbox: new Outbox(options, members, peerKeys),
  }
  const { outbox, stats } = shared
  const prober = new Prober(
    { self, address, profile, random },
    {
      ...shared,
      onFailure: (member, now) => membership.suspectMember(member, now),
      onUdpBlocked: (member, now) => {
        // Packet loss fails a probe in the same way, since only TCP retransmits.
        if (failureDetector && !failureDetector.packetLoss.isUnanswered(member.name)) return
        const check = 'kubectl bellwether doctor'
        outbox.log('warn', 'gossip-udp-blocked', { member: member.name, check })
        stats.recordUdpBlocked(member.addr, members.size, now)
      },
    },
  )
  const quorum = new Quorum(detectorProfile?.fastProbeIntervalMs ?? profile.gossipIntervalMs, {
    ...shared,
    random,
    onChange: (state, now) => {
      membership.quorumChanged(now)
      if (state !== 'held' || !failureDetector) return
      failureDetector.reconnected(now)
      // The others may have declared this node dead, or another one.
      pushPull.syncWithRandomMember(now)
    },
    onReconnect: (now) => failureDetector?.reconnected(now),
  })
  const nodeStates = new NodeStates(detectorProfile ?? STEADY, {
    ...shared,
    findProbed: () => failureDetector?.hostMonitor.dead ?? [],
  })
  const failureDetector: FailureDetector | undefined =
    detectorProfile &&
    createFailureDetector(
      options,
      detectorProfile,
      { ...shared, quorum, nodeStates },
      () => membership,
    )
  const reconnector =
    detectorProfile &&
    new Reconnector({ ...shared, random, join: (to, now, onEnd) => pushPull.join(to, now, onEnd) })
  const observer = failureDetector && reconnector && observerOf(failureDetector, reconnector)
  const membership: MembershipState = new MembershipState(
    { ...options, holdDown: holdDownTimings(options) },
    { ...shared, prober, quorum, observer },
  )
  const pushPull = new PushPullSync(profile.tcpTimeoutMs, random, { ...shared, quorum, membership })
  return {
    ...shared,
    prober,
    quorum,
    membership,
    pushPull,
    nodeStates,
    failureDetector,
    reconnector,
  }
}

function holdDownTimings({
  detectorProfile,
  preemptDelayMs = 0,
  startDelayMs = 0,
}: GossipNodeOptions): HoldDownTimings | undefined {
  if (!detectorProfile) return undefined
  const { nodeTimeoutMs, speakerTimeoutMs, pingIntervalMs } = detectorProfile
  // The others count from their last ack, which may be one ping interval before the pause.
  const maxPauseMs = speakerTimeoutMs - pingIntervalMs
  return { preemptDelayMs, startDelayMs, nodeTimeoutMs, maxPauseMs }
}

const observerOf = (detector: FailureDetector, reconnector: Reconnector): MembershipObserver => ({
  memberChanged: (name, now) => detector.memberChanged(name, now),
  memberReturned: (name, now) => reconnector.memberReturned(name, now),
  memberDied: (member, now) => reconnector.memberDied(member, now),
  memberLeft: (name) => reconnector.memberLeft(name),
  memberSuspected: (name, by, now) => detector.memberSuspected(name, by, now),
  memberRefuted: (name, now) => detector.memberRefuted(name, now),
  likelyCause: (name, now) => detector.likelyCause(name, now),
})

function createFailureDetector(
  { name: self, profile, random }: GossipNodeOptions,
  detectorProfile: DetectorProfile,
  shared: SharedParts & Pick<GossipParts, 'quorum' | 'nodeStates'>,
  membership: () => MembershipState,
): FailureDetector {
  const { members, outbox, quorum, stats } = shared
  const options = { profile: detectorProfile, random, paddedBytes: profile.udpBufferSize }
  return new FailureDetector(options, {
    ...shared,
    onHostChange: (now) => shared.nodeStates.changed(now),
    onSilent: (now) => quorum.check(now),
    onSuspect: (member, monitors, now) => {
      membership().suspectMember(member, now)
      outbox.sendToEach([member.name, ...monitors], suspectMessage(member, self))
    },
    onDead: ({ name: node, incarnation }, cause, suspectedBy, now) => {
      const message: Dead = { kind: 'dead', node, incarnation, from: self }
      stats.counters.detections[cause]++
      outbox.log('warn', 'member-dead', { member: node, cause, suspectedBy })
      membership().handleDead(message, now, cause)
      const names = [node, ...members.usable().map(({ name }) => name)]
      // The network may be back just now, and the majority would believe it.
      outbox.sendToEach(
        names.filter((name) => !quorum.isCutOffFrom(name)),
        message,
      )
    },
    onSuppressed: (reason, member) => {
      stats.counters.suppressed[reason]++
      outbox.log('info', 'suspicion-suppressed', { reason, member })
    },
  })
}
