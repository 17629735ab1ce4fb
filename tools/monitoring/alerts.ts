/** Our alerts about nodes, programs and pools. None is critical: paging-alerts.ts has those. */
import { MIN_LOSS_RATIO } from '../../src/core/failure-detector/packet-loss.ts'
import { IN_USE, TOTAL, pool } from './metallb-alerts.ts'
import { PAGING } from './paging-alerts.ts'
import { NODE } from './rule.ts'
import type { Alert } from './rule.ts'

/** A node with a bad link measures loss to its neighbors, too, but their other monitors do not. */
const LOSSY_NODES = `min by (member) (bellwether_gossip_packet_loss_ratio) >= ${MIN_LOSS_RATIO}`

/** Selects both programs by the `job` label of our monitors, MetalLB's chart and scrape-config.yaml. */
export const TARGETS = 'job=~"metallb|.*(controller|speaker)-monitor.*"'
export const SPEAKERS_DOWN =
  'up{job=~".*speaker-monitor.*"} == 0 or up{job="metallb", container="speaker"} == 0'
/** Selects the takeovers after a failure of the owner. */
const FAILOVER_CAUSES = 'cause!~"first|handover|left"'

/**
 * MetalLB's alert uses the sum of both families, where free IPv6 addresses hide exhausted IPv4 ranges, and counts
 * reserved and retained addresses as free.
 */
const familyExhausted = (family: string): Alert => ({
  alert: 'BellwetherPoolFamilyExhausted',
  expr: `max by (pool) (bellwether_pool_exhausted{family="${family}"}) == 1 and ${IN_USE} < ${TOTAL}`,
  for: '1m',
  labels: { severity: 'warning', family },
  message: `address pool {{ $labels.pool }} has no free ${family} address for more than a minute`,
})

/** At least half used, and exhausted within a day if usage grows as in the last 6 hours. */
const forecast = (family: string): Alert => {
  const used = pool(`${family}_addresses_in_use_total`)
  const total = pool(`${family}_addresses_total`)
  return {
    alert: 'BellwetherPoolExhaustionForecast',
    expr:
      `predict_linear(${used}[6h:5m], 24 * 3600) >= (${total} > 0)` +
      ` and ${used} / ${total} >= 0.5 and ${used} < ${total}`,
    for: '1h',
    labels: { severity: 'warning', family },
    message: `address pool {{ $labels.pool }} will run out of ${family} addresses within a day`,
  }
}

const FAILOVERS = `bellwether_takeovers_total{${FAILOVER_CAUSES}}`
const MEMBERS = 'sum by (instance, node) (bellwether_gossip_members{state=~"alive|suspect"})'
const SPEAKERS = 'count(bellwether_gossip_members{state="alive"})'

/** Both controllers act after a failure, and count only their own changes. */
const nodeFailures = (action: string, range: string): string =>
  `max(increase(bellwether_node_failure_actions_total{action="${action}"}[${range}]))`

