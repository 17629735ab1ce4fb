/** Parses the pools and L2Advertisements, and gives the table the last valid configuration. */
import { isDeepStrictEqual } from 'node:util'
import type { InformerGroup } from '../../adapters/kubernetes/informer-group.ts'
import { changedPools } from '../../core/config/config-changes.ts'
import type { ConfigProblem } from '../../core/config/config-problem.ts'
import type { Config } from '../../core/config/model.ts'
import type { Orphan } from '../../core/config/orphans.ts'
import { parseConfig } from '../../core/config/parse/config.ts'
import type { ConfigObjects } from '../../core/config/parse/config.ts'
import { parseL2Advertisement } from '../../core/config/parse/l2-advertisement.ts'
import { parsePool } from '../../core/config/parse/pool.ts'
import { formatIp } from '../../core/net/ip.ts'
import type { KubeObject, Resource, Store } from '../../ports/cluster.ts'
import type { Log } from '../../ports/log.ts'
import { IP_ADDRESS_POOLS, L2_ADVERTISEMENTS } from '../../ports/resources.ts'
import type { CandidateTable } from './candidate-table.ts'

interface LoaderDeps {
  readonly informers: InformerGroup
  readonly namespace: string
  readonly table: CandidateTable
  readonly log: Log
}

interface LoaderOutputs {
  /** Called for each change of an object. */
  changed(): void
  /** Called after each check of the configuration. Empty: it is in use. */
  problems(problems: readonly ConfigProblem[]): void
}

export class ConfigLoader {
  readonly #table: CandidateTable
  readonly #log: Log
  readonly #outputs: LoaderOutputs
  readonly #pools: Pick<Store, 'objects'>
  readonly #advertisements: Pick<Store, 'objects'>
  #hasChanged = true
  /** The objects of the configuration in use, and the result without orphans. */
  #loaded: { readonly objects: ConfigObjects; readonly config: Config } | undefined
  #hasBeenValid = false
  #orphans: readonly Orphan[] = []

  constructor({ informers, namespace, table, log }: LoaderDeps, outputs: LoaderOutputs) {
    this.#table = table
    this.#log = log
    this.#outputs = outputs
    const watch = (resource: Resource, parse: (object: KubeObject) => unknown) =>
      informers.watchSpecs(resource, { namespace }, (change) => {
        this.#hasChanged = true
        // Its result is kept. Thousands of objects would otherwise be parsed in one turn.
        if (change.kind === 'upsert') parse(change.object)
        table.configChanged(change.kind === 'synced' ? 'list' : `${resource.kind} ${change.key}`)
        outputs.changed()
      })
    this.#pools = watch(IP_ADDRESS_POOLS, (it) => parsePool(it, []))
    this.#advertisements = watch(L2_ADVERTISEMENTS, (it) => parseL2Advertisement(it, []))
  }

  /** Call it before each computation of the table. */
  update(): void {
    const isReleased = ({ service, ip }: Orphan) =>
      !this.#table.ipsOf(service).includes(formatIp(ip))
    if ((this.#hasChanged && this.#load()) || this.#orphans.some(isReleased)) this.#apply()
  }

  /** Returns whether another configuration is in use. */
  #load(): boolean {
    this.#hasChanged = false
    const objects = {
      pools: [...this.#pools.objects.values()],
      l2Advertisements: [...this.#advertisements.objects.values()],
    }
    const parsed = parseConfig(objects)
    this.#outputs.problems(parsed.ok ? [] : parsed.problems)
    if (!parsed.ok) {
      const inUse = this.#hasBeenValid ? 'last valid configuration' : 'all valid parts'
      this.#log.error('config-invalid', { problems: parsed.problems, inUse })
      if (this.#hasBeenValid) return false
      // After a restart, one mistake must not withdraw all addresses.
      this.#loaded = { objects, config: parsed.usable }
      return true
    }
    const { config } = parsed
    const previous = this.#hasBeenValid ? this.#loaded?.config : undefined
    if (isDeepStrictEqual(config, previous)) return false
    this.#loaded = { objects, config }
    this.#hasBeenValid = true
    const pools = [...(previous ? changedPools(previous, config) : config.pools.keys())]
    this.#log.info('config-loaded', { pools })
    return true
  }

  #apply(): void {
    if (!this.#loaded) return
    const { objects, config } = this.#loaded
    this.#orphans = this.#table.findOrphans(config)
    if (this.#orphans.length === 0) return this.#table.setConfig(config)
    const parsed = parseConfig(objects, this.#orphans)
    this.#table.setConfig(parsed.ok ? parsed.config : parsed.usable)
  }
}
