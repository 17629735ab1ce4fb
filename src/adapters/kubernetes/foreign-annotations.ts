/**
 * Removes the annotations of other programs from watched objects: each can have 256 kB, and kubectl stores the whole
 * manifest in one. An update with such an object would delete them, so it carries a mark.
 */
import { isRelevantKey } from '../../core/config/annotation-problems.ts'
import { TALOS_LABELS } from '../../core/config/annotations.ts'
import type { KubeObject, RequestClient, Resource } from '../../ports/cluster.ts'
import {
  LEASES,
  SECRETS,
  SERVICES,
  VALIDATING_WEBHOOK_CONFIGURATIONS,
} from '../../ports/resources.ts'

/** Key of the mark in `metadata`. A copy by `...` keeps it, and JSON leaves it out. */
const INCOMPLETE = Symbol('lacks foreign annotations')
/** Single objects of the installation, which the controller writes back as it has watched them. */
const KEPT_WHOLE = [LEASES, SECRETS, VALIDATING_WEBHOOK_CONFIGURATIONS]
/** A LoadBalancer keeps annotations up to this length: otherwise most new addresses would need one more request. */
const MAX_KEPT_LENGTH = 4096

type Entry = readonly [key: string, value: string]

const isForeign = ([key]: Entry): boolean => !isRelevantKey(key) && key !== TALOS_LABELS
const entriesOf = ({ metadata }: KubeObject): Entry[] => Object.entries(metadata.annotations ?? {})

export const lacksAnnotations = ({ metadata }: KubeObject): boolean => INCOMPLETE in metadata

export function dropForeignAnnotations(resource: Resource, object: KubeObject): KubeObject {
  const entries = entriesOf(object)
  const length = entries
    .filter(isForeign)
    .reduce((sum, [key, value]) => sum + key.length + value.length, 0)
  const { type } = (object['spec'] ?? {}) as { readonly type?: unknown }
  const isLoadBalancer = resource === SERVICES && type === 'LoadBalancer'
  if (length <= (isLoadBalancer ? MAX_KEPT_LENGTH : 0) || KEPT_WHOLE.includes(resource))
    return object
  const annotations = Object.fromEntries(entries.filter((it) => !isForeign(it)))
  const metadata = { ...object.metadata, annotations, [INCOMPLETE]: true }
  return { ...object, metadata }
}

/**
 * Writes the status and the metadata of a watched Service, with the annotations that it lacks. If they have changed
 * meanwhile, so has its version, and the API server refuses the write.
 */
export async function updateService(
  cluster: RequestClient,
  service: KubeObject,
): Promise<KubeObject> {
  if (!lacksAnnotations(service)) return cluster.updateStatus(SERVICES, service)
  const foreign = entriesOf(await cluster.get(SERVICES, service.metadata)).filter(isForeign)
  const annotations = Object.fromEntries([...foreign, ...entriesOf(service)])
  const metadata = { ...service.metadata, annotations }
  Reflect.deleteProperty(metadata, INCOMPLETE)
  return cluster.updateStatus(SERVICES, { ...service, metadata })
}
