/**
 * Checks that the metrics have MetalLB's names, types, labels and help texts, so that its dashboards and
 * alerts work. Without those of zebra, of the Go runtime and of controller-runtime.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { exportedByController, exportedBySpeaker } from './exported.ts'

const CLIENT = [
  [
    'metallb_k8s_client_updates_total',
    'counter',
    '',
    'Number of k8s object updates that have been processed.',
  ],
  [
    'metallb_k8s_client_update_errors_total',
    'counter',
    '',
    'Number of k8s object updates that failed for some reason.',
  ],
  [
    'metallb_k8s_client_config_loaded_bool',
    'gauge',
    '',
    '1 if the MetalLB configuration was successfully loaded at least once.',
  ],
  [
    'metallb_k8s_client_config_stale_bool',
    'gauge',
    '',
    '1 if running on a stale configuration, because the latest config failed to load.',
  ],
] as const

const CONTROLLER = [
  ['metallb_allocator_addresses_total', 'gauge', 'pool', 'Number of usable IP addresses, per pool'],
  [
    'metallb_allocator_ipv4_addresses_total',
    'gauge',
    'pool',
    'Number of usable IPV4 addresses, per pool',
  ],
  [
    'metallb_allocator_ipv6_addresses_total',
    'gauge',
    'pool',
    'Number of usable IPV6 addresses, per pool',
  ],
  [
    'metallb_allocator_addresses_in_use_total',
    'gauge',
    'pool',
    'Number of IP addresses in use, per pool',
  ],
  [
    'metallb_allocator_ipv4_addresses_in_use_total',
    'gauge',
    'pool',
    'Number of IPV4 addresses in use, per pool',
  ],
  [
    'metallb_allocator_ipv6_addresses_in_use_total',
    'gauge',
    'pool',
    'Number of IPV6 addresses in use, per pool',
  ],
  [
    'metallb_allocator_services_allocated_total',
    'gauge',
    'pool',
    'Number of services allocated, per pool',
  ],
  ...CLIENT,
] as const

/** Of native mode (internal/bgp/native/stats.go) and of FRR mode (frr-tools/metrics). */
const BGP = (
  [
    ['session_up', 'gauge', 'BGP session state (1 is up, 0 is down)'],
    ['updates_total', 'counter', 'Number of BGP UPDATE messages sent'],
    [
      'announced_prefixes_total',
      'gauge',
      'Number of prefixes currently being advertised on the BGP session',
    ],
    [
      'pending_prefixes_total',
      'gauge',
      'Number of prefixes that should be advertised on the BGP session',
    ],
    ['opens_sent', 'counter', 'Number of BGP open messages sent'],
    ['opens_received', 'counter', 'Number of BGP open messages received'],
    ['notifications_sent', 'counter', 'Number of BGP notification messages sent'],
    ['updates_total_received', 'counter', 'Number of BGP UPDATE messages received'],
    ['keepalives_sent', 'counter', 'Number of BGP keepalive messages sent'],
    ['keepalives_received', 'counter', 'Number of BGP keepalive messages received'],
    ['route_refresh_sent', 'counter', 'Number of BGP route refresh messages sent'],
    ['total_sent', 'counter', 'Number of total BGP messages sent'],
    ['total_received', 'counter', 'Number of total BGP messages received'],
  ] as const
).map(([name, type, help]) => [`metallb_bgp_${name}`, type, 'peer,vrf', help] as const)

/** Of FRR mode. */
const BFD = (
  [
    ['session_up', 'gauge', 'BFD session state (1 is up, 0 is down)'],
    ['control_packet_input', 'counter', 'Number of received BFD control packets'],
    ['control_packet_output', 'counter', 'Number of sent BFD control packets'],
    ['echo_packet_input', 'counter', 'Number of received BFD echo packets'],
    ['echo_packet_output', 'counter', 'Number of sent BFD echo packets'],
    ['session_up_events', 'counter', 'Number of BFD session up events'],
    ['session_down_events', 'counter', 'Number of BFD session down events'],
  ] as const
).map(([name, type, help]) => [`metallb_bfd_${name}`, type, 'peer,vrf', help] as const)

const SPEAKER = [
  ...BGP,
  ...BFD,
  [
    'metallb_layer2_requests_received',
    'counter',
    'ip',
    'Number of layer2 requests received for owned IPs',
  ],
  [
    'metallb_layer2_responses_sent',
    'counter',
    'ip',
    'Number of layer2 responses sent for owned IPs in response to requests',
  ],
  [
    'metallb_layer2_gratuitous_sent',
    'counter',
    'ip',
    'Number of gratuitous layer2 packets sent for owned IPs as a result of failovers',
  ],
  [
    'metallb_speaker_announced',
    'gauge',
    'service,protocol,node,ip',
    'Services being announced from this node. This is desired state, it does not guarantee that the routing protocols have converged.',
  ],
  ...CLIENT,
] as const

/** Process metrics of Prometheus' Go client that dashboards use. */
const PROCESS = [
  'process_cpu_seconds_total',
  'process_resident_memory_bytes',
  'process_start_time_seconds',
  'process_open_fds',
]

for (const [program, exported, theirs] of [
  ['controller', exportedByController, CONTROLLER],
  ['speaker', exportedBySpeaker, SPEAKER],
] as const) {
  test(`monitoring/parity: the ${program} exports exactly MetalLB's metrics under metallb_`, async () => {
    const ours = await exported()
    const named = [...ours].filter(([name]) => name.startsWith('metallb_'))
    assert.deepEqual(
      named.map(([name, { type, labels, help }]) => [name, type, labels.join(), help]).sort(),
      [...theirs].sort(),
    )
  })

  test(`monitoring/parity: the ${program} exports process metrics`, async () => {
    const ours = await exported()
    for (const name of PROCESS) assert.ok(ours.has(name), name)
  })
}
