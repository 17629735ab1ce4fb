/** Checks of objects outside Bellwether (snapshot/clues.ts). */
import { ADMITS_ALL, NODE_SOURCES } from '../../core/diagnosis/path-warnings.ts'
import { selectorMatches } from '../../core/config/label-selector.ts'
import type { Service } from '../../core/config/model.ts'
import { formatList } from '../../core/format-list.ts'
import { memoize } from '../../core/memoize.ts'
import { asRemark, error, ok, unknown, warning } from '../findings.ts'
import type { Finding, Findings } from '../findings.ts'
import type { MisplacedObject, NetworkPolicy } from '../snapshot/clues.ts'
import type { SnapshotIndex } from '../snapshot/snapshot-index.ts'
import type { Snapshot } from '../snapshot/snapshot.ts'
import { findSwitch } from '../snapshot/switch-progress.ts'

export const APPLY_CRDS =
  'apply the CustomResourceDefinitions of your release (crds/, or the manifest)'

/** Without its CRD, no object of a kind can be created. During a switch, the CRDs can be MetalLB's. */
export const checkMissingKinds = memoize((snapshot: Snapshot): Finding | undefined => {
  const { missingKinds = [] } = snapshot.clues ?? {}
  if (missingKinds.length === 0 || findSwitch(snapshot)) return undefined
  const fix = { object: 'CustomResourceDefinition', remedy: APPLY_CRDS } as const
  return error(`the cluster has no CRD for ${formatList(missingKinds)}`, fix)
})

/** The webhook denies such objects, but not before the controller is ready. */
export const checkMisplaced = (
  { clues, namespace: expected }: Snapshot,
  objects = clues?.misplaced ?? [],
): readonly Finding[] =>
  objects.map(({ kind, namespace, name }) =>
    warning(`${kind} ${name} has no effect in namespace ${namespace}`, {
      object: `${kind}/${namespace}/${name}`,
      remedy: `create ${kind} ${name} in namespace ${expected}, and delete it in ${namespace}`,
    }),
  )

const groupMisplaced = memoize((objects: readonly MisplacedObject[]) => {
  const { pools = [], advertisements = [] } = Object.groupBy(objects, ({ kind }) =>
    kind === 'IPAddressPool' ? 'pools' : 'advertisements',
  )
  return { pools, advertisements, poolsByName: Map.groupBy(pools, ({ name }) => name) }
})

/** Returns an error for each misplaced object of a kind that the Service lacks. `onlyProblems`: only the first counts. */
export function checkNamespaces(
  { snapshot, allocator, elections }: SnapshotIndex,
  service: Service,
  onlyProblems: boolean,
): Findings {
  const { clues, config, bgp } = snapshot
  if (!clues?.misplaced?.length) return undefined
  const { pools, poolsByName, advertisements } = groupMisplaced(clues.misplaced)
  const findMissing = () => {
    const lacksAdvertisement =
      elections.of(service)?.advertisements.length === 0 && bgp.advertisements.length === 0
    if (service.ingress.length > 0) return lacksAdvertisement ? advertisements : []
    if (config.pools.size === 0) return pools
    const parsed = allocator.parseRequest(service)
    const name = (parsed.ok && parsed.request.pool) || ''
    return config.pools.has(name) ? [] : (poolsByName.get(name) ?? [])
  }
  const missing = findMissing().slice(0, onlyProblems ? 1 : undefined)
  return checkMisplaced(snapshot, missing).map((it) => ({ ...it, status: 'error' }))
}

const byNamespace = memoize((policies: readonly NetworkPolicy[]) =>
  Map.groupBy(policies, ({ namespace }) => namespace),
)

const namesOf = memoize((policies: readonly NetworkPolicy[]): string =>
  formatList([...new Set(policies.map(({ name }) => name))]),
)

/** Names the NetworkPolicies that select the pods. Policies add up: one that admits the clients is enough. */
export function checkNetworkPolicies({ snapshot }: SnapshotIndex, service: Service): Findings {
  const { networkPolicies, podLabels } = snapshot.clues ?? {}
  const { key, namespace, selector, externalTrafficPolicy } = service
  if (!networkPolicies || Object.keys(selector).length === 0) return undefined
  if (networkPolicies.unavailable !== undefined) return unknown(networkPolicies.unavailable)
  const policies = byNamespace(networkPolicies.value).get(namespace)
  if (!policies) return undefined
  const pods = podLabels?.get(key)
  if (!pods) return unknown(`${namesOf(policies)} may select the pods, which could not be read`)
  const byPod = pods
    .map((labels) => policies.filter(({ podSelector }) => selectorMatches(podSelector, labels)))
    .filter(({ length }) => length > 0)
  if (byPod.length === 0) return undefined
  const sources =
    externalTrafficPolicy === 'Local'
      ? 'the addresses of the clients'
      : `${NODE_SOURCES}; ${ADMITS_ALL}`
  const closed = byPod.filter((its) => !its.some(({ admitsHosts }) => admitsHosts)).flat()
  if (!closed[0]) {
    const details = [`a rule for the target ports must admit ${sources}`]
    return ok(`the pods are selected by ${namesOf(byPod.flat())}`, details)
  }
  const { name } = closed[0]
  const finding = warning(
    `the pods are selected by ${namesOf(closed)}, and no rule admits clients outside the cluster`,
    {
      object: `NetworkPolicy/${namespace}/${name}`,
      remedy: `add an ingress rule for the target ports to NetworkPolicy ${namespace}/${name}: without "from", or with an ipBlock for ${sources}`,
    },
    ['not checked: whether the network plugin enforces it, or has its own policies'],
  )
  return asRemark(finding)
}
