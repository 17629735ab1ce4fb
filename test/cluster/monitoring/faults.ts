/** Faults with the series that they cause, and the alerts that must fire. Those of pools and Services have their own files. */
import {
  announced,
  bgp,
  controller,
  failedWrites,
  loss,
  members,
  series,
  outages,
  speaker,
  constant,
  takeovers,
  step,
} from './cluster-series.ts'
import type { Firing } from './pool-alerts.ts'
import {
  NO_LEADER,
  down,
  duplicate,
  failover,
  lossy,
  networkProblem,
  onNode,
  partition,
} from './program-alerts.ts'

export interface Fault {
  readonly name: string
  /** Changes to the series of a healthy cluster; undefined removes a series. */
  readonly changes: Readonly<Record<string, string | undefined>>
  /** Evaluation time. */
  readonly at: string
  /** All alerts that fire. */
  readonly firing: readonly Firing[]
}

const speakerSeries = (name: string, node: number, labels: Readonly<Record<string, string>> = {}) =>
  series(name, { ...speaker(node), ...labels })
const AT_ONE = 'speaker-monitor-service at w1'

const nodeFailures = (action: string) =>
  series('bellwether_node_failure_actions_total', { ...controller(1), action })

const conflict = (mac: string, kind: string) =>
  speakerSeries('bellwether_address_conflicts', 1, { ip: '172.18.0.10', mac, kind })
const CHART = { job: 'metallb', container: 'speaker', instance: '10.0.0.9:9120' }

