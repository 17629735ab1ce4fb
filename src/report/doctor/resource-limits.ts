/** Checks the limits of the running pods. They often come from values that suited MetalLB, or from a LimitRange. */
import type { ContainerLimits } from '../../core/cluster-objects/pods.ts'
import { warning } from '../findings.ts'
import type { Findings } from '../findings.ts'
import type { Snapshot } from '../snapshot/snapshot.ts'

/** What a speaker uses in a flood (docs/measurements.md). */
const MIN_MEMORY_MIB = 512
/** Sidecars of other programs have other needs. */
const CONTAINERS = ['controller', 'speaker', 'connection-filter']

export function checkResourceLimits({ pods, namespace }: Snapshot): Findings {
  const found = new Set(pods.flatMap(({ limits }) => limits.flatMap(describeLowLimits)))
  if (found.size === 0) return undefined
  return warning(
    `${[...found].sort().join('; ')}: under load, such limits can end a program, or delay a speaker until its addresses move`,
    `remove resources.limits from the Helm values, the manifest, or the LimitRange of namespace ${namespace}; if a policy requires them, set at least ${MIN_MEMORY_MIB}Mi of memory and no CPU limit`,
  )
}

/** A limit of 0 is none. */
export function describeLowLimits({
  container,
  cpu = '0',
  memory = '0',
}: ContainerLimits): string[] {
  if (!CONTAINERS.includes(container)) return []
  const mib = parseQuantity(memory) / 2 ** 20
  const low = [
    ...(parseQuantity(cpu) > 0 ? [`cpu ${cpu}`] : []),
    ...(mib > 0 && mib < MIN_MEMORY_MIB ? [`memory ${memory}`] : []),
  ]
  return low.length > 0 ? [`${container} has ${low.join(', ')}`] : []
}

/** Parses a quantity of Kubernetes: `100m`, `128Mi`, `1G`, `129e6`. NaN: invalid. */
export function parseQuantity(text: string): number {
  const [, number, prefix, binary] = /^([\d.]+)([mkKMGTPE])(i?)$/.exec(text) ?? []
  if (prefix === undefined) return Number(text)
  const power = prefix === 'm' ? -1 : 'KMGTPE'.indexOf(prefix.toUpperCase()) + 1
  return Number(number) * (binary ? 1024 : 1000) ** power
}
