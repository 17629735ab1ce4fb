/**
 * Reconciler with its writers, without leader election; and one in memory that can be killed and restarted.
 */
import { speakerState } from '../../src/adapters/kubernetes/configuration-state.ts'
import { COMBINES_POOLS_LABEL } from '../../src/core/config/crd/configuration-state.ts'
import type { UsedAddress } from '../../src/core/config/crd/configuration-state.ts'
import { ALLOCATED_FROM_POOL, PREVIOUS_ADDRESSES } from '../../src/core/config/annotations.ts'
import { Reconciler } from '../../src/controller/services/reconciler.ts'
import { withRemedy } from '../../src/core/reasons/warning-remedies.ts'
import type { ObjectMeta, KubeObject } from '../../src/ports/cluster.ts'
import {
  CONFIGURATION_STATES,
  IP_ADDRESS_POOLS,
  NAMESPACES,
  SERVICES,
} from '../../src/ports/resources.ts'
import { clockUntil } from '../../src/adapters/process/clock.ts'
import type { KubeEvent } from '../../src/core/reasons/event-remedies.ts'
import type { ClusterDeps } from '../../src/ports/cluster-deps.ts'
import { MemoryLog } from './memory-log.ts'
import { FakeClock, flushPromises } from './clock.ts'
import { FakeCluster } from './cluster.ts'

const NAMESPACE = 'metallb-system'

/** `recordEvent` gets the name of the object. */
export function startReconciler(
  { clock, ...others }: Omit<ClusterDeps, 'signal'>,
  recordEvent: (name: string, event: KubeEvent) => void,
  loadBalancerClass?: string,
) {
  const stop = new AbortController()
  const { signal } = stop
  const deps = { ...others, signal, clock: clockUntil(signal, clock) }
  const reconciler = new Reconciler(
    deps,
    { namespace: NAMESPACE, loadBalancerClass },
    { recordEvent: (object, _resource, event) => recordEvent(object.metadata.name, event) },
  )
  return {
    /** Starts no more writes; resolves when none is in progress. */
    async stop() {
      stop.abort()
      await reconciler.idle()
    },
  }
}

export class FakeController {
  readonly cluster = new FakeCluster()
  readonly clock = new FakeClock()
  readonly log = new MemoryLog()
  /** Recorded events in order: `s IPAllocated Assigned IP …`. */
  readonly events: string[] = []
  /** By name of the object: its last Warning, with the remedy. */
  readonly warnings = new Map<string, string>()
  loadBalancerClass: string | undefined
  #running: ReturnType<typeof startReconciler> | undefined

  start(): void {
    const recordEvent = (name: string, event: KubeEvent) => {
      this.events.push(`${name} ${event.reason} ${event.message}`)
      if (event.type === 'Warning') this.warnings.set(name, withRemedy(event, name))
    }
    this.#running = startReconciler(this, recordEvent, this.loadBalancerClass)
  }

  /** Drops all pending writes. */
  kill(): void {
    void this.#running?.stop()
    this.#running = undefined
  }

  /** Resolves when no request is sent any more, also after the retries. */
  async waitUntilIdle(): Promise<void> {
    for (let count = -1, rounds = 0; count !== this.cluster.calls.length; rounds++) {
      if (rounds > 20)
        throw new Error(`requests do not end: ${this.cluster.calls.slice(-3).join()}`)
      count = this.cluster.calls.length
      await flushPromises()
      await this.clock.advance(12_000)
    }
  }

  async pool(
    name: string,
    spec: object,
    annotations: ObjectMeta['annotations'] = {},
  ): Promise<void> {
    const metadata = { namespace: NAMESPACE, name, annotations }
    const existing = await this.poolObject(name)
    const patch = {
      metadata: { annotations: replaceFields(existing?.metadata.annotations, annotations) },
      spec,
    }
    if (existing) await this.cluster.patch(IP_ADDRESS_POOLS, metadata, patch)
    else await this.cluster.create(IP_ADDRESS_POOLS, { metadata, spec })
  }

  async poolObject(name: string): Promise<KubeObject | undefined> {
    const list = await this.cluster.list(IP_ADDRESS_POOLS, {})
    return list.find(({ metadata }) => metadata.name === name)
  }

  async poolStatus(name: string): Promise<Record<string, unknown>> {
    return ((await this.poolObject(name))?.['status'] ?? {}) as Record<string, unknown>
  }

