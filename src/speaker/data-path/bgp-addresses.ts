/** Follows the addresses that any node may announce by BGP, and whose connections are searched. */
import { isDeepStrictEqual } from 'node:util'
import type { Steps } from '../../core/steps.ts'
import { findReceivers, groupBySessions } from '../../core/bgp/forwarded-addresses.ts'
import type { NodeBgpConfig } from '../../core/bgp/node-config.ts'
import { findAdvertisements, findChangedPools } from '../../core/bgp/selection.ts'
import type { Announcement } from '../../core/data-path/plan/likely-nodes.ts'
import { familyOf, formatIp } from '../../core/net/ip.ts'
import type { Family } from '../../core/net/ip.ts'
import type { CandidateTable } from '../kubernetes/candidate-table.ts'

type Table = Pick<CandidateTable, 'find' | 'addressesOf' | 'keys' | 'keysInPools'>

export class BgpAddresses {
  readonly #table: Table
  /** Undefined: BGP is not in use. */
  #config: NodeBgpConfig | undefined
  readonly #byService = new Map<string, readonly (Announcement & { readonly ip: string })[]>()
  readonly #byIp = new Map<string, readonly Announcement[]>()
  /** Number of announcements by family. */
  #counts = { 4: 0, 6: 0 }
  readonly #changedServices = new Set<string>()
  #changedIps = new Set<string>()

  constructor(table: Table) {
    this.#table = table
  }

  /** One announcement for each Service on the address, as of the last `update`. */
  get byIp(): ReadonlyMap<string, readonly Announcement[]> {
    return this.#byIp
  }

  get families(): Family[] {
    return ([4, 6] as const).filter((family) => this.#counts[family] > 0)
  }

  setConfig(config: NodeBgpConfig | undefined): void {
    const [before, table] = [this.#config, this.#table]
    this.#config = config
    if (!config) {
      this.#byService.clear()
      this.#byIp.clear()
      this.#counts = { 4: 0, 6: 0 }
    } else if (!before || hasOtherReceivers(before, config)) this.setChanged(table.keys())
    else {
      const pools = findChangedPools(before.allAdvertisements, config.allAdvertisements)
      this.setChanged(table.keysInPools(pools))
    }
  }

  setChanged(services: Iterable<string>): void {
    if (this.#config) for (const service of services) this.#changedServices.add(service)
  }

  /** Reads the changed Services. */
  *update(): Steps {
    for (const key of this.#changedServices) {
      this.#changedServices.delete(key)
      for (const old of this.#byService.get(key) ?? [])
        this.#edit(old.ip, (all) => all.filter((it) => it !== old))
      const found = this.#config ? findAddresses(this.#table, key, this.#config) : []
      for (const it of found) this.#edit(it.ip, (all) => [...all, it])
      if (found.length > 0) this.#byService.set(key, found)
      else this.#byService.delete(key)
      yield
    }
  }

  /** Returns the addresses of the Services that `update` has read since the last call. */
  takeChanged(): ReadonlySet<string> {
    const ips = this.#changedIps
    this.#changedIps = new Set()
    return ips
  }

  #edit(ip: string, edit: (all: readonly Announcement[]) => readonly Announcement[]): void {
    const before = this.#byIp.get(ip) ?? []
    const after = edit(before)
    if (after.length > 0) this.#byIp.set(ip, after)
    else this.#byIp.delete(ip)
    this.#counts[familyOf(ip)] += after.length - before.length
    this.#changedIps.add(ip)
  }
}

/** Returns whether a change of the peers turns forwarding on or off for an advertisement. */
function hasOtherReceivers(before: NodeBgpConfig, after: NodeBgpConfig): boolean {
  if (before.allPeers === after.allPeers) return false
  return [...groupBySessions(after.allAdvertisements).values()].some((group) => {
    const first = group.slice(0, 1)
    return !isDeepStrictEqual(
      findReceivers(first, before.allPeers),
      findReceivers(first, after.allPeers),
    )
  })
}

/** Returns the addresses of a Service whose connections are searched. */
function findAddresses(table: Table, key: string, config: NodeBgpConfig) {
  const { service, endpoints = [] } = table.find(key) ?? {}
  if (!service) return []
  const isLocal = service.externalTrafficPolicy === 'Local'
  const podNodes = isLocal ? endpoints.flatMap(({ nodeName }) => nodeName ?? []) : undefined
  return table.addressesOf(key).flatMap((address) => {
    const own = findAdvertisements(service, address, config.allAdvertisements)
    const { hasPeer, inVrf } = findReceivers(own, config.allPeers)
    if (!hasPeer || inVrf !== undefined) return []
    return { ip: formatIp(address.ip), advertisements: own.map(({ name }) => name), podNodes }
  })
}