export const FAULTS: readonly Fault[] = [
  { name: 'a healthy cluster', changes: {}, at: '2h', firing: [] },
  {
    name: 'the latest configuration of a speaker is invalid',
    changes: { [speakerSeries('metallb_k8s_client_config_stale_bool', 1)]: constant(1) },
    at: '2m',
    firing: [
      {
        alert: 'MetalLBStaleConfig',
        labels: speaker(1),
        message: `${AT_ONE} uses a stale configuration for more than a minute`,
      },
    ],
  },
  {
    name: 'a speaker has had no valid configuration since its start',
    changes: { [speakerSeries('metallb_k8s_client_config_loaded_bool', 1)]: constant(0) },
    at: '2m',
    firing: [
      {
        alert: 'MetalLBConfigNotLoaded',
        labels: speaker(1),
        message: `${AT_ONE} has loaded no configuration for more than a minute`,
      },
    ],
  },
  {
    name: 'a failover after the failure of a node',
    changes: { [takeovers(2, 'nodeGone')]: step(0, 2) },
    at: '10m',
    firing: [failover(2, 'nodeGone')],
  },
  {
    name: 'repeated failures of nodes',
    changes: { [takeovers(2, 'speakerGone')]: step(0, 6) },
    at: '10m',
    firing: [
      failover(6, 'speakerGone'),
      {
        alert: 'BellwetherFailoverRate',
        labels: {},
        message: 'more than 2 failovers per address within an hour: 6 in total',
      },
    ],
  },
  {
    name: 'a slow takeover',
    changes: { [outages(2, '30')]: step(0, 3), [outages(2, '+Inf')]: step(0, 3) },
    at: '10m',
    firing: [
      {
        alert: 'BellwetherSlowTakeover',
        labels: {},
        message: 'addresses had no owner for 29.0 s during failovers (95th percentile)',
      },
    ],
  },
  {
    name: 'the endpoints of a failed node were removed, and of a live one by mistake',
    changes: { [nodeFailures('removed')]: step(0, 2), [nodeFailures('falseAlarm')]: step(0, 1) },
    at: '10m',
    firing: [
      {
        alert: 'BellwetherEndpointsRemoved',
        labels: {},
        message: 'nodes whose endpoints were removed in the last 10 min: 2',
      },
      {
        alert: 'BellwetherNodeFailureFalseAlarm',
        labels: {},
        message: 'endpoints of a live node were removed: 1 false alarms within an hour',
      },
    ],
  },
  {
    name: 'the kernel of another node answers, too',
    changes: {
      [conflict('02:00:00:00:00:02', 'speaker')]: constant(1),
    },
    at: '2m',
    firing: [duplicate('172.18.0.10')],
  },
  {
    name: 'two speakers announce one address',
    changes: { [announced('172.18.0.10', 2)]: constant(1) },
    at: '2m',
    firing: [duplicate('172.18.0.10')],
  },
  {
    name: 'a partition: two speakers know each other, one knows no other',
    changes: { ...members(1, 2, 1), ...members(2, 2, 1), ...members(3, 1, 2) },
    at: '3m',
    firing: [partition(1, 2), partition(2, 2), partition(3, 1)],
  },
  {
    name: 'a speaker does not know one of the members',
    changes: { ...members(1, 4, 0), ...members(2, 4, 0), ...members(3, 3, 0) },
    at: '3m',
    firing: [partition(3, 3)],
  },
  {
    name: 'a blocked gossip port, and a kube-proxy that does not answer',
    changes: {
      [speakerSeries('bellwether_problems', 2, { reason: 'KubeProxyNotResponding' })]: constant(1),
      [speakerSeries('bellwether_problems', 1, { reason: 'GossipUDPBlocked' })]: constant(1),
    },
    at: '2m',
    firing: [
      networkProblem('GossipUDPBlocked'),
      {
        alert: 'BellwetherKubeProxyNotResponding',
        labels: onNode(2),
        message: 'kube-proxy beside the speaker on w2 does not answer',
      },
    ],
  },
  {
    name: 'a speaker without the API server',
    changes: {
      [speakerSeries('bellwether_gossip_member_api_server_lost', 1, { member: 'w3' })]: constant(1),
      [speakerSeries('bellwether_problems', 1, { reason: 'APIServerLost' })]: constant(1),
    },
    at: '2m',
    firing: [
      {
        alert: 'BellwetherAPIServerLost',
        labels: { member: 'w3' },
        message: 'the speaker on w3 has lost the API server',
      },
    ],
  },
  {
    name: 'a node that loses packets',
    changes: {
      ...loss(1, 'w3', 0.2),
      ...loss(3, 'w2', 0.2),
      ...loss(1, 'w2', 0),
      [speakerSeries('bellwether_problems', 1, { reason: 'NodePacketLoss' })]: constant(1),
    },
    at: '2m',
    firing: [lossy('w3', 20)],
  },
  {
    name: 'packet loss that only one monitor measures',
    changes: {
      ...loss(1, 'w3', 0.2),
      ...loss(2, 'w3', 0),
      [speakerSeries('bellwether_problems', 1, { reason: 'NodePacketLoss' })]: constant(1),
    },
    at: '2m',
    firing: [networkProblem('NodePacketLoss')],
  },
  {
    name: 'no metrics from a speaker',
    changes: { [speakerSeries('up', 3)]: constant(0) },
    at: '3m',
    firing: [down(speaker(3))],
  },
  {
    name: "no metrics from a speaker with the job name of MetalLB's chart",
    changes: { [series('up', CHART)]: constant(0) },
    at: '3m',
    firing: [down(CHART)],
  },
  {
    name: 'a speaker gets too little CPU time',
    changes: {
      [speakerSeries('bellwether_gossip_suppressed_total', 1, { reason: 'processPause' })]:
        '0+1x600',
    },
    at: '15m',
    firing: [
      {
        alert: 'BellwetherSpeakerPaused',
        labels: onNode(1),
        message: 'the speaker on w1 gets too little CPU time: repeated process pauses',
      },
    ],
  },
  {
    name: 'a thread does not respond',
    changes: {
      [speakerSeries('bellwether_thread_responding', 1, { thread: 'packet' })]: constant(0),
    },
    at: '3m',
    firing: [
      {
        alert: 'BellwetherThreadNotResponding',
        labels: { ...speaker(1), thread: 'packet' },
        message: 'the thread packet of the speaker on w1 does not respond',
      },
    ],
  },
  {
    name: 'the kernel does not send replies',
    changes: {
      [speakerSeries('bellwether_frames_dropped_total', 1, { reason: 'sendFailed' })]: '0+1x600',
    },
    at: '10m',
    firing: [
      {
        alert: 'BellwetherRequestsUnanswered',
        labels: { ...onNode(1), reason: 'sendFailed' },
        message: 'the speaker on w1 drops ARP or neighbor discovery requests: sendFailed',
      },
    ],
  },
  {
    name: 'a node has no BGP session',
    changes: {
      [bgp(1, 'session_up')]: constant(0),
      [bgp(1, 'announced_prefixes_total')]: constant(0),
    },
    at: '6m',
    firing: [
      {
        alert: 'MetalLBBGPSessionDown',
        labels: { ...speaker(1), peer: '172.18.0.1:179' },
        message: `${AT_ONE} has no BGP session with 172.18.0.1:179 for more than a minute`,
      },
    ],
  },
  {
    name: 'a BGP session goes up and down',
    changes: { [bgp(1, 'session_up')]: '1 0 1 0 1 0 1+0x600' },
    at: '10m',
    firing: [
      {
        alert: 'BellwetherBGPSessionFlapping',
        labels: { ...speaker(1), peer: '172.18.0.1:179' },
        message: 'the BGP session of w1 with 172.18.0.1:179 went up or down 6 times within 15 min',
      },
    ],
  },
  {
    name: 'a BGP router does not get routes',
    changes: { [bgp(1, 'announced_prefixes_total')]: constant(1) },
    at: '6m',
    firing: [
      {
        alert: 'BellwetherBGPRoutesMissing',
        labels: { ...speaker(1), peer: '172.18.0.1:179' },
        message: '172.18.0.1:179 does not have 3 routes of w1 for more than 5 min',
      },
    ],
  },
  {
    name: 'no leading controller',
    changes: { [series('bellwether_leader', controller(1))]: constant(0) },
    at: '2m',
    firing: [NO_LEADER],
  },
  {
    name: 'no controller',
    changes: Object.fromEntries(
      [1, 2].map((n) => [series('bellwether_leader', controller(n)), undefined]),
    ),
    at: '2m',
    firing: [NO_LEADER],
  },
  {
    name: 'the API server refuses writes',
    changes: { [failedWrites]: '0+1x600' },
    at: '12m',
    firing: [
      {
        alert: 'BellwetherAPIWritesFailing',
        labels: { resource: 'services' },
        message: 'the controller cannot write services for more than 10 min',
      },
    ],
  },
]
