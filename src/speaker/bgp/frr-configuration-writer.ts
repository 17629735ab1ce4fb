/**
 * Writes the FRRConfiguration of this node. It has the name that MetalLB uses, so that sessions survive a migration in
 * both directions.
 */
import { isDeepStrictEqual } from 'node:util'
import { hasMetadata, referenceTo } from '../../adapters/kubernetes/owned-metadata.ts'
import type { OwnerReference } from '../../adapters/kubernetes/owned-metadata.ts'
import { RestoreBackoff } from '../../adapters/kubernetes/restore-backoff.ts'
import { FailureLog } from '../../adapters/process/failure-log.ts'
import { WorkQueue } from '../../adapters/process/work-queue.ts'
import {
  hasAsPathPrepend,
  isAboutAsPathPrepend,
  withoutAsPathPrepend,
} from '../../core/frr-k8s/as-path-prepend.ts'
import {
  frrConfigurationSpec,
  frrConfigurationName,
  MANAGED_BY,
} from '../../core/frr-k8s/objects.ts'
import type { FrrConfigurationSpec } from '../../core/frr-k8s/objects.ts'
import type { ClusterDeps } from '../../ports/cluster-deps.ts'
import { ifFound } from '../../ports/cluster.ts'
import type { Store } from '../../ports/cluster.ts'
import { FRR_CONFIGURATIONS, NODES } from '../../ports/resources.ts'

/** frr-k8s collects changes for 3 s. */
const MIN_INTERVAL_MS = 1000
/** Speakers may not watch CRDs, so only a write shows that frr-k8s has been upgraded. */
const PREPEND_RETRY_MS = 60_000
const FIELD_MANAGER = 'bgp'

export interface FrrConfigurationOptions {
  readonly node: string
  /** Namespace of frr-k8s. */
  readonly namespace: string
}

export class FrrConfigurationWriter {
  readonly #deps: ClusterDeps
  readonly #options: FrrConfigurationOptions
  readonly #name: string
  readonly #queue: WorkQueue
  readonly #restores: RestoreBackoff
  readonly #store: Store
  readonly #onChange: () => void
  /** Undefined before the first `set`: the object of the previous speaker stays in use. */
  #wanted: { readonly spec: FrrConfigurationSpec | undefined } | undefined
  /** Without its node, the object is deleted. */
  readonly #owner: () => Promise<OwnerReference>
  #writtenAt = -Infinity
  #isCurrent = false
  #error: string | undefined
  /** When the API server last refused asPathPrepend; undefined if the object lacks nothing. */
  #prependRefusedAt: number | undefined

  /** `onChange`: called when `isCurrent` or `error` may have changed. */
  constructor(deps: ClusterDeps, options: FrrConfigurationOptions, onChange: () => void) {
    const { cluster, clock, log, signal } = deps
    this.#deps = deps
    this.#options = options
    this.#onChange = onChange
    this.#owner = referenceTo(cluster, NODES, { name: options.node })
    this.#name = frrConfigurationName(options.node)
    this.#restores = new RestoreBackoff(clock, (configuration) => {
      log.warn('frr-configuration-overwritten', { configuration })
    })
    const failureLog = new FailureLog(clock, log, 'frr-configuration-write-failed')
    this.#queue = new WorkQueue({ clock, failureLog, signal }, () => this.#sync())
    this.#store = cluster.watch(
      FRR_CONFIGURATIONS,
      { namespace: options.namespace, fieldSelector: `metadata.name=${this.#name}` },
      () => this.#enqueue(),
      signal,
    )
  }

  /** True if the API server has the last configuration. */
  get isCurrent(): boolean {
    return this.#isCurrent
  }

  /** Why the last write failed. */
  get error(): string | undefined {
    return this.#store.missing
      ? 'the API server has no FRRConfigurations: install frr-k8s'
      : this.#error
  }

  /** True if the CRD of frr-k8s has no field for it, so that the object is written without. */
  get lacksAsPathPrepend(): boolean {
    return this.#prependRefusedAt !== undefined
  }

  /** Undefined: the node needs no object. */
  set(spec: FrrConfigurationSpec | undefined): void {
    this.#wanted = { spec }
    this.#isCurrent = false
    this.#enqueue()
  }

  #enqueue(): void {
    if (this.#wanted && this.#store.synced) this.#queue.add(this.#name)
  }

  async #sync(): Promise<void> {
    const wanted = this.#wanted
    try {
      const isWritten = wanted === undefined || (await this.#writeSupported(wanted.spec))
      this.#isCurrent = isWritten && wanted === this.#wanted
      this.#error = undefined
    } catch (error) {
      this.#error = `FRRConfiguration not written: ${String(error)}`
      throw error
    } finally {
      this.#onChange()
    }
  }

  /** Leaves out asPathPrepend if the API server refuses it: otherwise no route of this node could change any more. */
  async #writeSupported(spec: FrrConfigurationSpec | undefined): Promise<boolean> {
    const { clock } = this.#deps
    if (!spec || !hasAsPathPrepend(spec)) {
      this.#prependRefusedAt = undefined
      return this.#write(spec)
    }
    const retryInMs = () => (this.#prependRefusedAt ?? -Infinity) + PREPEND_RETRY_MS - clock.now()
    if (retryInMs() <= 0) {
      try {
        const isWritten = await this.#write(spec)
        if (isWritten) this.#prependRefusedAt = undefined
        return isWritten
      } catch (error) {
        if (!isAboutAsPathPrepend(String(error))) throw error
        this.#prependRefusedAt = clock.now()
      }
    }
    const isWritten = await this.#write(withoutAsPathPrepend(spec))
    if (isWritten) this.#queue.addAfter(this.#name, retryInMs())
    return isWritten
  }

  /** Returns false if it must wait. */
  async #write(spec: FrrConfigurationSpec | undefined): Promise<boolean> {
    const { cluster, clock } = this.#deps
    const ref = { namespace: this.#options.namespace, name: this.#name }
    const current = this.#store.objects.get(`${ref.namespace}/${ref.name}`)
    if (!spec) {
      this.#restores.forget(this.#name)
      if (current) await ifFound(cluster.delete(FRR_CONFIGURATIONS, ref))
      return true
    }
    const metadata = { ...ref, labels: MANAGED_BY, ownerReferences: [await this.#owner()] }
    if (hasMetadata(current, metadata) && isSameSpec(current?.['spec'], spec)) return true
    const content = JSON.stringify(spec)
    const intervalMs = this.#writtenAt + MIN_INTERVAL_MS - clock.now()
    const waitMs = Math.max(intervalMs, this.#restores.waitMs(this.#name, content))
    if (waitMs > 0) {
      this.#queue.addAfter(this.#name, waitMs)
      return false
    }
    const options = { applyAs: FIELD_MANAGER }
    await cluster.patch(FRR_CONFIGURATIONS, ref, { metadata, spec }, options)
    this.#writtenAt = clock.now()
    this.#restores.written(this.#name, content)
    return true
  }
}

/** Other programs may add fields that Bellwether does not use. */
const isSameSpec = (stored: unknown, wanted: FrrConfigurationSpec): boolean =>
  isDeepStrictEqual(
    frrConfigurationSpec.safeParse(stored).data,
    frrConfigurationSpec.safeParse(wanted).data,
  )
