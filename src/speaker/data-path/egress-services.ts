/**
 * Follows the Services whose pods use its address as source (core/data-path/egress.ts), and reports on the node that announces
 * it which pods cannot.
 */
import { findSources } from '../../core/data-path/egress.ts'
import type { EgressSource } from '../../core/data-path/egress.ts'
import { explainNoEgress } from '../../core/data-path/requirements.ts'
import { formatList } from '../../core/format-list.ts'
import { formatIp } from '../../core/net/ip.ts'
import type { Clock } from '../../ports/clock.ts'
import type { CandidateTable } from '../kubernetes/candidate-table.ts'
import { delayReports } from '../kubernetes/delayed-reports.ts'

/** An address follows its pods, but not at once. */
const REPORT_DELAY_MS = 30_000

export interface EgressServicesDeps {
  readonly clock: Clock
  /** Name of this node. */
  readonly self: string
  readonly owners: {
    ofService(service: string): readonly { readonly owner?: string | undefined }[]
  }
  readonly table: Pick<CandidateTable, 'find' | 'addressesOf'>
  /** Returns the addresses that this node announces in layer 2. */
  readonly findAnnounced: () => readonly { readonly service: string; readonly ip: string }[]
  /** Connection forwarding is on. */
  readonly hasForwarding: boolean
  readonly onChange: () => void
  readonly onInactive: (service: string, reason: string) => void
}

export class EgressServices {
  readonly #deps: EgressServicesDeps
  readonly #reports: ReturnType<typeof delayReports>
  readonly #services = new Set<string>()

  constructor(deps: EgressServicesDeps) {
    this.#deps = deps
    this.#reports = delayReports(deps.clock, REPORT_DELAY_MS, (service) => {
      const reason = this.#explain(service)
      if (reason !== undefined) deps.onInactive(service, reason)
    })
  }

  /** Takes the keys of Services that have changed, or their endpoints or owners. */
  setChanged(services: Iterable<string>): void {
    let isAffected = false
    for (const key of services) {
      const wasOn = this.#services.delete(key)
      if (this.#deps.table.addressesOf(key).some(({ egress }) => egress)) this.#services.add(key)
      else if (!wasOn) continue
      this.#reports(key, this.#explain(key))
      isAffected = true
    }
    if (isAffected) this.#deps.onChange()
  }

  get sources(): EgressSource[] {
    const { table, findAnnounced, hasForwarding } = this.#deps
    const announced = findAnnounced().filter(({ service }) => this.#services.has(service))
    return [...Map.groupBy(announced, ({ service }) => service)].flatMap(([key, addresses]) => {
      const found = table.find(key)
      if (!found || explainNoEgress(table.addressesOf(key), hasForwarding) !== undefined) return []
      const allowed = table
        .addressesOf(key)
        .flatMap(({ ip, egress }) => (egress ? formatIp(ip) : []))
      const ips = addresses.map(({ ip }) => ip).filter((ip) => allowed.includes(ip))
      return findSources(found.endpoints, ips)
    })
  }

  /** Returns undefined if all pods use the address, or another node announces it. */
  #explain(key: string): string | undefined {
    const { self, table, owners, hasForwarding } = this.#deps
    const found = this.#services.has(key) ? table.find(key) : undefined
    // A Service can have several addresses, on different nodes.
    const nodes = new Set(owners.ofService(key).flatMap(({ owner }) => owner ?? []))
    if (!found || !nodes.has(self)) return undefined
    const reason = explainNoEgress(table.addressesOf(key), hasForwarding)
    if (reason !== undefined) return reason
    const others = found.endpoints.flatMap(({ nodeName, ready }) =>
      ready && nodeName !== undefined && !nodes.has(nodeName) ? nodeName : [],
    )
    if (others.length === 0) return undefined
    const [owning, missing] = [nodes, new Set(others)].map((it) => formatList([...it].sort()))
    return `connections from the pods on ${missing} have the address of their node as source: only those on ${owning} have that of the Service, which is announced there. Run one replica with externalTrafficPolicy: Local, or all pods on ${owning}`
  }
}
