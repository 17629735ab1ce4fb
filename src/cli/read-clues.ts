/** Reads the clues of a snapshot (report/snapshot/clues.ts), as far as the user may. */
import type { Service } from '../core/config/model.ts'
import type { Cluster } from '../ports/cluster.ts'
import {
  BGP_ADVERTISEMENTS,
  EVENTS,
  IP_ADDRESS_POOLS,
  L2_ADVERTISEMENTS,
  NETWORK_POLICIES,
  PODS,
} from '../ports/resources.ts'
import { formatSelector } from './preflight/checks/program.ts'
import { findSpeakerRefusal, parseNetworkPolicy } from '../report/snapshot/clues.ts'
import type { Clues, MisplacedObject } from '../report/snapshot/clues.ts'
import type { Snapshot } from '../report/snapshot/snapshot.ts'
import { listParsed, tryList } from './api-reads.ts'

type Lister = Pick<Cluster, 'list'>

/** Each one needs a request. */
const MAX_SERVICES_WITH_PODS = 20

/** `services`: those that the report is about. */
export async function readClues(
  cluster: Lister,
  snapshot: Snapshot,
  services: readonly Service[],
): Promise<Clues> {
  const [misplaced, speakerRefusal, policies] = await Promise.all([
    readMisplaced(cluster, snapshot),
    readSpeakerRefusal(cluster, snapshot),
    readPolicies(
      cluster,
      services.filter(({ type }) => type === 'LoadBalancer'),
    ),
  ])
  return { misplaced, speakerRefusal, ...policies }
}

async function readMisplaced(cluster: Lister, snapshot: Snapshot): Promise<MisplacedObject[]> {
  const lists = [IP_ADDRESS_POOLS, L2_ADVERTISEMENTS, BGP_ADVERTISEMENTS].map(async (resource) => {
    const { value = [] } = await tryList(cluster, resource)
    return value.map(({ metadata: { namespace = '', name }, status }) => ({
      object: { kind: resource.kind, namespace, name },
      hasStatus: Object.keys(status ?? {}).length > 0,
    }))
  })
  const all = (await Promise.all(lists)).flat()
  // The controller of another installation writes the status of its pools.
  const served = all.flatMap(({ object, hasStatus }) => (hasStatus ? object.namespace : []))
  const namespaces = new Set([snapshot.namespace, ...served])
  return all.flatMap(({ object }) => (namespaces.has(object.namespace) ? [] : object))
}

async function readSpeakerRefusal(cluster: Lister, { namespace, nodes, speakers }: Snapshot) {
  if (nodes.every(({ name }) => speakers.has(name))) return undefined
  const fieldSelector = 'involvedObject.kind=DaemonSet'
  const { value = [] } = await tryList(cluster, EVENTS, { namespace, fieldSelector })
  return findSpeakerRefusal(value)
}

async function readPolicies(cluster: Lister, services: readonly Service[]): Promise<Clues> {
  const [namespace, ...others] = new Set(services.map((it) => it.namespace))
  if (namespace === undefined) return {}
  const scope = others.length === 0 ? { namespace } : {}
  const networkPolicies = await listParsed(cluster, NETWORK_POLICIES, parseNetworkPolicy, scope)
  const limited = new Set(networkPolicies.value?.map((it) => it.namespace))
  const lists = services
    .filter((it) => limited.has(it.namespace) && Object.keys(it.selector).length > 0)
    .slice(0, MAX_SERVICES_WITH_PODS)
    .map(async ({ key, namespace, selector }) => {
      const labelSelector = formatSelector({ selector })
      const { value } = await tryList(cluster, PODS, { namespace, labelSelector })
      // Policies do not apply to pods on the network of their node.
      const pods = value?.filter(
        ({ spec }) => !(spec as { hostNetwork?: boolean } | undefined)?.hostNetwork,
      )
      return pods ? [[key, pods.map(({ metadata }) => metadata.labels ?? {})] as const] : []
    })
  return { networkPolicies, podLabels: new Map((await Promise.all(lists)).flat()) }
}
