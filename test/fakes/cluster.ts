/**
 * Kubernetes API in memory with versions, watches and injected failures. Passes the same tests as a real API
 * server (test/cluster/contract/cluster.test.ts). In addition, tests can create an object with its status, and patch
 * both at once.
 */
import { ApiError, keyOf } from '../../src/ports/cluster.ts'
import type {
  Change,
  Cluster,
  WatchOptions,
  Store,
  KubeObject,
  NewObject,
  PatchOptions,
  ObjectRef,
  Resource,
  ListOptions,
} from '../../src/ports/cluster.ts'
import { isSameJson } from './copy.ts'

/** Kinds with a status subresource. */
const STATUS_SUBRESOURCE = new Set([
  'services',
  'ipaddresspools',
  'servicel2statuses',
  'servicebgpstatuses',
  'bgppeers',
  'configurationstates',
  'eips',
  'bgpconfs',
])

interface Watcher {
  readonly resource: Resource
  readonly scope: WatchOptions
  readonly objects: Map<string, KubeObject>
  readonly notify: (change: Change) => void
}

export class FakeCluster implements Cluster {
  /** All requests in order: `create services default/a`. */
  readonly calls: string[] = []
  /** Errors of the next requests, which then have no effect. */
  readonly failures: ApiError[] = []
  /** Plural names of kinds without a CRD. */
  readonly unserved = new Set<string>()
  /** Delays all requests until it resolves. */
  gate: Promise<void> | undefined
  /** By plural name: delays the first list of new watches until it resolves. */
  readonly listGates = new Map<string, Promise<void>>()
  readonly #objects = new Map<string, Map<string, KubeObject>>()
  readonly #watchers = new Set<Watcher>()
  /** Names from `generateName`. */
  #generated = 0
  #version = 0

  watch(
    resource: Resource,
    scope: WatchOptions,
    onChange: (change: Change, store: Store) => void,
    signal: AbortSignal,
  ): Store {
    const objects = new Map<string, KubeObject>()
    const listed = Promise.withResolvers<void>()
    const missing = this.unserved.has(resource.plural)
    const store = { resource, objects, synced: false, missing, relist: () => listed.promise }
    const watcher = {
      resource,
      scope,
      objects,
      notify: (change: Change) => onChange(change, store),
    }
    void (this.listGates.get(resource.plural) ?? Promise.resolve()).then(() => {
      if (signal.aborted || missing) return
      this.#watchers.add(watcher)
      for (const object of [...this.#all(resource).values()])
        this.#notify(watcher, 'upsert', object)
      store.synced = true
      watcher.notify({ kind: 'synced' })
      listed.resolve()
    })
    signal.addEventListener('abort', () => this.#watchers.delete(watcher))
    return store
  }

  async get(resource: Resource, ref: ObjectRef): Promise<KubeObject> {
    await this.#request('get', resource, ref)
    return this.#find(resource, ref)
  }

  async list(resource: Resource, scope: ListOptions): Promise<KubeObject[]> {
    await this.#request('list', resource, { name: '*' })
    return [...this.#all(resource).values()].filter((object) => inScope(object, scope))
  }

  async create(resource: Resource, object: NewObject): Promise<KubeObject> {
    const { name, generateName } = object.metadata
    const metadata = {
      ...object.metadata,
      name: name ?? `${generateName ?? ''}${this.#generated++}`,
    }
    await this.#request('create', resource, metadata)
    if (this.#all(resource).has(keyOf({ metadata }))) {
      throw new ApiError(
        409,
        'AlreadyExists',
        `${resource.plural} "${metadata.name}" already exists`,
      )
    }
    return this.#store(resource, {
      ...object,
      metadata: { creationTimestamp: CREATED, ...metadata, uid: `u${++this.#version}` },
    })
  }

  async update(resource: Resource, object: KubeObject): Promise<KubeObject> {
    await this.#request('update', resource, object.metadata)
    const { status } = this.#find(resource, object.metadata)
    return this.#replace(
      resource,
      STATUS_SUBRESOURCE.has(resource.plural) ? { ...object, status } : object,
    )
  }

  async updateStatus(resource: Resource, object: KubeObject): Promise<KubeObject> {
    await this.#request('updateStatus', resource, object.metadata)
    const { metadata, status } = object
    const current = this.#find(resource, metadata)
    // The API server also updates the metadata of a Service, but not that of custom resources.
    const newMetadata =
      resource.group === '' ? metadata : { ...current.metadata, ...versionOf(object) }
    return this.#replace(resource, { ...current, metadata: newMetadata, status })
  }

  async patch(
    resource: Resource,
    ref: ObjectRef,
    patch: object,
    options: PatchOptions = {},
  ): Promise<KubeObject> {
    await this.#request('patch', resource, ref)
    if (options.applyAs !== undefined && !this.#all(resource).has(keyOf({ metadata: ref }))) {
      if (options.subresource !== undefined) this.#find(resource, ref)
      const { metadata, ...rest } = patch as NewObject
      return this.create(resource, { ...rest, metadata: { ...metadata, ...ref } })
    }
    const current = this.#find(resource, ref)
    const patched = merge(current, patch) as KubeObject
    const { status } = patched
    return this.#replace(
      resource,
      options.subresource === 'status'
        ? { ...current, status, metadata: { ...current.metadata, ...versionOf(patched) } }
        : patched,
    )
  }

