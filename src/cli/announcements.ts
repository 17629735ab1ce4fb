/** Waits for a change of what the nodes announce, by the statuses that the speakers write for each Service. */
import { NODE_LABEL, serviceKeyFromLabels } from '../core/config/crd/service-l2-status.ts'
import { toLabelValue } from '../core/config/fit-name.ts'
import { Counts } from '../core/counts.ts'
import type { Change, Resource, Store } from '../ports/cluster.ts'
import { MAX_TIMEOUT_MS } from './connection.ts'
import type { Connection } from './connection.ts'

export class Announcements {
  readonly #stores: readonly Store[]
  /** By kind and key of the status. `node`: as in a label. */
  readonly #statuses = new Map<string, { readonly service: string; readonly node: string }>()
  /** By node: the number of its statuses for each Service. */
  readonly #byNode = new Map<string, Counts>()
  readonly #byService = new Counts()
  readonly #checks = new Set<() => void>()
  readonly #stop = new AbortController()

  constructor({ cluster, metallbNamespace: namespace }: Connection, kinds: readonly Resource[]) {
    this.#stores = kinds.map((kind) =>
      cluster.watch(kind, { namespace }, (change) => this.#apply(kind, change), this.#stop.signal),
    )
  }

  #apply({ plural }: Resource, change: Change): void {
    if (change.kind !== 'synced') {
      const key = `${plural} ${change.key}`
      this.#count(key, -1)
      const { labels = {} } = change.object.metadata
      const status = { service: serviceKeyFromLabels(labels), node: labels[NODE_LABEL] ?? '' }
      if (change.kind === 'delete') this.#statuses.delete(key)
      else this.#statuses.set(key, status)
      this.#count(key, 1)
    }
    this.#checks.forEach((check) => check())
  }

  #count(key: string, change: 1 | -1): void {
    const status = this.#statuses.get(key)
    if (!status) return
    const services = this.#byNode.getOrInsertComputed(status.node, () => new Counts())
    services.add(status.service, change)
    this.#byService.add(status.service, change)
  }

  /** The current statuses are listed. */
  get isListed(): boolean {
    return this.#stores.every(({ synced, missing }) => synced || missing)
  }

  /** Returns the Services that the node announces, each with its number of statuses. */
  servicesOn(node: string): Pick<Counts, 'get' | 'size' | 'keys'> {
    return this.#byNode.get(toLabelValue(node)) ?? new Counts()
  }

  countStatuses(service: string): number {
    return this.#byService.get(service)
  }

  /** Resolves with false after the timeout. */
  async waitUntil(condition: () => boolean, timeoutMs: number): Promise<boolean> {
    const { promise, resolve } = Promise.withResolvers<boolean>()
    const check = () => condition() && resolve(true)
    const timer = setTimeout(() => resolve(false), Math.min(timeoutMs, MAX_TIMEOUT_MS))
    this.#checks.add(check)
    check()
    const isMet = await promise
    clearTimeout(timer)
    this.#checks.delete(check)
    return isMet
  }

  stop(): void {
    this.#stop.abort()
  }
}
