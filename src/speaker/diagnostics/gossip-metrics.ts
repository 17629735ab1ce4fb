/** Metrics of the gossip thread. */
import { familiesOf } from '../../adapters/process/metric-family.ts'
import { isUsable } from '../../core/memberlist/members.ts'
import { countKeys } from './metric-family.ts'
import type { MetricsInput } from './metric-family.ts'

const MEMBER_STATES = ['alive', 'suspect', 'dead', 'left']

export const GOSSIP_FAMILIES = [
  ...familiesOf<MetricsInput>('gauge', {
    bellwether_gossip_members: [
      'state',
      'Gossip members known to this speaker, including itself: alive, suspect, dead, left',
      ({ gossip }) => {
        const states = gossip?.members.map(({ state }) => state)
        return states && countKeys(states, MEMBER_STATES)
      },
    ],
    bellwether_gossip_member_api_server_lost: [
      'member',
      '1 for each node whose speaker has lost the API server while others reach it',
      ({ gossip }) => {
        const lost = gossip?.members.filter(({ state, outdated }) => outdated && isUsable(state))
        return lost && countKeys(lost.map(({ name }) => name))
      },
    ],
    bellwether_gossip_packet_loss_ratio: [
      'member',
      'Share of the pings to each monitored node that were lost in the last minute, on the way there or back',
      ({ gossip }) => {
        const ratios = gossip?.members.flatMap(({ name, packetLoss }) =>
          packetLoss === undefined ? [] : [[name, packetLoss] as const],
        )
        return ratios && Object.fromEntries(ratios)
      },
    ],
    bellwether_gossip_health_score: [
      '',
      'Local health score (Lifeguard): 0 is healthy, 7 the worst',
      ({ gossip }) => gossip?.healthScore,
    ],
  }),
  ...familiesOf<MetricsInput>('counter', {
    bellwether_gossip_suspicions_total: [
      'by',
      'Members suspected by this speaker (self) or first by another one (other)',
      ({ gossip }) => gossip?.counters.suspicions,
    ],
    bellwether_gossip_detections_total: [
      'cause',
      'Failures detected by this speaker: speakerGone, nodeGone, speakerSilent',
      ({ gossip }) => gossip?.counters.detections,
    ],
    bellwether_gossip_suppressed_total: [
      'reason',
      'Missing replies without a suspicion, because the cause is this speaker: processPause, isolated (no member replies), noCarrier',
      ({ gossip }) => gossip?.counters.suppressed,
    ],
    bellwether_gossip_dropped_total: [
      'reason',
      'Invalid or excess gossip received: messages, streams and connections',
      ({ gossip }) => gossip?.counters.dropped,
    ],
    bellwether_gossip_changes_total: [
      'change',
      'Changes of members: joined, died, left',
      ({ gossip }) => gossip?.counters.members,
    ],
    bellwether_gossip_refutations_total: [
      '',
      'Refuted claims of other members that this speaker is suspect or dead',
      ({ gossip }) => gossip?.counters.refutations,
    ],
    bellwether_gossip_name_conflicts_total: [
      '',
      'Messages from a second address with the name of a member',
      ({ gossip }) => gossip?.counters.nameConflicts,
    ],
    bellwether_gossip_joins_total: [
      'result',
      'Push/pulls to join a speaker, or to resync after a pause: ok, failed',
      ({ gossip }) => gossip?.counters.joins,
    ],
    bellwether_gossip_datagrams_total: [
      'direction',
      'Gossip datagrams: sent, received',
      ({ gossip }) => gossip?.counters.datagrams,
    ],
    bellwether_gossip_bytes_total: [
      'direction',
      'Bytes in gossip datagrams',
      ({ gossip }) => gossip?.counters.bytes,
    ],
    bellwether_handovers_total: [
      'kind',
      'Addresses exchanged with a live speaker: released, taken, yielded (it took the address without a release), expired (it did not announce the address)',
      ({ gossip }) => gossip?.handovers,
    ],
  }),
]
