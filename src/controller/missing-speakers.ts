/** Records `notAnnounced` on the Services while no speaker is ready. All other reasons are recorded by a speaker. */
import { InformerGroup } from '../adapters/kubernetes/informer-group.ts'
import type { PodObject } from '../core/cluster-objects/pods.ts'
import { parseService } from '../core/config/kubernetes-objects.ts'
import { describeNotAnnounced } from '../core/reasons/not-announced.ts'
import type { ClusterDeps } from '../ports/cluster-deps.ts'
import { BGP_ADVERTISEMENTS, L2_ADVERTISEMENTS, SERVICES } from '../ports/resources.ts'
import type { RecordEvent } from './events.ts'
import type { ControllerOptions } from './options.ts'

/** Longer than a restart of all speakers. */
export const NO_SPEAKER_MS = 30_000
/** Of one outage: it concerns all Services. */
const MAX_EVENTS = 100

type Deps = Pick<ClusterDeps, 'cluster' | 'clock' | 'signal'>
type Options = Pick<ControllerOptions, 'namespace' | 'loadBalancerClass'>

/** Returns the receiver of the pods. */
export function reportMissingSpeakers(deps: Deps, options: Options, record: RecordEvent) {
  /** Of the ready pods. */
  const components = new Map<string, string>()
  let outage: AbortController | undefined
  return (key: string, pod: Pick<PodObject, 'component' | 'ready'> | undefined): void => {
    if (pod?.ready) components.set(key, pod.component)
    else components.delete(key)
    const ready = new Set(components.values())
    // If the pod of this controller has unknown labels, so may those of the speakers.
    if (ready.has('speaker') || !ready.has('controller')) {
      outage?.abort()
      outage = undefined
    } else if (!outage) {
      outage = new AbortController()
      const signal = AbortSignal.any([deps.signal, outage.signal])
      deps.clock.after(NO_SPEAKER_MS, () => {
        if (!signal.aborted) warnServices({ ...deps, signal }, options, record)
      })
    }
  }
}

/** Warns each Service with an address once, until `signal` aborts. */
function warnServices(deps: Deps, options: Options, record: RecordEvent): void {
  const { namespace, loadBalancerClass } = options
  const message = `not announced (noSpeaker): ${describeNotAnnounced('noSpeaker')}`
  const changed = new Set<string>()
  const warned = new Set<string | undefined>()
  const informers = new InformerGroup(deps, () => {
    // Some clusters run only the controller, and let their network plugin announce the addresses.
    if (advertisements.every(({ objects }) => objects.size === 0)) return
    for (const key of changed) {
      const object = services.objects.get(key)
      if (!object || warned.has(object.metadata.uid) || warned.size >= MAX_EVENTS) continue
      const service = parseService(object)
      if (!service?.ips.length || service.loadBalancerClass !== loadBalancerClass) continue
      warned.add(object.metadata.uid)
      record(object, SERVICES, { type: 'Warning', reason: 'notAnnounced', message })
    }
    changed.clear()
  })
  const advertisements = [L2_ADVERTISEMENTS, BGP_ADVERTISEMENTS].map((resource) =>
    informers.watchSpecs(resource, { namespace }),
  )
  const services = informers.watch(SERVICES, {}, (change) => {
    if (change.kind === 'upsert') changed.add(change.key)
    else if (change.kind === 'delete') changed.delete(change.key)
  })
}
