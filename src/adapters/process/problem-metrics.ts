/** The metric of the Services with a problem. Both programs export it, each problem only one of them. */
import type { ServiceProblem, ServiceProblemReason } from '../../core/reasons/service-problems.ts'
import type { MetricFamily } from './metric-family.ts'

/** A typo in a pool can concern thousands. */
export const MAX_PROBLEMS = 1000

/** They can last for months, and must not push an outage over the limit. */
const LASTING: readonly ServiceProblemReason[] = ['pending', 'noEndpoints', 'requestNotMet']

const isLasting = ({ reason }: ServiceProblem) => Number(LASTING.includes(reason))

export const SERVICE_PROBLEM_FAMILY: MetricFamily<{
  readonly serviceProblems: readonly ServiceProblem[]
}> = {
  name: 'bellwether_service_problem',
  type: 'gauge',
  labels: ['service', 'reason', 'ip', 'pool', 'member'],
  help: `1 for each address that a Service lacks, or that clients do not reach; at most ${MAX_PROBLEMS} series from one program`,
  read: ({ serviceProblems }) =>
    serviceProblems
      .toSorted((a, b) => isLasting(a) - isLasting(b))
      .slice(0, MAX_PROBLEMS)
      .map(({ service, reason, ip = '', pool = '', member = '' }) => [
        { service, reason, ip, pool, member },
        1,
      ]),
}
