/** Scrapes the programs of a simulation as Prometheus would, and records beside each scrape what the clients see. */
import type { HttpResponse } from '../../../../src/adapters/http/http-server.ts'
import { delay } from '../../../../src/adapters/process/delay.ts'
import type { Clock } from '../../../../src/ports/clock.ts'
import { keyOf } from '../../../../src/ports/cluster.ts'
import type { KubeObject, RequestClient } from '../../../../src/ports/cluster.ts'
import { ENDPOINT_SLICES, SERVICES } from '../../../../src/ports/resources.ts'
import type { Snapshot } from '../../../../src/report/snapshot/snapshot.ts'
import { ADDRESS_ROWS } from '../../../../tools/monitoring/address-panels.ts'
import { addressesOf } from '../../../simulation/product/invariants/observation.ts'
import { NAMESPACE } from '../../../simulation/product/world/objects.ts'
import { SCRAPE_MS, evaluate, parseExposition } from './promtool.ts'
import type { Labels, Scrape } from './promtool.ts'

const SCRAPE_TIMEOUT_MS = 10_000

/** After this time, the rules know that a Service is new (docs/alerts.md). */
export const WATCHED_MS = 241_000

export interface Target {
  readonly component: 'controller' | 'speaker'
  readonly node: string
  /** Undefined: Prometheus does not reach it. */
  readonly response: Promise<HttpResponse> | undefined
}

export interface Simulation {
  readonly clock: Clock
  readonly cluster: RequestClient
  scrape(): readonly Target[]
  /** Returns those of the addresses at which a client reaches a pod. */
  findAnswering(ips: readonly string[]): Promise<readonly string[]>
}

/** A Service of type LoadBalancer. */
export interface SeenService {
  readonly uid: string | undefined
  /** Another controller assigns its address. */
  readonly hasClass: boolean
  readonly hasPods: boolean
  readonly ips: readonly string[]
  readonly answering: readonly string[]
}

interface Observation {
  readonly at: number
  readonly scrape: Scrape
  readonly services: ReadonlyMap<string, SeenService>
  /** What the plugin and the dashboard read; only if the cluster has been at rest for minutes. */
  snapshot?: Snapshot
}

export interface Moment extends Observation {
  readonly alerts: readonly Labels[]
  /** The Services in Grafana's panel "Problems", and the rows of its table. */
  readonly panel: { readonly count: number; readonly rows: readonly Labels[] }
}

const queryOf = (title: string): string =>
  ADDRESS_ROWS.flatMap(({ panels }) => panels).find((it) => it.title === title)?.queries[0]?.[1] ??
  title

export class Recorder {
  readonly #simulation: Simulation
  readonly #observations: Observation[] = []

  /** Scrapes from now on. */
  constructor(simulation: Simulation) {
    this.#simulation = simulation
    this.#tick()
  }

  addSnapshot(snapshot: Snapshot): void {
    const last = this.#observations.at(-1)
    if (last) last.snapshot = snapshot
  }

  /** Needs real time. */
  async evaluate(): Promise<Moment[]> {
    const results = await evaluate(
      this.#observations.map(({ scrape }) => scrape),
      {
        alerts: 'ALERTS{alertstate="firing"}',
        count: queryOf('Problems'),
        rows: queryOf('Services with a problem'),
      },
    )
    return this.#observations.map((it, i) => {
      const { alerts = [], count = [], rows = [] } = results[i] ?? {}
      return { ...it, alerts, panel: { count: Number(count[0]?.['value']), rows } }
    })
  }

  #tick(): void {
    const { clock } = this.#simulation
    const at = clock.now()
    clock.after(SCRAPE_MS, () => this.#tick())
    void Promise.all([this.#scrape(), this.#observe()]).then(([scrape, services]) =>
      this.#observations.push({ at, scrape, services }),
    )
  }

  async #scrape(): Promise<Scrape> {
    const timeout = delay(this.#simulation.clock, SCRAPE_TIMEOUT_MS)
    const all = this.#simulation.scrape().map(async ({ component, node, response }) => {
      const job = `${component}-monitor-service`
      const target = { job, instance: `${component}-${node}:9120`, namespace: NAMESPACE, node }
      const body = (await Promise.race([response, timeout]))?.body
      return parseExposition(body === undefined ? 'up 0' : `up 1\n${String(body)}`, target)
    })
    return new Map((await Promise.all(all)).flat())
  }

  async #observe(): Promise<Observation['services']> {
    const { cluster } = this.#simulation
    const services = (await cluster.list(SERVICES, {})).filter(
      (it) => specOf(it).type === 'LoadBalancer',
    )
    const withPods = new Set((await cluster.list(ENDPOINT_SLICES, {})).flatMap(toReadyService))
    const answering = await this.#simulation.findAnswering(services.flatMap(addressesOf))
    return new Map(
      services.map((it) => {
        const [ips, hasPods] = [addressesOf(it), withPods.has(keyOf(it))]
        const own = ips.filter((ip) => hasPods && answering.includes(ip))
        return [
          keyOf(it),
          {
            uid: it.metadata.uid,
            hasClass: !!specOf(it).loadBalancerClass,
            hasPods,
            ips,
            answering: own,
          },
        ]
      }),
    )
  }
}

const specOf = ({ spec }: KubeObject) => spec as { type?: string; loadBalancerClass?: string }

function toReadyService({ metadata, endpoints }: KubeObject): string[] {
  const all = (endpoints ?? []) as readonly { readonly conditions: { readonly ready: boolean } }[]
  const name = metadata.labels?.['kubernetes.io/service-name']
  return all.some(({ conditions }) => conditions.ready) ? [`${metadata.namespace}/${name}`] : []
}
