/**
 * Records events on advertisements and BGP objects: the problems of the object, fields and annotations without effect, and
 * prefixes with unused addresses. Those on pools: pools/active-pools.ts.
 */
import { InformerGroup } from '../adapters/kubernetes/informer-group.ts'
import { findLoopWarnings } from '../core/admission/advertisement-warnings.ts'
import { findWarnings } from '../core/admission/admit.ts'
import { formatProblem } from '../core/config/config-problem.ts'
import { parseConfig } from '../core/config/parse/config.ts'
import type { EventReason } from '../core/reasons/event-remedies.ts'
import type { ClusterDeps } from '../ports/cluster-deps.ts'
import type { Resource, Store } from '../ports/cluster.ts'
import {
  BFD_PROFILES,
  BGP_ADVERTISEMENTS,
  BGP_PEERS,
  COMMUNITIES,
  IP_ADDRESS_POOLS,
  L2_ADVERTISEMENTS,
  NODES,
} from '../ports/resources.ts'
import type { RecordEvent } from './events.ts'

export function recordConfigEvents(
  deps: Pick<ClusterDeps, 'cluster' | 'signal'>,
  namespace: string,
  recordEvent: RecordEvent,
): void {
  /** Messages of the last call, by reason and uid of the object. */
  let recorded: ReadonlyMap<string, string> = new Map()
  const informers = new InformerGroup(deps, () => recordChanges())
  const watch = (resource: Resource) => informers.watchSpecs(resource, { namespace })
  // Heartbeats change only the status of nodes.
  const nodes = informers.watchSpecs(NODES, {})
  const [peers, advertisements, profiles, communities, pools, l2Advertisements] = [
    watch(BGP_PEERS),
    watch(BGP_ADVERTISEMENTS),
    watch(BFD_PROFILES),
    watch(COMMUNITIES),
    watch(IP_ADDRESS_POOLS),
    watch(L2_ADVERTISEMENTS),
  ]
  const list = ({ objects }: Pick<Store, 'objects'>) => [...objects.values()]

  function recordChanges(): void {
    const parsed = parseConfig({
      pools: list(pools),
      l2Advertisements: list(l2Advertisements),
      bgpPeers: list(peers),
      bgpAdvertisements: list(advertisements),
      bfdProfiles: list(profiles),
      communities: list(communities),
      nodes: list(nodes).map(({ metadata }) => metadata.labels ?? {}),
    })
    const problems = parsed.ok ? [] : parsed.problems
    const current = new Map<string, string>()
    const validPools = [...(parsed.ok ? parsed.config : parsed.usable).pools.values()]
    for (const { resource, objects } of [peers, advertisements, profiles, l2Advertisements]) {
      for (const object of objects.values()) {
        const name = `${resource.kind}/${object.metadata.name}`
        const record = (reason: EventReason, texts: readonly string[]) => {
          const key = `${reason} ${object.metadata.uid ?? ''}`
          const message = texts.join('; ')
          if (message === '') return
          current.set(key, message)
          if (recorded.get(key) === message) return
          recordEvent(object, resource, { type: 'Warning', reason, message })
        }
        const own = problems.filter((problem) => problem.object === name)
        record(
          'ConfigurationError',
          own.map((problem) => formatProblem(problem, name)),
        )
        record('FieldIgnored', findWarnings(resource.kind, object))
        if (resource === BGP_ADVERTISEMENTS) {
          record('RoutingLoop', findLoopWarnings(object, validPools))
        }
      }
    }
    recorded = current
  }
}
