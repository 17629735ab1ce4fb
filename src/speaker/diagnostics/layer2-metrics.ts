/** Metrics of the packet thread: MetalLB's for each address, and what was answered, dropped and found. */
import { familiesOf } from '../../adapters/process/metric-family.ts'
import type { MetricFamily, MetricsInput } from './metric-family.ts'

type Vip = NonNullable<MetricsInput['packet']>['vips'][0]

/** Like MetalLB, exports an address from its first packet on. */
const byIp =
  (counter: Exclude<keyof Vip, 'ip'>) =>
  ({ packet }: MetricsInput): Readonly<Record<string, number>> =>
    Object.fromEntries(
      (packet?.vips ?? []).flatMap((vip) => (vip[counter] > 0 ? [[vip.ip, vip[counter]]] : [])),
    )

export const LAYER2_FAMILIES: readonly MetricFamily[] = [
  {
    name: 'bellwether_address_conflicts',
    type: 'gauge',
    labels: ['ip', 'mac', 'kind'],
    help: '1 for each MAC address of another host (foreignHost) or node (speaker) that uses an address of this node',
    read: ({ packet }) =>
      (packet?.conflicts ?? []).map(({ ip, mac, kind }) => [{ ip, mac, kind }, 1] as const),
  },
  ...familiesOf<MetricsInput>('counter', {
    metallb_layer2_requests_received: [
      'ip',
      'Number of layer2 requests received for owned IPs',
      byIp('requestsReceived'),
    ],
    metallb_layer2_responses_sent: [
      'ip',
      'Number of layer2 responses sent for owned IPs in response to requests',
      byIp('responsesSent'),
    ],
    metallb_layer2_gratuitous_sent: [
      'ip',
      'Number of gratuitous layer2 packets sent for owned IPs as a result of failovers',
      byIp('gratuitousSent'),
    ],
    bellwether_frames_dropped_total: [
      'reason',
      'Frames that were not answered, by reason; mostly requests for addresses of other nodes (notAnnounced)',
      ({ packet }) => packet?.drops,
    ],
    bellwether_frames_answered_total: [
      'request',
      'Requests answered: arpRequest, arpProbe, solicitation, dadProbe',
      ({ packet }) => packet?.answers,
    ],
    bellwether_address_conflicts_total: [
      'kind',
      'Address conflicts detected: foreignHost, speaker',
      ({ packet }) => packet?.conflictsDetected,
    ],
  }),
]