export const BELLWETHER: readonly Alert[] = [
  ...PAGING,
  {
    alert: 'BellwetherFailover',
    expr: `sum by (cause) (increase(${FAILOVERS}[10m])) > 0`,
    labels: { severity: 'info' },
    message:
      'failovers in the last 10 min: {{ $value | printf "%.0f" }}, cause {{ $labels.cause }}',
  },
  {
    alert: 'BellwetherFailoverRate',
    expr: `sum(increase(${FAILOVERS}[1h])) > 2 * count(count by (ip) (metallb_speaker_announced{protocol="layer2"}))`,
    labels: { severity: 'warning' },
    message:
      'more than 2 failovers per address within an hour: {{ $value | printf "%.0f" }} in total',
  },
  {
    alert: 'BellwetherSlowTakeover',
    // The slowest profiles of the failure detection need 5 to 7 s.
    expr: 'histogram_quantile(0.95, sum by (le) (increase(bellwether_takeover_outage_seconds_bucket[15m]))) > 10',
    labels: { severity: 'warning' },
    message:
      'addresses had no owner for {{ $value | printf "%.1f" }} s during failovers (95th percentile)',
  },
  {
    alert: 'BellwetherEndpointsRemoved',
    expr: `${nodeFailures('removed', '10m')} > 0`,
    labels: { severity: 'info' },
    message: 'nodes whose endpoints were removed in the last 10 min: {{ $value | printf "%.0f" }}',
  },
  {
    alert: 'BellwetherNodeFailureFalseAlarm',
    expr: `${nodeFailures('falseAlarm', '1h')} > 0`,
    labels: { severity: 'warning' },
    message:
      'endpoints of a live node were removed: {{ $value | printf "%.0f" }} false alarms within an hour',
  },
  {
    alert: 'BellwetherDuplicateAnnouncement',
    expr:
      'max by (ip) (bellwether_address_conflicts{kind="speaker"}) > 0' +
      ' or count by (ip) (count by (ip, node) (metallb_speaker_announced{protocol="layer2"})) > 1',
    for: '1m',
    labels: { severity: 'warning' },
    message: '{{ $labels.ip }} is announced by more than one node for more than a minute',
  },
  {
    alert: 'BellwetherGossipPartition',
    expr: `${MEMBERS} < scalar(max(${MEMBERS} or ${SPEAKERS}))`,
    for: '2m',
    labels: { severity: 'warning' },
    message: `the speaker on ${NODE} knows only {{ $value }} members; another speaker knows more`,
  },
  {
    alert: 'BellwetherKubeProxyNotResponding',
    expr: 'max by (instance, node) (bellwether_problems{reason="KubeProxyNotResponding"}) > 0',
    for: '1m',
    labels: { severity: 'warning' },
    message: `kube-proxy beside the speaker on ${NODE} does not answer`,
  },
  {
    alert: 'BellwetherAPIServerLost',
    expr: 'max by (member) (bellwether_gossip_member_api_server_lost) > 0',
    for: '1m',
    labels: { severity: 'warning' },
    message: 'the speaker on {{ $labels.member }} has lost the API server',
  },
  {
    alert: 'BellwetherPacketLoss',
    expr: LOSSY_NODES,
    for: '1m',
    labels: { severity: 'warning' },
    message: '{{ $value | humanizePercentage }} of the pings to {{ $labels.member }} are lost',
  },
  {
    alert: 'BellwetherNetworkProblem',
    // The ratio shows neither a full link that passes small pings, nor loss on a single path.
    expr: `max by (instance, node, reason) (bellwether_problems{reason!="KubeProxyNotResponding", reason!="APIServerLost"} unless (bellwether_problems{reason=~".*PacketLoss"} and on () (${LOSSY_NODES}))) > 0`,
    for: '1m',
    labels: { severity: 'warning' },
    message: `the speaker on ${NODE} reports {{ $labels.reason }}`,
  },
  {
    alert: 'BellwetherSpeakerDown',
    expr: SPEAKERS_DOWN,
    for: '2m',
    labels: { severity: 'warning' },
    message: `no metrics from the speaker on ${NODE} for more than 2 min`,
  },
  {
    alert: 'BellwetherSpeakerPaused',
    expr: 'sum by (instance, node) (increase(bellwether_gossip_suppressed_total{reason="processPause"}[15m])) > 5',
    labels: { severity: 'warning' },
    message: `the speaker on ${NODE} gets too little CPU time: repeated process pauses`,
  },
  {
    alert: 'BellwetherThreadNotResponding',
    expr: 'bellwether_thread_responding == 0',
    for: '2m',
    labels: { severity: 'warning' },
    message: `the thread {{ $labels.thread }} of the speaker on ${NODE} does not respond`,
  },
  {
    alert: 'BellwetherRequestsUnanswered',
    expr: 'sum by (instance, node, reason) (increase(bellwether_frames_dropped_total{reason=~"queueFull|sendFailed|conflictLimit"}[5m])) > 0',
    for: '5m',
    labels: { severity: 'warning' },
    message: `the speaker on ${NODE} drops ARP or neighbor discovery requests: {{ $labels.reason }}`,
  },
  {
    alert: 'BellwetherBGPSessionFlapping',
    expr: 'changes(metallb_bgp_session_up[15m]) >= 6',
    labels: { severity: 'warning' },
    message: `the BGP session of ${NODE} with {{ $labels.peer }} went up or down {{ $value }} times within 15 min`,
  },
  {
    alert: 'BellwetherBGPRoutesMissing',
    expr: 'metallb_bgp_pending_prefixes_total - metallb_bgp_announced_prefixes_total > 0 and metallb_bgp_session_up == 1',
    for: '5m',
    labels: { severity: 'warning' },
    message: `{{ $labels.peer }} does not have {{ $value }} routes of ${NODE} for more than 5 min`,
  },
  familyExhausted('ipv4'),
  familyExhausted('ipv6'),
  forecast('ipv4'),
  forecast('ipv6'),
  {
    alert: 'BellwetherNoLeader',
    expr: '(sum(bellwether_leader) or vector(0)) == 0',
    for: '1m',
    labels: { severity: 'warning' },
    message: 'no leading controller for more than a minute: new Services get no address',
  },
  {
    alert: 'BellwetherAPIWritesFailing',
    expr: 'sum by (resource) (rate(bellwether_api_writes_total{result="failed"}[5m])) > 0',
    for: '10m',
    labels: { severity: 'warning' },
    message: 'the controller cannot write {{ $labels.resource }} for more than 10 min',
  },
]
