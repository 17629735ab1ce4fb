/** Problems of Services, with their messages and labels, and gaps in the data of Prometheus. clients/ has the real causes. */
import { announced, constant, problem, series, speaker } from './cluster-series.ts'
import type { Fault } from './faults.ts'

const ip = '172.18.0.10'
const SERVICE = { namespace: 'default', service: 'default/a' }
const NO_INTERFACE = { ip, pool: 'ipv4', reason: 'noInterface' }
const PAGE = {
  alert: 'BellwetherServicesNotAnnounced',
  labels: { ...SERVICE, ...NO_INTERFACE },
  message: `clients do not reach default/a at ${ip}: noInterface, pool ipv4`,
}
const NEVER_ANNOUNCED = {
  alert: 'BellwetherServiceProblem',
  labels: { ...PAGE.labels, severity: 'warning' },
  message: `default/a at ${ip}: noInterface, pool ipv4`,
}

/** Returns the changes for one series of each thread of each speaker. */
const threads = (values: string | undefined) =>
  Object.fromEntries(
    [1, 2, 3].flatMap((node) =>
      ['gossip', 'packet'].map((thread) => [
        series('bellwether_thread_responding', { ...speaker(node), thread }),
        values,
      ]),
    ),
  )

export const SERVICE_FAULTS: readonly Fault[] = [
  {
    name: 'an address has not been announced for an hour',
    changes: { [announced(ip, 1)]: '1+0x9 stale', [problem(NO_INTERFACE)]: '_x10 1+0x600' },
    at: '70m',
    firing: [PAGE],
  },
  {
    name: 'a new address has never been announced',
    changes: { [announced(ip, 1)]: undefined, [problem(NO_INTERFACE)]: '_x10 1+0x600' },
    at: '70m',
    firing: [NEVER_ANNOUNCED],
  },
  {
    name: 'one address fails while a request of its Service is not met',
    changes: {
      [announced('fd00::1', 1)]: constant(1),
      [announced('172.18.0.11', 2)]: undefined,
      [announced(ip, 1)]: '1+0x19 stale',
      [problem({ reason: 'requestNotMet' })]: '_x10 1+0x600',
      [problem(NO_INTERFACE)]: '_x20 1+0x600',
    },
    at: '50m',
    firing: [
      PAGE,
      {
        alert: 'BellwetherServiceProblem',
        labels: { ...SERVICE, reason: 'requestNotMet', severity: 'warning' },
        message: 'default/a: requestNotMet',
      },
    ],
  },
  {
    name: 'a second address has never been announced, and the pods pause for 12 minutes',
    changes: {
      [announced('172.18.0.11', 2)]: '1+0x29 stale _x11 1+0x600',
      [announced(ip, 1)]: undefined,
      [problem(NO_INTERFACE)]: '_x10 1+0x19 stale _x11 1+0x600',
      [problem({ ip, reason: 'noEndpoints' })]: '_x30 1+0x11 stale',
    },
    at: '60m',
    firing: [NEVER_ANNOUNCED],
  },
  {
    name: 'an address is not announced after the whole cluster was off for an hour',
    changes: {
      ...threads('1+0x9 _x60 1+0x600'),
      [announced(ip, 1)]: '1+0x9',
      [problem(NO_INTERFACE)]: '_x72 1+0x600',
    },
    at: '90m',
    firing: [PAGE],
  },
  {
    name: 'a Service has lost its address, but has no pod',
    changes: {
      [problem({ ip, pool: 'ipv4', reason: 'addressLost' })]: constant(1),
      [problem({ reason: 'noEndpoints' })]: constant(1),
    },
    at: '3m',
    firing: [
      {
        alert: 'BellwetherServiceProblem',
        labels: { ...SERVICE, ip, pool: 'ipv4', reason: 'addressLost', severity: 'warning' },
        message: `default/a at ${ip}: addressLost, pool ipv4`,
      },
      {
        alert: 'BellwetherServiceProblem',
        labels: { ...SERVICE, reason: 'noEndpoints', severity: 'info' },
        message: 'default/a has no ready pod',
      },
    ],
  },
  {
    name: 'another host uses one of our addresses',
    changes: {
      [problem({ ip, reason: 'addressConflict' })]: constant(1),
      [series('bellwether_address_conflicts', {
        ...speaker(1),
        ip,
        mac: '02:00:00:00:00:99',
        kind: 'foreignHost',
      })]: constant(1),
    },
    at: '2m',
    firing: [
      {
        alert: 'BellwetherAddressConflict',
        labels: { ...SERVICE, ip, reason: 'addressConflict', mac: '02:00:00:00:00:99' },
        message: `another host, with MAC 02:00:00:00:00:99, uses the address ${ip} of default/a`,
      },
    ],
  },
  {
    name: 'all speakers are deleted',
    changes: threads('1+0x5 stale'),
    at: '9m',
    firing: [
      {
        alert: 'BellwetherNoSpeaker',
        labels: {},
        message: 'no speaker works, or Prometheus reaches none: no address may be announced',
      },
    ],
  },
]