  async deletePool(name: string): Promise<void> {
    if (await this.poolObject(name))
      await this.cluster.delete(IP_ADDRESS_POOLS, { namespace: NAMESPACE, name })
  }

  /** Creates or replaces what the speaker of a node reports. */
  async speaker(node: string, isMetallb = false): Promise<void> {
    const { name, labels, fieldManager: applyAs } = speakerState(NAMESPACE, node, '')
    const changed = { ...labels, ...(isMetallb && { [COMBINES_POOLS_LABEL]: null }) }
    const ref = { namespace: NAMESPACE, name }
    const patch = { metadata: { labels: changed } }
    await this.cluster.patch(CONFIGURATION_STATES, ref, patch, { applyAs })
  }

  /** The speaker of w1 reports these addresses as used. */
  async reportUsed(usedAddresses: readonly UsedAddress[]): Promise<void> {
    await this.speaker('w1')
    const ref = { namespace: NAMESPACE, name: 'speaker-w1' }
    const options = { subresource: 'status' } as const
    await this.cluster.patch(CONFIGURATION_STATES, ref, { status: { usedAddresses } }, options)
  }

  async namespace(name: string, labels: ObjectMeta['labels'] = {}): Promise<void> {
    const existing = (await this.cluster.list(NAMESPACES, {})).find(
      (it) => it.metadata.name === name,
    )
    const patch = { metadata: { labels: replaceFields(existing?.metadata.labels, labels) } }
    if (existing) await this.cluster.patch(NAMESPACES, { name }, patch)
    else await this.cluster.create(NAMESPACES, { metadata: { name, labels } })
  }

  /** Creates the Service, or replaces spec, labels and annotations of the existing one. */
  async service(name: string, spec: object = {}, meta: Partial<ObjectMeta> = {}): Promise<void> {
    const ports = [{ port: 80 }]
    const clusterIPs = ['10.96.0.7']
    const fullSpec = { type: 'LoadBalancer', clusterIPs, ipFamilies: ['IPv4'], ports, ...spec }
    const metadata = { namespace: 'd', name, ...meta }
    const existing = await this.serviceObject(name)
    if (!existing) return void (await this.cluster.create(SERVICES, { metadata, spec: fullSpec }))
    const {
      [ALLOCATED_FROM_POOL]: _pool,
      [PREVIOUS_ADDRESSES]: _record,
      ...annotations
    } = existing.metadata.annotations ?? {}
    const patch = {
      metadata: {
        labels: replaceFields(existing.metadata.labels, meta.labels),
        annotations: replaceFields(annotations, meta.annotations),
      },
      spec: replaceFields(existing['spec'] as object, fullSpec),
    }
    await this.cluster.patch(SERVICES, metadata, patch)
  }

  async serviceObject(name: string): Promise<KubeObject | undefined> {
    const list = await this.cluster.list(SERVICES, {})
    return list.find(({ metadata }) => metadata.name === name)
  }

  async deleteService(name: string): Promise<void> {
    if (await this.serviceObject(name))
      await this.cluster.delete(SERVICES, { namespace: 'd', name })
  }

  /** Stored addresses by name of the Service. */
  async addresses(): Promise<Record<string, readonly string[]>> {
    const list = await this.cluster.list(SERVICES, {})
    const pairs = list.map((it) => [it.metadata.name, ingressOf(it)] as const)
    return Object.fromEntries(pairs.sort(([a], [b]) => (a < b ? -1 : 1)))
  }

  /** Number of status updates of Services. */
  get writes(): number {
    return this.cluster.calls.filter((call) => call.startsWith('updateStatus services')).length
  }
}

export function ingressOf(object: KubeObject): readonly string[] {
  const status = object['status'] as { loadBalancer?: { ingress?: { ip: string }[] } } | undefined
  return status?.loadBalancer?.ingress?.map(({ ip }) => ip) ?? []
}

/** Returns a merge patch that replaces all fields. */
function replaceFields(current: object = {}, next: object = {}): object {
  return { ...Object.fromEntries(Object.keys(current).map((key) => [key, null])), ...next }
}

/** Starts a controller with these pools, each with its spec and annotations. */
export async function startController(pools: Record<string, [object, Record<string, string>?]>) {
  const it = new FakeController()
  await it.namespace('d')
  for (const [name, [spec, annotations]] of Object.entries(pools))
    await it.pool(name, spec, annotations)
  it.start()
  await it.waitUntilIdle()
  return it
}
