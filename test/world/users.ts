/** Performs the steps of users on the API server, with the EndpointSlices that follow, and remembers what they have asked for. */
import { ALL_NODES } from '../../src/core/config/annotations.ts'
import { ifFound } from '../../src/ports/cluster.ts'
import type { ObjectRef, RequestClient, Resource } from '../../src/ports/cluster.ts'
import * as kinds from '../../src/ports/resources.ts'
import {
  EXTRA_POOL,
  NAMESPACE,
  assignsAutomatically,
  buildService,
  buildSlice,
  familiesOf,
  poolsOf,
} from './objects.ts'
import type { Pools } from './objects.ts'
import type { Layout, ServiceOptions } from './steps.ts'

const EXCLUDE_LABEL = 'node.kubernetes.io/exclude-from-external-load-balancers'

export interface UserService {
  /** `namespace/name` */
  readonly name: string
  /** A Service that is created again has another one. */
  readonly id: number
  readonly options: ServiceOptions
  /** Their nodes. */
  readonly pods: readonly string[]
}

/** What users have asked for. */
export interface UserState {
  readonly services: readonly UserService[]
  readonly pools: Pools
  readonly retains: boolean
  /** Whether the advertisement of the pool `extra` has all-nodes. */
  readonly advertisesAllNodes: boolean
  readonly drained: string | undefined
}

export class Users {
  readonly #services = new Map<string, UserService>()
  #settings: Omit<UserState, 'services'> = {
    pools: {},
    retains: false,
    advertisesAllNodes: false,
    drained: undefined,
  }
  readonly #cluster: RequestClient
  #lastId = 0

  constructor(cluster: RequestClient) {
    this.#cluster = cluster
  }

  get state(): UserState {
    return { ...this.#settings, services: [...this.#services.values()] }
  }

  async apply(name: string, pods: readonly string[], wanted: ServiceOptions): Promise<void> {
    const before = this.#services.get(name)
    // The API server refuses another first family.
    const { families, ...others } = wanted
    const isSameFirst = (families === 'IPv6') === (before?.options.families === 'IPv6')
    const kept = before?.options.families
    const options = !before || isSameFirst ? wanted : { ...others, ...(kept && { families: kept }) }
    const id = before?.id ?? ++this.#lastId
    this.#services.set(name, { name, id, options, pods: [] })
    await this.#write(kinds.SERVICES, refOf(name), buildService(id, options))
    await this.scale(name, before?.pods ?? pods)
  }

  async scale(name: string, pods: readonly string[]): Promise<void> {
    const service = this.#services.get(name)
    if (!service) return
    this.#services.set(name, { ...service, pods })
    for (const family of [4, 6] as const) {
      const ref = refOf(`${name}-${family}`)
      const slice = buildSlice(service.id, refOf(name).name, pods, family)
      if (!familiesOf(service.options).includes(family))
        await this.#delete(kinds.ENDPOINT_SLICES, ref)
      else await this.#write(kinds.ENDPOINT_SLICES, ref, slice)
    }
  }

  async delete(name: string): Promise<void> {
    this.#services.delete(name)
    await this.#delete(kinds.SERVICES, refOf(name))
    for (const family of [4, 6])
      await this.#delete(kinds.ENDPOINT_SLICES, refOf(`${name}-${family}`))
  }

  /** In an order in which no two pools overlap: the webhook would refuse that. */
  async setPools(layout: Layout, retains: boolean): Promise<void> {
    const pools = poolsOf(layout)
    for (const name of Object.keys(this.#settings.pools)) {
      if (!pools[name]) await this.#delete(kinds.IP_ADDRESS_POOLS, { namespace: NAMESPACE, name })
    }
    this.#settings = { ...this.#settings, pools, retains }
    for (const [name, ips] of Object.entries(pools)) {
      const isExtra = name === EXTRA_POOL
      await this.#write(
        kinds.IP_ADDRESS_POOLS,
        { namespace: NAMESPACE, name },
        {
          metadata: {
            labels: { group: isExtra ? EXTRA_POOL : 'usual' },
            annotations: { 'bellwether.io/retain-addresses': retains ? '24h' : null },
          },
          spec: {
            addresses: ips.map((ip) => `${ip}-${ip}`),
            autoAssign: assignsAutomatically(name),
          },
        },
      )
    }
  }

  async advertise(allNodes: boolean): Promise<void> {
    this.#settings = { ...this.#settings, advertisesAllNodes: allNodes }
    for (const group of ['usual', EXTRA_POOL]) {
      await this.#write(
        kinds.L2_ADVERTISEMENTS,
        { namespace: NAMESPACE, name: group },
        {
          metadata: {
            annotations: { [ALL_NODES]: allNodes && group === EXTRA_POOL ? 'true' : null },
          },
          spec: { ipAddressPoolSelectors: [{ matchLabels: { group } }] },
        },
      )
    }
  }

  async drain(node: string | undefined): Promise<void> {
    const label = (name: string, value: string | null) =>
      this.#cluster.patch(
        kinds.NODES,
        { name },
        { metadata: { labels: { [EXCLUDE_LABEL]: value } } },
      )
    const { drained } = this.#settings
    if (drained !== undefined && drained !== node) await label(drained, null)
    if (node !== undefined) await label(node, '')
    this.#settings = { ...this.#settings, drained: node }
  }

  async deleteStatuses(): Promise<void> {
    for (const { metadata } of await this.#cluster.list(kinds.SERVICE_L2_STATUSES, {})) {
      await this.#delete(kinds.SERVICE_L2_STATUSES, metadata)
    }
  }

  /** Creates the object in one request, or patches it. */
  async #write(resource: Resource, ref: ObjectRef, patch: object): Promise<void> {
    if (await ifFound(this.#cluster.patch(resource, ref, patch))) return
    const text = JSON.stringify(patch, (_, value: unknown) => value ?? undefined)
    const object = JSON.parse(text) as { readonly metadata: object }
    const creationTimestamp = new Date().toISOString().replace(/\.\d+/, '')
    const metadata = { ...object.metadata, ...ref, creationTimestamp }
    await this.#cluster.create(resource, { ...object, metadata })
  }

  async #delete(resource: Resource, ref: ObjectRef): Promise<void> {
    await ifFound(this.#cluster.delete(resource, ref))
  }
}

function refOf(key: string): Required<ObjectRef> {
  const [namespace = '', name = ''] = key.split('/')
  return { namespace, name }
}
