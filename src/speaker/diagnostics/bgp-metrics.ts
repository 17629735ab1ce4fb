/** Metrics of the BGP sessions. */
import type { SessionReport } from '../../core/bgp/session-view.ts'
import type { MetricFamily } from './metric-family.ts'

/** By name without its prefix. The value is undefined if the backend does not report it. */
type Values = Readonly<
  Record<string, readonly [help: string, read: (session: SessionReport) => number | undefined]>
>

/** Peers that differ only in their source address have the same labels. An established session represents them. */
const withDistinctLabels = (sessions: readonly SessionReport[]): SessionReport[] =>
  [...Map.groupBy(sessions, ({ address, vrf }) => `${address} ${vrf}`).values()].flatMap(
    (same) => same.find(({ state }) => state === 'established') ?? same.slice(0, 1),
  )

const toFamilies = (
  prefix: string,
  type: MetricFamily['type'],
  values: Values,
  peerOf = ({ address }: SessionReport) => address,
): MetricFamily[] =>
  Object.entries(values).map(([name, [help, readOne]]) => ({
    name: prefix + name,
    type,
    labels: ['peer', 'vrf'],
    help,
    read: ({ bgp = [] }) =>
      withDistinctLabels(bgp).flatMap((session) => {
        const value = readOne(session)
        return value === undefined ? [] : [[{ peer: peerOf(session), vrf: session.vrf }, value]]
      }),
  }))

const sum = (counts: SessionReport['sent']): number | undefined =>
  counts && Object.values(counts).reduce((total, count) => total + count, 0)

/** The label of BFD has no port, as in MetalLB. */
const withoutPort = ({ address }: SessionReport): string =>
  address.replace(/:\d+$/, '').replace(/^\[|\]$/g, '')

const BGP_GAUGES: Values = {
  session_up: [
    'BGP session state (1 is up, 0 is down)',
    ({ state }) => Number(state === 'established'),
  ],
  announced_prefixes_total: [
    'Number of prefixes currently being advertised on the BGP session',
    (it) => it.advertisedPrefixes,
  ],
  // In spite of its name, it includes prefixes that are advertised.
  pending_prefixes_total: [
    'Number of prefixes that should be advertised on the BGP session',
    (it) => it.wantedPrefixes,
  ],
}

const BGP_COUNTERS: Values = {
  updates_total: ['Number of BGP UPDATE messages sent', (it) => it.sent?.update],
  updates_total_received: ['Number of BGP UPDATE messages received', (it) => it.received?.update],
  opens_sent: ['Number of BGP open messages sent', (it) => it.sent?.open],
  opens_received: ['Number of BGP open messages received', (it) => it.received?.open],
  notifications_sent: ['Number of BGP notification messages sent', (it) => it.sent?.notification],
  keepalives_sent: ['Number of BGP keepalive messages sent', (it) => it.sent?.keepalive],
  keepalives_received: [
    'Number of BGP keepalive messages received',
    (it) => it.received?.keepalive,
  ],
  route_refresh_sent: ['Number of BGP route refresh messages sent', (it) => it.sent?.routeRefresh],
  total_sent: ['Number of total BGP messages sent', (it) => sum(it.sent)],
  total_received: ['Number of total BGP messages received', (it) => sum(it.received)],
}

const BFD_GAUGES: Values = {
  session_up: [
    'BFD session state (1 is up, 0 is down)',
    ({ isBfdUp }) => (isBfdUp === undefined ? undefined : Number(isBfdUp)),
  ],
}

const BFD_COUNTERS: Values = {
  control_packet_input: ['Number of received BFD control packets', (it) => it.bfd?.received],
  control_packet_output: ['Number of sent BFD control packets', (it) => it.bfd?.sent],
  echo_packet_input: ['Number of received BFD echo packets', (it) => it.bfd?.echoReceived],
  echo_packet_output: ['Number of sent BFD echo packets', (it) => it.bfd?.echoSent],
  session_up_events: ['Number of BFD session up events', (it) => it.bfd?.upEvents],
  session_down_events: ['Number of BFD session down events', (it) => it.bfd?.downEvents],
}

/** Names and help texts are those of MetalLB's native mode and of its FRR mode. */
export const BGP_FAMILIES: readonly MetricFamily[] = [
  ...toFamilies('metallb_bgp_', 'gauge', BGP_GAUGES),
  ...toFamilies('metallb_bgp_', 'counter', BGP_COUNTERS),
  ...toFamilies('metallb_bfd_', 'gauge', BFD_GAUGES, withoutPort),
  ...toFamilies('metallb_bfd_', 'counter', BFD_COUNTERS, withoutPort),
  {
    name: 'bellwether_bgp_malformed_total',
    type: 'counter',
    labels: ['peer', 'vrf', 'reason'],
    help: 'Received BGP messages with errors (RFC 7606)',
    read: ({ bgp = [] }) =>
      withDistinctLabels(bgp).flatMap(({ address: peer, vrf, malformed = {} }) =>
        Object.entries(malformed).map(([reason, count]) => [{ peer, vrf, reason }, count] as const),
      ),
  },
]
