/** Judges alerts and reports by what the clients have seen. Imports no limit from the product. */
import { reportDashboard } from '../../../../src/report/dashboard/dashboard-report.ts'
import { SnapshotIndex } from '../../../../src/report/snapshot/snapshot-index.ts'
import type { Snapshot } from '../../../../src/report/snapshot/snapshot.ts'
import { reportStatus } from '../../../../src/report/status.ts'
import { SCRAPE_MS } from './promtool.ts'
import type { Labels } from './promtool.ts'
import type { Moment } from './recorder.ts'

/** A change comes up to one scrape before the moment that shows it. */
const PAGE_WITHIN_MS = 180_000 - SCRAPE_MS
const END_WITHIN_MS = 60_000 - SCRAPE_MS

const isOurPage = ({ alertname = '', severity }: Labels): boolean =>
  severity === 'critical' && alertname.startsWith('Bellwether')

/** `critical BellwetherServicesNotAnnounced red/web 10.0.0.1 noInterface main`. */
export const describeAlert = (alert: Labels): string =>
  ['severity', 'alertname', 'service', 'ip', 'reason', 'pool', 'node']
    .flatMap((it) => alert[it] ?? [])
    .join(' ')

const hasSpeaker = ({ scrape }: Moment): boolean =>
  scrape
    .entries()
    .some(([it, value]) => /^metallb_k8s_client_config_loaded.*speaker/.test(it) && value === '1')

/** Returns each violation once. */
export function judge(moments: readonly Moment[]): string[] {
  // Routes that only a held edit of a BGPPeer keeps end with the next restart of the router.
  const isHeld = moments.some(({ snapshot }) =>
    JSON.stringify(snapshot?.configurationStates ?? []).includes('an edit waits'),
  )
  const found = moments.flatMap((now, i) => {
    const past = moments.slice(0, i + 1)
    const violations = [...findSilentOutages(now, past), ...findFalsePages(now, past, isHeld)]
    if (now.snapshot) violations.push(...findDisagreements(now, now.snapshot))
    return violations.map((text) => ({ text, at: now.at }))
  })
  return [...Map.groupBy(found, ({ text }) => text)].map(
    ([text, [first]]) => `${Math.round((first?.at ?? 0) / 1000)} s: ${text}`,
  )
}

const since = (past: readonly Moment[], ms: number): Moment[] => past.slice(-1 - ms / SCRAPE_MS)

/** Without `uid`, also a deleted Service of that name counts: one that is created again may page, but need not. */
const hasAnswered = (past: readonly Moment[], key: string, uid?: string): boolean =>
  past
    .flatMap(({ services }) => services.get(key) ?? [])
    .some((it) => it.answering.length > 0 && it.uid === (uid ?? it.uid))

const pagedBefore = (past: readonly Moment[]): boolean =>
  since(past, PAGE_WITHIN_MS).some(({ alerts }) => alerts.some(isOurPage))

function* findSilentOutages(now: Moment, past: readonly Moment[]) {
  const pages = now.alerts.filter(isOurPage)
  if (pages.some(({ alertname }) => alertname === 'BellwetherNoSpeaker')) return
  // When all speakers start again, so does the wait for their pages (rare-cases.md).
  if (new Set(since(past, PAGE_WITHIN_MS).map(hasSpeaker)).size > 1 && pagedBefore(past)) return
  for (const [key, service] of now.services) {
    // If no pool lists its class any more, it is left to its own controller.
    if (service.hasClass) continue
    const isDown = since(past, PAGE_WITHIN_MS).every(({ services }) => {
      const then = services.get(key)
      return then?.hasPods && then.answering.length === 0
    })
    const isNamed = pages.some(
      (it) => it['service'] === key && key.startsWith(`${it['namespace']}/`),
    )
    if (isDown && hasAnswered(past, key, service.uid) && !isNamed) yield `no page for ${key}`
  }
}

function* findFalsePages(now: Moment, past: readonly Moment[], isHeld: boolean) {
  for (const page of now.alerts.filter(isOurPage)) {
    if (isHeld && page['reason'] === 'noBgpRoute') continue
    const { service: key, ip = '', pool, node } = page
    // A speaker has announced such an address, and needs 35 s to be sure that the other host has left.
    const isConflict = page['reason'] === 'addressConflict'
    const recent = since(past, END_WITHIN_MS + (isConflict ? SCRAPE_MS : 0))
    const isRight = (moment: Moment) => {
      if (key === undefined) return !hasSpeaker(moment)
      const then = moment.services.get(key)
      return then?.hasPods && !then.answering.includes(ip) && (isConflict || hasAnswered(past, key))
    }
    if (!recent.some(isRight)) yield `needless page: ${describeAlert(page)}`
    if (key !== undefined && !pool && !node) yield `names no cause: ${describeAlert(page)}`
  }
}

