/**
 * Writes the ConfigurationState of this component. Restores it if it is changed or deleted.
 */
import { isDeepStrictEqual } from 'node:util'
import { buildConfigurationStatus } from '../../core/config/configuration-status.ts'
import type { ConfigurationStatus } from '../../core/config/configuration-status.ts'
import type { ConfigProblem } from '../../core/config/config-problem.ts'
import {
  COMBINES_POOLS_LABEL,
  COMPONENT_LABEL,
  NODE_NAME_LABEL,
  SPEAKER_STATE_PREFIX,
} from '../../core/config/crd/configuration-state.ts'
import { toLabelValue, toObjectName } from '../../core/config/fit-name.ts'
import { selectorMatches } from '../../core/config/label-selector.ts'
import type { Labels } from '../../core/config/label-selector.ts'
import { formatTime } from '../../core/rfc3339.ts'
import type { ClusterDeps } from '../../ports/cluster-deps.ts'
import type { Cluster, Store } from '../../ports/cluster.ts'
import { CONFIGURATION_STATES, PODS } from '../../ports/resources.ts'
import { FailureLog } from '../process/failure-log.ts'
import { hasMetadata, referenceTo } from './owned-metadata.ts'
import type { OwnerReference } from './owned-metadata.ts'
import { RestoreBackoff } from './restore-backoff.ts'
import { WorkQueue } from '../process/work-queue.ts'

export interface ConfigurationStateOptions {
  readonly namespace: string
  readonly name: string
  readonly labels: Readonly<Record<string, string>>
  /** Type of the condition. */
  readonly condition: string
  readonly fieldManager: string
  /** Name of this pod, which owns the object; '' if unknown. */
  readonly pod: string
}

/** Names, labels and conditions are those of MetalLB. */
export const controllerState = (namespace: string, pod: string): ConfigurationStateOptions => ({
  namespace,
  name: 'controller',
  labels: { [COMPONENT_LABEL]: 'controller' },
  condition: 'poolReconcilerValid',
  fieldManager: 'poolReconciler',
  pod,
})

export const speakerState = (
  namespace: string,
  node: string,
  pod: string,
): ConfigurationStateOptions => ({
  namespace,
  name: toObjectName(SPEAKER_STATE_PREFIX + node),
  labels: {
    [COMPONENT_LABEL]: 'speaker',
    [NODE_NAME_LABEL]: toLabelValue(node),
    [COMBINES_POOLS_LABEL]: 'true',
  },
  condition: 'configReconcilerValid',
  fieldManager: 'configReconciler',
  pod,
})

/** Parts of the status that MetalLB does not have. */
const EXTENSIONS = [
  'bgpSessions',
  'networkProblems',
  'usedAddresses',
  'interfaceAddresses',
  'refusedPorts',
  'prefixes',
  'serviceWarnings',
] as const

type Extensions = {
  readonly [Field in (typeof EXTENSIONS)[number]]?: Readonly<ConfigurationStatus[Field]>
}

export class ConfigurationStateWriter {
  readonly #cluster: Cluster
  readonly #options: ConfigurationStateOptions
  readonly #queue: WorkQueue
  readonly #store: Store
  readonly #restores: RestoreBackoff
  #problems: readonly ConfigProblem[] | undefined
  #extensions: Extensions = {}
  #annotations: Labels | undefined
  readonly #owner: () => Promise<OwnerReference>

  constructor(deps: ClusterDeps, options: ConfigurationStateOptions) {
    const { cluster, clock, log, signal } = deps
    this.#cluster = cluster
    this.#options = options
    this.#owner = referenceTo(cluster, PODS, { namespace: options.namespace, name: options.pod })
    const failureLog = new FailureLog(clock, log, 'configuration-state-write-failed')
    this.#restores = new RestoreBackoff(clock, (state) => {
      log.warn('configuration-state-overwritten', { state })
    })
    this.#queue = new WorkQueue({ clock, failureLog, signal }, () =>
      this.#write(this.#problems ?? []),
    )
    const { namespace, name } = options
    this.#store = cluster.watch(
      CONFIGURATION_STATES,
      { namespace, fieldSelector: `metadata.name=${name}` },
      () => this.#enqueue(),
      signal,
    )
  }

  /** Empty: the configuration is valid. */
  set(problems: readonly ConfigProblem[]): void {
    this.#problems = problems
    this.#enqueue()
  }

  /** Takes what this speaker reports beside the configuration. */
  extend(extensions: Extensions): void {
    this.#extensions = { ...this.#extensions, ...extensions }
    this.#enqueue()
  }

  annotate(annotations: Labels): void {
    this.#annotations = annotations
    this.#enqueue()
  }

  #enqueue(): void {
    if (this.#problems !== undefined && this.#store.synced) this.#queue.add(this.#options.name)
  }

  async #write(problems: readonly ConfigProblem[]): Promise<void> {
    const { namespace, name, labels, condition, fieldManager: applyAs, pod } = this.#options
    const known = this.#store.objects.get(`${namespace}/${name}`)
    const before = known?.['status'] as ConfigurationStatus | undefined
    const status = buildConfigurationStatus(condition, problems, before, formatTime(Date.now()))
    const ownerReferences = pod === '' ? [] : [await this.#owner()]
    const annotations = this.#annotations
    const metadata = {
      name,
      namespace,
      labels,
      ownerReferences,
      ...(annotations && { annotations }),
    }
    const isComplete =
      hasMetadata(known, metadata) &&
      selectorMatches({ matchLabels: annotations }, known?.metadata.annotations ?? {})
    if (isComplete && sameStatus(before, status)) {
      return this.#writeExtensions(before)
    }
    const content = JSON.stringify([status.errorSummary, annotations])
    const waitMs = this.#restores.waitMs(name, content)
    if (waitMs > 0) return this.#queue.addAfter(name, waitMs)
    const ref = { namespace, name }
    if (!isComplete) {
      await this.#cluster.patch(CONFIGURATION_STATES, ref, { metadata }, { applyAs })
    }
    const options = { applyAs, subresource: 'status' } as const
    await this.#cluster.patch(CONFIGURATION_STATES, ref, { status }, options)
    this.#restores.written(name, content)
    await this.#writeExtensions(before)
  }

  /**
   * A merge patch, because the CustomResourceDefinition may be MetalLB's or older: the API server drops an unknown field
   * from it, but rejects a whole server-side apply.
   */
  async #writeExtensions(stored: ConfigurationStatus = {}): Promise<void> {
    const { namespace, name } = this.#options
    const extensions = this.#extensions
    for (const field of EXTENSIONS) {
      const list = extensions[field] ?? []
      if (isDeepStrictEqual(stored[field] ?? [], list)) continue
      const key = `${name} ${field}`
      const content = JSON.stringify(list)
      const waitMs = this.#restores.waitMs(key, content)
      if (waitMs > 0) {
        this.#queue.addAfter(name, waitMs)
        continue
      }
      const patch = { status: { [field]: list.length > 0 ? list : null } }
      const ref = { namespace, name }
      await this.#cluster.patch(CONFIGURATION_STATES, ref, patch, { subresource: 'status' })
      this.#restores.written(key, content)
    }
  }
}

/** An empty `errorSummary` may be absent in the stored object. */
function sameStatus(stored: ConfigurationStatus | undefined, status: ConfigurationStatus): boolean {
  if (stored === undefined) return false
  const others = Object.entries(stored).filter(([field]) => !EXTENSIONS.some((it) => it === field))
  return isDeepStrictEqual({ errorSummary: '', ...Object.fromEntries(others) }, status)
}
