/** The problems of a Service that the controller knows: addresses that it lacks. */
import { formatIp } from '../net/ip.ts'
import type { ServiceProblem } from '../reasons/service-problems.ts'
import type { ConvergeResult } from './decision/converge.ts'

/** `lastPool`: that of the last address that the LoadBalancer has had since its creation. */
export function findAddressProblems(
  service: string,
  { ips, pool, displacedFrom, events }: ConvergeResult,
  lastPool: string | undefined,
): ServiceProblem[] {
  const lost = displacedFrom.map(formatIp)
  if (ips.length === 0) {
    if (lost.length === 0 && lastPool === undefined) return [{ service, reason: 'pending' }]
    const problem = { service, reason: 'addressLost', pool: lastPool } as const
    return lost.length > 0 ? lost.map((ip) => ({ ...problem, ip })) : [problem]
  }
  if (lost.length > 0) return lost.map((ip) => ({ service, reason: 'displaced', ip }))
  const hasFailed = events.some(
    ({ reason }) => reason === 'AllocationFailed' || reason === 'LoadBalancerFailed',
  )
  return hasFailed ? [{ service, reason: 'requestNotMet', pool }] : []
}
