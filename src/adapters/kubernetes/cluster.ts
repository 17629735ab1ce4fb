/** Client for the Kubernetes API. */
import { KubeConfig } from '@kubernetes/client-node'
import type {
  Change,
  Cluster,
  KubeObject,
  ListOptions,
  NewObject,
  ObjectRef,
  PatchOptions,
  RequestClient,
  Resource,
  Store,
  WatchOptions,
} from '../../ports/cluster.ts'
import { hasStatus, keyOf } from '../../ports/cluster.ts'
import type { Log } from '../../ports/log.ts'
import { systemClock } from '../process/clock.ts'
import { ApiFailureLog } from './api-failure-log.ts'
import { lacksAnnotations } from './foreign-annotations.ts'
import { DEFAULT_TIMEOUTS, KubeHttp } from './http.ts'
import type { ApiRequest } from './http.ts'
import { apiVersionOf, collectionPath, objectPath } from './paths.ts'
import { ReflectorStore } from './reflector-store.ts'
import { Reflector } from './reflector.ts'
import { dropUnusedFields } from './unused-fields.ts'

/** Uses the credentials of KUBECONFIG, or of the pod's service account. */
export function connectCluster(log: Log, program: string): KubeCluster {
  const config = new KubeConfig()
  config.loadFromDefault()
  return new KubeCluster(config, log, DEFAULT_TIMEOUTS, program)
}

/** Objects per page of a list. */
const PAGE_SIZE = 500

interface ObjectList {
  readonly metadata: { readonly continue?: string }
  readonly items: readonly KubeObject[]
}

function requireAnnotations(object: KubeObject): void {
  if (!lacksAnnotations(object)) return
  throw new Error(`the update would delete annotations of ${keyOf(object)}: get the object first`)
}

export class KubeCluster implements Cluster {
  readonly #withResponseTimeout: (responseMs: number) => KubeCluster
  readonly #http: KubeHttp
  readonly #failureLog: ApiFailureLog
  readonly #byTimeout = new Map<number, KubeCluster>()

  constructor(config: KubeConfig, log: Log, timeouts = DEFAULT_TIMEOUTS, program?: string) {
    this.#withResponseTimeout = (responseMs) =>
      new KubeCluster(config, log, { ...DEFAULT_TIMEOUTS, responseMs }, program)
    this.#http = new KubeHttp(config, timeouts, program)
    this.#failureLog = new ApiFailureLog(systemClock, log)
  }

  get isUnreachable(): boolean {
    return this.#failureLog.isUnreachable
  }

  /**
   * Returns a client with another response timeout and its own connections; the same one for the same
   * timeout.
   */
  withTimeout(responseMs: number): RequestClient {
    const client = this.#byTimeout.get(responseMs) ?? this.#withResponseTimeout(responseMs)
    this.#byTimeout.set(responseMs, client)
    return client
  }

  watch(
    resource: Resource,
    { store: stored, ...options }: WatchOptions,
    onChange: (change: Change, store: Store) => void,
    signal: AbortSignal,
  ): Store {
    const store = new ReflectorStore(resource, onChange, stored)
    const deps = { http: this.#http, clock: systemClock, failureLog: this.#failureLog }
    const reflector = new Reflector(deps, store, options, signal)
    // Deferred, so that the first list also answers a `relist` that directly follows.
    queueMicrotask(() => void reflector.run())
    return store
  }

  get(resource: Resource, ref: ObjectRef): Promise<KubeObject> {
    return this.#fetch({ method: 'GET', path: objectPath(resource, ref) })
  }

  async list(resource: Resource, options: ListOptions): Promise<KubeObject[]> {
    try {
      return await this.#listPages(resource, options, PAGE_SIZE)
    } catch (error) {
      // The position is only valid for some minutes. As client-go, requests everything at once then.
      if (!hasStatus(error, 410)) throw error
      return this.#listPages(resource, options)
    }
  }

  async #listPages(
    resource: Resource,
    { namespace, ...query }: ListOptions,
    limit?: number,
  ): Promise<KubeObject[]> {
    const path = collectionPath(resource, namespace)
    const items: KubeObject[] = []
    let position: string | undefined
    // The timeout applies to each page.
    do {
      const page = { ...query, limit, continue: position }
      const list = (await this.#http.fetch({ method: 'GET', path, query: page })) as ObjectList
      items.push(...list.items)
      position = list.metadata.continue || undefined
    } while (position !== undefined)
    return items
  }

  create(resource: Resource, object: NewObject): Promise<KubeObject> {
    const path = collectionPath(resource, object.metadata.namespace)
    return this.#fetch({ method: 'POST', path, body: object })
  }

  async update(resource: Resource, object: KubeObject): Promise<KubeObject> {
    requireAnnotations(object)
    return this.#fetch({ method: 'PUT', path: objectPath(resource, object.metadata), body: object })
  }

  async updateStatus(resource: Resource, object: KubeObject): Promise<KubeObject> {
    // With the status of a custom resource, the API server stores no metadata.
    if (resource.group === '') requireAnnotations(object)
    const path = objectPath(resource, object.metadata, 'status')
    return this.#fetch({ method: 'PUT', path, body: object })
  }

  patch(
    resource: Resource,
    ref: ObjectRef,
    patch: object,
    { subresource, applyAs }: PatchOptions = {},
  ): Promise<KubeObject> {
    const path = objectPath(resource, ref, subresource)
    if (applyAs === undefined) {
      const contentType = 'application/merge-patch+json'
      return this.#fetch({ method: 'PATCH', path, body: patch, contentType })
    }
    const { name, namespace } = ref
    const apiVersion = apiVersionOf(resource)
    return this.#fetch({
      method: 'PATCH',
      path,
      query: { fieldManager: applyAs, force: 'true' },
      // JSON is valid YAML.
      contentType: 'application/apply-patch+yaml',
      body: { apiVersion, kind: resource.kind, metadata: { name, namespace }, ...patch },
    })
  }

  /** Validates the creation of an object, including admission webhooks, without storing it. */
  async dryRunCreate(resource: Resource, object: NewObject): Promise<void> {
    const path = collectionPath(resource, object.metadata.namespace)
    await this.#fetch({ method: 'POST', path, query: { dryRun: 'All' }, body: object })
  }

  async delete(resource: Resource, ref: ObjectRef): Promise<void> {
    await this.#fetch({ method: 'DELETE', path: objectPath(resource, ref) })
  }

  /** Returns the version of the API server, such as `v1.34.4`. */
  async version(): Promise<string> {
    const info = (await this.#http.fetch({ method: 'GET', path: '/version' })) as object
    return 'gitVersion' in info ? String(info.gitVersion) : 'unknown'
  }

  async #fetch(request: ApiRequest): Promise<KubeObject> {
    return dropUnusedFields((await this.#http.fetch(request)) as KubeObject)
  }
}
