/**
 * Asks the rules of the speakers which addresses no node would announce after a change, by layer 2 or by BGP. Only the
 * configuration counts: each node has a speaker, each Service a pod that it can reach, and each session is established.
 */
import { groupByReason } from '../bgp/node-reasons.ts'
import type { SharedEvaluations } from '../bgp/node-reasons.ts'
import { findAdvertisements } from '../bgp/selection.ts'
import { ALLOCATED_FROM_POOL } from '../config/annotations.ts'
import { indexByLabels, indexBySelectors } from '../config/label-index.ts'
import type { LabelSelector, Labels } from '../config/label-selector.ts'
import type { Endpoint, Node, Service } from '../config/model.ts'
import { poolsAt } from '../config/pool-index.ts'
import { findCandidates } from '../election/candidates/eligibility.ts'
import { addressesOf } from '../election/candidates/service-addresses.ts'
import { sharingOf } from '../ipam/ledger/sharing.ts'
import type { Ip } from '../net/ip.ts'
import type { Configuration, ServiceIps } from './configuration.ts'

const ENDPOINTS: readonly Endpoint[] = ([4, 6] as const).map((family) => ({
  family,
  ready: true,
  serving: true,
  terminating: false,
}))

/** Returns those of the addresses that are announced only before the change. `nodeLabels`: of each node. */
export function findUnannounced(
  before: Configuration,
  after: Configuration,
  addresses: readonly ServiceIps[],
  nodeLabels: readonly Labels[],
): ServiceIps[] {
  const nodes = nodeLabels.map((labels, i): Node => {
    return { name: `${i}`, labels, addresses: [], networkUnavailable: false }
  })
  // The controller does not know `--ignore-exclude-lb`. It is assumed for an address that has no node without it.
  const variants = [false, true].map((ignoreExcludeLabel) => ({
    before: new Announcements(before, nodes, ignoreExcludeLabel),
    after: new Announcements(after, nodes, ignoreExcludeLabel),
  }))
  const isSilenced = (service: Service, ip: Ip): boolean => {
    const alone = { ...service, ips: [ip], externalTrafficPolicy: 'Cluster' } as const
    if (variants[0]?.after.has(alone)) return false
    return variants.find((it) => it.before.has(alone))?.after.has(alone) === false
  }
  const describe = describeInput(before, after)
  const results = new Map<string, boolean>()
  return addresses.flatMap(({ service, ips: all }) => {
    const ips = all.filter((ip) =>
      results.getOrInsertComputed(describe(service, ip), () => isSilenced(service, ip)),
    )
    return ips.length > 0 ? { service, ips } : []
  })
}

/** Returns a function that lists all that the announcement of an address depends on. Thousands share one evaluation. */
function describeInput(...sides: readonly Configuration[]): (service: Service, ip: Ip) => string {
  const selectors = sides.flatMap(({ config, bgp }) => [
    ...config.l2Advertisements.flatMap((it) => it.serviceSelectors),
    ...bgp.advertisements.flatMap((it) => it.spec.serviceSelectors ?? []),
  ])
  const select = indexBySelectors([...selectors.entries()], ([, selector]) => [selector])
  return (service, ip) => {
    const pools = sides.map(({ config }) => poolsAt(config.pools, ip).map(({ name }) => name))
    const text = `${ip.family} ${service.annotations[ALLOCATED_FROM_POOL]} ${pools.join(' ')}`
    if (selectors.length === 0) return text
    const matching = select(service.labels).map(([index]) => index)
    return `${text} ${matching.join()} ${sharingOf(service).key !== ''}`
  }
}

interface BgpNodes {
  readonly nodes: ReadonlyMap<string, Node>
  readonly shared: SharedEvaluations
}

class Announcements {
  readonly #configuration: Configuration
  readonly #nodes: readonly Node[]
  readonly #ignoreExcludeLabel: boolean
  readonly #selectNodes: (selectors: readonly LabelSelector[]) => Node[]
  /** By node selectors. */
  readonly #bgpNodes = new Map<string, BgpNodes>()

  constructor(configuration: Configuration, nodes: readonly Node[], ignoreExcludeLabel: boolean) {
    this.#configuration = configuration
    this.#nodes = nodes
    this.#ignoreExcludeLabel = ignoreExcludeLabel
    this.#selectNodes = indexByLabels(nodes, ({ labels }) => labels)
  }

  /** Returns whether a node announces the Service, which has one address. */
  has(service: Service): boolean {
    const { config, bgp } = this.#configuration
    const input = {
      service,
      config,
      endpoints: ENDPOINTS,
      ignoreExcludeLabel: this.#ignoreExcludeLabel,
    }
    if (findCandidates({ ...input, nodes: this.#nodes, self: '' }).candidates.length > 0)
      return true
    const selectors = addressesOf(service, config)
      .flatMap((it) => findAdvertisements(service, it, bgp.advertisements))
      .flatMap(({ spec }) => (spec.nodeSelectors?.length ? spec.nodeSelectors : [{}]))
    if (selectors.length === 0) return false
    const { advertisements: allAdvertisements, peers: allPeers } = bgp
    const ofBgp = {
      ...this.#findBgpNodes(selectors),
      allAdvertisements,
      allPeers,
      speakers: undefined,
    }
    return groupByReason({ ...input, ...ofBgp }) === undefined
  }

  /** Leaves out the nodes that no advertisement selects: thousands of tenants can each select one of hundreds. */
  #findBgpNodes(selectors: readonly LabelSelector[]): BgpNodes {
    return this.#bgpNodes.getOrInsertComputed(JSON.stringify(selectors), () => ({
      nodes: new Map(this.#selectNodes(selectors).map((it) => [it.name, it])),
      shared: new Map(),
    }))
  }
}
