/**
 * Alerts about what clients see. Only these are critical among ours: a fault of a node or a program pages through the Services that
 * it takes down, so one cause raises one kind of page. test/cluster/monitoring/clients/ judges them by the clients of the simulation.
 */
import type { Alert, RecordingRule } from './rule.ts'

const RAW = 'bellwether_service_problem'
const ANNOUNCED = 'metallb_speaker_announced'

/** A speaker that is cut off from the others does not know that they announce the address. */
const CONFIRMED = `${RAW} unless (${RAW}{reason=~"noCandidateAlive|noInterface|onlyBgp"} and on (service, ip) ${ANNOUNCED}{protocol="layer2"})`

/** The programs export neither `namespace` nor `node`: Prometheus would replace them with those of their pods. */
export const SERVICE_PROBLEMS = `max by (namespace, service, reason, ip, pool, node) (label_replace(label_replace(${CONFIRMED}, "namespace", "$1", "service", "(.*)/.*"), "node", "$1", "member", "(.*)"))`

const PROBLEM = 'bellwether:service_problem'
const UNUSED = 'bellwether:service_problem_since_creation'
const OUTAGE = 'bellwether:service_outage'

const WAS_ANNOUNCED = `max_over_time(${ANNOUNCED}[10m])`
/** Shorter, so that an address that has been announced since does not count. */
const WAS_UNUSED = `max_over_time(${UNUSED}[9m])`

/**
 * Addresses that have had a problem from their beginning, so that no client depends on them. Only Prometheus can know that after a
 * restart of the programs. The rule keeps its own result for as long as the problem lasts. If it has not seen the beginning, the
 * address pages.
 */
const UNUSED_ADDRESSES = [
  `max by (service, ip) ((${PROBLEM}{ip!=""} and on (service, ip) ${WAS_UNUSED}) or (`,
  // Its Service has had no clients so far, or Prometheus sees the problem begin.
  `${PROBLEM} and on (service) (${WAS_UNUSED} or (`,
  `${PROBLEM} unless on (service) max_over_time(${PROBLEM}[10m] offset 1m)`,
  'and on () bellwether_thread_responding offset 4m))',
  // A Service that has had to move to this address has clients.
  `unless on (service) (${WAS_ANNOUNCED} unless on (service) ${ANNOUNCED})))`,
  `unless on (service, ip) (${WAS_ANNOUNCED} or max_over_time(${OUTAGE}[9m]))`,
].join(' ')

/** In the order of their evaluation. */
export const RECORDING_RULES: readonly RecordingRule[] = [
  { record: PROBLEM, expr: SERVICE_PROBLEMS },
  { record: UNUSED, expr: UNUSED_ADDRESSES },
  {
    record: OUTAGE,
    expr: `${PROBLEM}{reason!~"pending|displaced|requestNotMet|onlyBgp|portRefused|noEndpoints"} unless on (service, ip) ${UNUSED} unless on (service) ${PROBLEM}{reason="noEndpoints", ip=""}`,
  },
]

const SUBJECT = '{{ $labels.service }}{{ with $labels.ip }} at {{ . }}{{ end }}'
const CAUSE =
  '{{ $labels.reason }}{{ with $labels.pool }}, pool {{ . }}{{ end }}{{ with $labels.node }}, node {{ . }}{{ end }}'

const WORKING_SPEAKERS =
  'min by (instance) (bellwether_thread_responding) == 1 and on (instance) metallb_k8s_client_config_loaded_bool == 1'

/** With a scrape every 30 s, each page begins within three minutes. */
export const PAGING: readonly Alert[] = [
  {
    alert: 'BellwetherServicesNotAnnounced',
    expr: `${OUTAGE}{reason!="addressConflict"}`,
    for: '1m',
    labels: { severity: 'critical' },
    message: `clients do not reach ${SUBJECT}: ${CAUSE}`,
  },
  {
    alert: 'BellwetherAddressConflict',
    expr: `${OUTAGE}{reason="addressConflict"} * on (ip) group_left (mac) topk by (ip) (1, bellwether_address_conflicts{kind="foreignHost"})`,
    for: '1m',
    labels: { severity: 'critical' },
    message:
      'another host, with MAC {{ $labels.mac }}, uses the address {{ $labels.ip }} of {{ $labels.service }}',
  },
  {
    alert: 'BellwetherNoSpeaker',
    expr: `absent(${WORKING_SPEAKERS})`,
    for: '2m',
    labels: { severity: 'critical' },
    message: 'no speaker works, or Prometheus reaches none: no address may be announced',
  },
  {
    alert: 'BellwetherServiceProblem',
    expr: `${PROBLEM}{reason!="noEndpoints"} unless ${OUTAGE}`,
    for: '2m',
    labels: { severity: 'warning' },
    message: `${SUBJECT}: ${CAUSE}`,
  },
  {
    alert: 'BellwetherServiceProblem',
    expr: `${PROBLEM}{reason="noEndpoints"}`,
    for: '2m',
    labels: { severity: 'info' },
    message: `${SUBJECT} has no ready pod`,
  },
]
