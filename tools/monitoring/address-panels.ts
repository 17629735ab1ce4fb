/** Which node announces which address, failovers, and free addresses. */
import { SPEAKERS_DOWN } from './alerts.ts'
import { SERVICE_PROBLEMS } from './paging-alerts.ts'
import { MEMBERS } from './panel.ts'
import type { Row } from './panel.ts'

const countOf = (labels: string, expr: string): string =>
  `count(count by (${labels}) (${expr})) or vector(0)`

export const ADDRESS_ROWS: readonly Row[] = [
  {
    title: 'Overview',
    panels: [
      {
        title: 'Addresses announced',
        kind: 'stat',
        width: 4,
        queries: [['', 'count(count by (ip) (metallb_speaker_announced))']],
      },
      {
        title: 'Speakers',
        kind: 'stat',
        width: 4,
        queries: [
          ['members', `max(sum by (instance) (${MEMBERS}))`],
          ['minimum known by a speaker', `min(sum by (instance) (${MEMBERS}))`],
        ],
      },
      {
        title: 'Controllers',
        kind: 'stat',
        width: 4,
        queries: [
          ['leader', 'sum(bellwether_leader)'],
          ['total', 'count(bellwether_leader)'],
        ],
      },
      {
        title: 'Address conflicts',
        kind: 'stat',
        width: 4,
        redFrom: 1,
        queries: [['', countOf('ip, mac', 'bellwether_address_conflicts')]],
      },
      {
        title: 'Problems',
        kind: 'stat',
        width: 4,
        redFrom: 1,
        queries: [
          ['Services', countOf('service', SERVICE_PROBLEMS)],
          ['speakers', countOf('instance', `bellwether_problems or ${SPEAKERS_DOWN}`)],
        ],
      },
      {
        title: 'Stale configurations',
        kind: 'stat',
        width: 4,
        redFrom: 1,
        queries: [['', 'sum(metallb_k8s_client_config_stale_bool)']],
      },
    ],
  },
  {
    title: 'Addresses',
    panels: [
      {
        title: 'Address owners',
        kind: 'table',
        width: 12,
        queries: [['', 'max by (ip, service, node) (metallb_speaker_announced)']],
      },
      {
        title: 'Addresses per node',
        kind: 'timeseries',
        width: 12,
        stacked: true,
        queries: [
          ['{{node}}', 'count by (node) (count by (node, ip) (metallb_speaker_announced))'],
        ],
      },
      {
        title: 'Services with a problem',
        kind: 'table',
        width: 12,
        queries: [['', SERVICE_PROBLEMS]],
      },
      {
        title: 'Address conflicts, by MAC',
        kind: 'table',
        width: 12,
        queries: [['', 'max by (ip, mac, kind) (bellwether_address_conflicts)']],
      },
    ],
  },
  {
    title: 'Failover',
    panels: [
      {
        title: 'Takeovers, by cause',
        kind: 'timeseries',
        width: 12,
        stacked: true,
        queries: [
          ['{{cause}}', 'sum by (cause) (increase(bellwether_takeovers_total[$__rate_interval]))'],
        ],
      },
      {
        title: 'Outage per takeover',
        kind: 'timeseries',
        unit: 's',
        width: 12,
        queries: [0.5, 0.95].map((share) => [
          `${share * 100}%`,
          `histogram_quantile(${share}, sum by (le) (increase(bellwether_takeover_outage_seconds_bucket[$__rate_interval])))`,
        ]),
      },
      {
        title: 'Handovers between live speakers',
        kind: 'timeseries',
        width: 12,
        queries: [
          ['{{kind}}', 'sum by (kind) (increase(bellwether_handovers_total[$__rate_interval]))'],
        ],
      },
      {
        title: 'Failures detected, by cause',
        kind: 'timeseries',
        width: 12,
        queries: [
          [
            '{{cause}}',
            'sum by (cause) (increase(bellwether_gossip_detections_total[$__rate_interval]))',
          ],
        ],
      },
    ],
  },
  {
    title: 'Pools',
    panels: [
      {
        title: 'Pool usage',
        kind: 'bargauge',
        unit: 'percentunit',
        width: 12,
        queries: [
          [
            '{{pool}}',
            'max by (pool) (metallb_allocator_addresses_in_use_total) / max by (pool) (metallb_allocator_addresses_total)',
          ],
        ],
      },
      {
        title: 'Addresses in use',
        kind: 'timeseries',
        width: 12,
        queries: [4, 6].map((family) => [
          `{{pool}} IPv${family}`,
          `max by (pool) (metallb_allocator_ipv${family}_addresses_in_use_total)`,
        ]),
      },
    ],
  },
]
