/** Check of `doctor` for FRRConfigurations that nothing uses any more, but FRR does. */
import { MANAGED_BY, frrConfigurationName } from '../../core/frr-k8s/objects.ts'
import type { Snapshot } from '../snapshot/snapshot.ts'
import type { DoctorCheck } from './environment-checks.ts'
import type { ClusterEnvironment, FrrConfigurationObject } from './environment.ts'
import { isMetallbImage } from './other-load-balancers.ts'

const NAME = 'FRRConfigurations'
const CRD = 'frrconfigurations.frrk8s.metallb.io'

/** Returns nothing without a problem. */
export function checkFrrConfigurations(
  { crds, frrConfigurations }: ClusterEnvironment,
  { pods, flags }: Pick<Snapshot, 'pods' | 'flags'>,
): DoctorCheck[] {
  if (frrConfigurations.unavailable !== undefined) {
    const isInstalled = crds.value?.some(({ name }) => name === CRD)
    return isInstalled
      ? [{ name: NAME, status: 'unknown', text: frrConfigurations.unavailable }]
      : []
  }
  // During a migration, those of MetalLB's speakers are in use.
  const names = new Set(
    pods
      .filter(({ component, images }) => component === 'speaker' && !images.some(isMetallbImage))
      .map(({ node }) => frrConfigurationName(node)),
  )
  const ofSpeakers = frrConfigurations.value.filter(({ name }) => names.has(name))
  const inUse = new Set(
    ofSpeakers.filter((it) => flags.usesFrrK8s && isOurs(it)).map(({ name }) => name),
  )
  // A speaker that uses frr-k8s adopts the object with its next write.
  const former = ofSpeakers.filter((it) =>
    flags.usesFrrK8s ? inUse.has(it.name) && !isOurs(it) : true,
  )
  if (former.length === 0) return []
  const byNamespace = [...Map.groupBy(former, ({ namespace }) => namespace)]
  return [
    {
      name: NAME,
      status: 'warning',
      text: `FRR still announces what a former speaker configured, and its sessions prevent those of Bellwether: ${former.map(({ name }) => name).join(', ')}`,
      remedy: byNamespace
        .map(([namespace, its]) =>
          ['kubectl', '-n', namespace, 'delete frrconfiguration', ...its.map((it) => it.name)].join(
            ' ',
          ),
        )
        .join('; '),
    },
  ]
}

const isOurs = ({ labels }: FrrConfigurationObject): boolean =>
  Object.entries(MANAGED_BY).every(([key, value]) => labels[key] === value)