  async delete(resource: Resource, ref: ObjectRef): Promise<void> {
    await this.#request('delete', resource, ref)
    const object = this.#find(resource, ref)
    this.#all(resource).delete(keyOf(object))
    for (const watcher of this.#watchers) {
      if (watcher.resource === resource) this.#notify(watcher, 'delete', object)
    }
  }

  async #request(verb: string, resource: Resource, ref: ObjectRef): Promise<void> {
    this.calls.push(`${verb} ${resource.plural} ${keyOf({ metadata: ref })}`)
    const failure = this.failures.shift()
    await this.gate
    if (failure) throw failure
  }

  #all({ group, plural }: Resource): Map<string, KubeObject> {
    const kind = `${group}/${plural}`
    let objects = this.#objects.get(kind)
    if (!objects) this.#objects.set(kind, (objects = new Map<string, KubeObject>()))
    return objects
  }

  #find(resource: Resource, ref: ObjectRef): KubeObject {
    const object = this.#all(resource).get(keyOf({ metadata: ref }))
    if (!object) throw new ApiError(404, 'NotFound', `${resource.plural} "${ref.name}" not found`)
    return object
  }

  #replace(resource: Resource, object: KubeObject): KubeObject {
    const current = this.#find(resource, object.metadata)
    const { resourceVersion } = object.metadata
    if (resourceVersion !== undefined && resourceVersion !== current.metadata.resourceVersion) {
      throw new ApiError(
        409,
        'Conflict',
        `${resource.plural} "${object.metadata.name}" was changed`,
      )
    }
    const { uid } = current.metadata
    const replaced = {
      ...object,
      metadata: { ...object.metadata, uid, resourceVersion: current.metadata.resourceVersion },
    }
    // An update without changes creates no version and no watch event.
    if (isSameJson(replaced, current)) return current
    return this.#store(resource, replaced as KubeObject)
  }

  #store(resource: Resource, object: KubeObject): KubeObject {
    const metadata = { ...object.metadata, resourceVersion: `${++this.#version}` }
    const stored = { ...object, metadata }
    this.#all(resource).set(keyOf(stored), stored)
    for (const watcher of this.#watchers) {
      if (watcher.resource === resource) this.#notify(watcher, 'upsert', stored)
    }
    return stored
  }

  #notify(watcher: Watcher, kind: 'upsert' | 'delete', object: KubeObject): void {
    const key = keyOf(object)
    if (!inScope(object, watcher.scope)) {
      // The labels do not match any more.
      if (!watcher.objects.delete(key)) return
      return watcher.notify({ kind: 'delete', key, object })
    }
    const { store } = watcher.scope
    const stored = typeof store === 'function' ? store(object) : object
    if (kind === 'upsert') watcher.objects.set(key, stored)
    else watcher.objects.delete(key)
    watcher.notify({ kind, key, object })
  }
}

const CREATED = '2026-01-01T00:00:00Z'

const versionOf = ({ metadata: { resourceVersion } }: KubeObject) =>
  resourceVersion === undefined ? {} : { resourceVersion }

/** Supports selectors like `a=b,c`; of the fields those of metadata, and the kind of the object of an event. */
function inScope(object: KubeObject, scope: ListOptions): boolean {
  const pairs = (text = '') =>
    text.split(',').flatMap((pair) => (pair === '' ? [] : [pair.split('=') as [string, string?]]))
  const { metadata, involvedObject } = object as KubeObject & {
    readonly involvedObject?: { readonly kind?: string }
  }
  const fields: Readonly<Record<string, unknown>> = {
    'involvedObject.kind': involvedObject?.kind,
    'metadata.name': metadata.name,
    'metadata.namespace': metadata.namespace,
  }
  return (
    (scope.namespace === undefined || metadata.namespace === scope.namespace) &&
    pairs(scope.labelSelector).every(([key, value]) => {
      const label = metadata.labels?.[key]
      return value === undefined ? label !== undefined : label === value
    }) &&
    pairs(scope.fieldSelector).every(([key, value]) => fields[key] === value)
  )
}

/** JSON merge patch (RFC 7386). */
function merge(target: unknown, patch: unknown): unknown {
  if (typeof patch !== 'object' || patch === null || Array.isArray(patch)) return patch
  const result: Record<string, unknown> = { ...(target as object | undefined) }
  for (const [key, value] of Object.entries(patch)) {
    if (value === null) delete result[key]
    else result[key] = merge(result[key], value)
  }
  return result
}
