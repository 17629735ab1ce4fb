/** Result of `explain --connect`: the checks of the objects, the steps of the packets, and one fix. */
import { toResults } from '../../../report/explain/check-result.ts'
import type { CheckResult } from '../../../report/explain/check-result.ts'
import { toExplanation } from '../../../report/explain/explain.ts'
import type { Explanation } from '../../../report/explain/explain.ts'
import { sortByStatus } from '../../../report/findings.ts'
import { checkList, heading, paragraph } from '../../../report/text/text.ts'
import type { StyledText } from '../../../report/text/text.ts'
import { judgeTrace } from './judge.ts'
import type { ClientVerdict } from './judge.ts'
import type { Observations, TraceTarget } from './observations.ts'
import { PLACES, withPort } from './verdict.ts'

export interface TraceResult
  extends Omit<ClientVerdict, 'steps' | 'suspects'>, Pick<TraceTarget, 'ip' | 'port' | 'protocol'> {
  readonly checks: readonly CheckResult[]
}

export interface TracedExplanation extends Explanation {
  /** General advice for the place of the loss, if `advice` is about a likely cause in the objects. */
  readonly otherwise?: string
  /** One for each address and client. */
  readonly traces: readonly TraceResult[]
}

function toTraceResults(seen: Observations): (TraceResult & Pick<ClientVerdict, 'suspects'>)[] {
  const { service, ip, port, protocol } = seen.target
  return judgeTrace(seen).map(({ steps, node, ...verdict }) => {
    const isInNode = verdict.place === 'node' && node !== undefined
    const object = isInNode ? `Node/${node}` : `Service/${service}`
    const checks = steps.flatMap((step) =>
      toResults({ [step.name]: step }, object).map((it) => ({ ...it, text: step.text })),
    )
    return { ip, port, protocol, ...verdict, ...(isInNode && { node }), checks }
  })
}

const isProven = ({ checks }: TraceResult): boolean =>
  checks.at(-1)?.status === 'ok' && !checks.some((it) => it.name === 'NAT' && it.status !== 'ok')

/**
 * Removes the warning that no host asks for the addresses, if a client has reached one of each family. The objects
 * were read before the trace, whose client may have been the first to ask.
 */
function withoutDisproved(explanation: Explanation, traces: readonly TraceResult[]): Explanation {
  const { service, addresses, checks } = explanation
  const isReached = (address: string) =>
    traces.some((it) => isProven(it) && it.ip.includes(':') === address.includes(':'))
  const others = checks.filter(({ name }) => name !== 'subnet')
  const isDisproved = others.length < checks.length && addresses.every(isReached)
  return isDisproved ? toExplanation(service, addresses, others) : explanation
}

/** `skipped`: the other addresses and ports of the Service. */
export function addTraces(
  before: Explanation,
  observations: readonly Observations[],
  skipped: readonly string[],
): TracedExplanation {
  const all = observations.flatMap(toTraceResults)
  const explanation = withoutDisproved(before, all)
  // Many clients have only one family: silence of the other one is no fault.
  const isUnused = ({ ip, place }: TraceResult) =>
    (place === 'client' || place === 'unknown') && !all.some((it) => it.ip === ip && it.client)
  const unused = all.every(isUnused) ? [] : all.filter(isUnused)
  const traces = all.filter((it) => !unused.includes(it))
  const steps = traces.flatMap(({ checks }) => checks)
  const fixesOf = (checks: readonly CheckResult[]) => checks.flatMap(({ fix }) => fix ?? [])
  const located = traces.filter(({ place }) => place !== 'unknown' && place !== 'announcement')
  const ofObjects =
    explanation.fix === undefined ? [] : [{ object: explanation.fix, remedy: explanation.advice }]
  const suspects = (located[0] ?? traces.find(({ place }) => place))?.suspects
  // A trace with suspects has only general advice. An error in the objects is certain, so it comes first.
  const [known] =
    explanation.status === 'error' && (suspects || located.length === 0)
      ? ofObjects
      : fixesOf(explanation.checks.filter(({ name }) => suspects?.includes(name)))
  const [general] = [
    ...fixesOf(located.flatMap(({ checks }) => checks)),
    ...(explanation.status === 'error' ? ofObjects : []),
    ...fixesOf(steps),
    ...ofObjects,
  ]
  const fix = known ?? general
  const notChecked = [
    'the application',
    'large packets (MTU)',
    ...unused.map(({ ip }) => `${ip} (no client reached it)`),
    ...skipped,
  ]
  const success = traces[0]?.protocol === 'TCP' ? 'the handshake works' : 'the Service answers'
  const result = traces.every(isProven) ? success : 'the lines with "?" leave the result open'
  const { service, addresses, checks } = explanation
  return {
    service,
    addresses,
    checks,
    status: sortByStatus([...checks, ...steps]).at(-1)?.status ?? 'ok',
    advice: fix?.remedy ?? `${result}; not checked: ${notChecked.join(', ')}`,
    ...(fix && { fix: fix.object }),
    remedies: [...new Set([...(fix ? [fix.remedy] : []), ...explanation.remedies])],
    ...(general && general.remedy !== fix?.remedy && { otherwise: general.remedy }),
    traces: traces.map(({ suspects: _, ...trace }) => trace),
  }
}

const toList = (checks: readonly CheckResult[]) => checks.length > 0 && checkList(checks)

/** Of the checks of the objects, it prints only those that have failed, or can explain a loss. */
export function formatTraced({
  service,
  addresses,
  checks,
  traces,
  advice,
  fix,
  otherwise,
}: TracedExplanation): StyledText {
  const isInNode = traces.some(({ place }) => place === 'node')
  return [
    heading(`Service ${service}: ${addresses.join(', ')}`),
    toList(checks.filter((it) => it.fix ?? (isInNode && it.name === 'network policies'))),
    ...traces.flatMap(({ ip, port, protocol, client, checks, place, node }) => [
      heading(`${protocol}${client ? ` from ${client}` : ''} to ${withPort(ip, port)}`),
      toList(checks),
      place !== undefined &&
        place !== 'unknown' &&
        paragraph(`It stops ${node ? `in node ${node}` : PLACES[place]}.`),
    ]),
    fix === undefined ? paragraph(advice) : paragraph({ style: 'error', text: 'Fix: ' }, advice),
    otherwise !== undefined && paragraph(`Otherwise: ${otherwise}`),
  ]
}
