/** Compares what clients and routers see after a mistake with what they saw before it. The owner of an address may be another. */
import {
  ADDRESS_POOL,
  EIP_ADDRESS,
  EIP_NAME,
  LOAD_BALANCER_IPS,
} from '../../../../src/core/config/annotations.ts'
import { keyOf } from '../../../../src/ports/cluster.ts'
import type { KubeObject } from '../../../../src/ports/cluster.ts'
import { addressesOf } from '../invariants/observation.ts'
import { describeDifferences } from './behavior.ts'
import type { Behavior } from './behavior.ts'
import { EXAMPLES } from './examples.ts'
import type { Mistake } from './mistakes.ts'

const REQUESTS: readonly unknown[] = [
  ADDRESS_POOL,
  LOAD_BALANCER_IPS,
  'loadBalancerIP',
  EIP_NAME,
  EIP_ADDRESS,
]

const VISIBLE = /^\w+ (route|session|peer|forwarding|buckets|searches|problem|not ready)\b/

export function findLeftovers(mistake: Mistake, before: Behavior, after: Behavior): string[] {
  const [had, has] = [readAddresses(before), readAddresses(after)]
  const excused = [...had].flatMap(([service, ips]) => {
    const now = has.get(service) ?? []
    if (ips.join() === now.join()) return []
    const isRequested = (ip: string) => [...has].some((it) => hasRequested(it, ip, service))
    const isExcused = ips.length === 0 || hasAsked(mistake, service) || ips.some(isRequested)
    return isExcused ? [service, ...ips, ...now] : []
  })
  const select = (behavior: Behavior): Behavior =>
    new Map(
      listVisible(behavior).filter(
        ([subject]) => !subject.split(/ |\/\d+ /).some((word) => excused.includes(word)),
      ),
    )
  return describeDifferences(select(after), select(before), 'before')
}

/** Returns the addresses for which a node answers although no ServiceL2Status says so. */
export function findStrayAnswers(behavior: Behavior): string[] {
  const statuses = [...behavior].filter(([subject]) => subject.startsWith('ServiceL2Status '))
  return [...behavior.keys()]
    .flatMap((subject) => /^answers for (.*)/.exec(subject)?.[1] ?? [])
    .filter((ip) => !statuses.some(([, status]) => status.includes(`"${ip}"`)))
    .map((ip) => `a node answers for ${ip} without a ServiceL2Status`)
}

const hasAsked = ({ edits }: Mistake, service: string): boolean =>
  edits.some(
    ({ example, path }) =>
      keyOfExample(example.object) === service && REQUESTS.includes(path.at(-1)),
  )

/** Returns whether a Service other than `former` has this address on request. */
const hasRequested = ([service, ips]: readonly [string, string[]], ip: string, former: string) =>
  service !== former &&
  ips.includes(ip) &&
  EXAMPLES.some(
    ({ object }) =>
      keyOfExample(object) === service &&
      (object['spec'] as { readonly loadBalancerIP?: string }).loadBalancerIP === ip,
  )

const keyOfExample = (object: object): string => keyOf(object as KubeObject)

function readAddresses(behavior: Behavior): ReadonlyMap<string, string[]> {
  const entries = [...behavior].flatMap(([subject, value]) => {
    const service = /^Service (\S+) status$/.exec(subject)?.[1]
    const object = { metadata: { name: '' }, status: JSON.parse(value) as unknown }
    return service ? [[service, addressesOf(object).toSorted()] as const] : []
  })
  return new Map(entries)
}

const listVisible = (behavior: Behavior): (readonly [string, string])[] => [
  ...[...readAddresses(behavior)].map(([key, ips]) => [`addresses of ${key}`, ips.join()] as const),
  ...[...behavior].flatMap(([subject, value]) => {
    if (!subject.startsWith('answers for '))
      return VISIBLE.test(subject) ? [[subject, value] as const] : []
    return [[subject, `${(JSON.parse(value) as string[]).length} node`] as const]
  }),
]