/** With these reasons, an address has no node. */
const isUnannounced = ({ reason = '' }: Labels) =>
  ![
    'addressConflict',
    'notForwarded',
    'onlyBgp',
    'portRefused',
    'displaced',
    'addressLost',
  ].includes(reason)

function* findDisagreements(now: Moment, snapshot: Snapshot) {
  // The alert about the programs stands for all Services.
  if (!hasSpeaker(now)) return
  const status = reportStatus(snapshot)
  const dashboard = reportDashboard(new SnapshotIndex(snapshot), new Map(), (all) => all)
  const alerts = now.alerts.filter((it) => it['service'] !== undefined)
  const namesOf = (all: readonly Labels[]) => new Set(all.map((it) => it['service'] ?? ''))

  // `status` also warns of risks, such as a wrong annotation. They need no alert.
  // If speakers disagree or a kube-proxy hangs, clients still get an answer, and the alert names the node instead.
  const namesNode = now.alerts.some(({ alertname = '' }) => /Partition|KubeProxy/.test(alertname))
  const isAlerting = ({ severity, reason }: (typeof status.problems)[number]) =>
    severity === 'error'
      ? !(namesNode && reason.startsWith('gossip:'))
      : reason.startsWith('displaced:')
  const inStatus = new Set(status.problems.flatMap(({ services }) => services))
  const required = new Set(status.problems.filter(isAlerting).flatMap(({ services }) => services))
  const withoutNode = status.addresses.filter(({ node, bgpNodes }) => !node && !bgpNodes)
  const shown = inStatus.union(new Set(withoutNode.flatMap(({ services }) => services)))
  for (const key of required.difference(namesOf(alerts))) {
    const { reason } = status.problems.find(({ services }) => services.includes(key)) ?? {}
    yield `${key} has no alert, but status says: ${reason}`
  }
  for (const it of alerts.filter(({ service = '' }) => !shown.has(service)))
    yield `status shows nothing of ${describeAlert(it)}`
  for (const { service = '' } of alerts.filter(isOurPage))
    if (!inStatus.has(service)) yield `status has no problem for ${service}, which pages`

  const marked = new Set(dashboard.services.flatMap(({ key, severity }) => (severity ? key : [])))
  yield* compare('Services in status, and in the dashboard', inStatus, marked)
  yield* compare('Services in alerts, and in Grafana', namesOf(alerts), namesOf(now.panel.rows))
  if (now.panel.count !== namesOf(alerts).size) yield `the panel Problems is ${now.panel.count}`

  const silent = new Set(withoutNode.map(({ ip }) => ip))
  const rows = Map.groupBy(
    dashboard.services.flatMap((row) => row.addresses.map((ip) => ({ ip, ...row }))),
    ({ ip }) => ip,
  )
  const inRows = rows.keys().filter((ip) => rows.get(ip)?.every((it) => !it.owner && !it.bgp))
  yield* compare(
    'addresses without a node in status, and in the dashboard',
    silent,
    new Set(inRows),
  )
  const isNamed = (ip: string, key: string) =>
    alerts.some((it) => it['service'] === key && it['ip'] === ip && isUnannounced(it))
  const inAlerts = status.addresses.filter(({ ip, services }) =>
    services.every((key) => isNamed(ip, key)),
  )
  // An address for which two hosts answer need not have a node.
  const conflicts = now.alerts.filter(
    ({ alertname, reason }) =>
      reason === 'addressConflict' || alertname === 'BellwetherDuplicateAnnouncement',
  )
  const yielded = silent.intersection(new Set(conflicts.map(({ ip = '' }) => ip)))
  const alerted = new Set(inAlerts.map(({ ip }) => ip)).union(yielded)
  yield* compare('addresses without a node in status, and in alerts', silent, alerted)
}

function* compare(what: string, a: ReadonlySet<string>, b: ReadonlySet<string>) {
  const only = (one: typeof a, other: typeof a) => [...one.difference(other)].join() || 'none'
  if (a.symmetricDifference(b).size > 0) yield `${what} differ: ${only(a, b)}; ${only(b, a)}`
}
