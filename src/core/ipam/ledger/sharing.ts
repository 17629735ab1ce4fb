/**
 * Rules for Services that share an address (MetalLB internal/allocator, checkSharing), and an index of shared
 * addresses.
 */
import { isDeepStrictEqual } from 'node:util'
import { ALLOW_SHARED_IP, readAnnotation } from '../../config/annotations.ts'
import type { Service } from '../../config/model.ts'
import { Counts } from '../../counts.ts'
import { formatList } from '../../format-list.ts'
import { memoize } from '../../memoize.ts'
import type { Ip } from '../../net/ip.ts'
import { ipKey } from '../pools/address-index.ts'
import type { AddressKey } from '../pools/address-index.ts'

export interface Sharing {
  /** Sharing key; '': the Service shares its address with no other. */
  readonly key: string
  /** Selector of the Service if its externalTrafficPolicy is Local: both must have the same backends. */
  readonly backend: string
  /** Sorted, such as `TCP/80`. */
  readonly ports: readonly string[]
}

/** The part of its `Sharing` that a Service may use on an address (grants.ts). */
export interface Grant {
  /** Key and backend are granted. */
  readonly hasKey: boolean
  readonly ports: readonly string[]
}

export const isFullGrant = ({ hasKey, ports }: Grant, sharing: Sharing): boolean =>
  hasKey && ports.length === sharing.ports.length

/** Without a sharing key, backend and ports are irrelevant. */
export const NOT_SHARED: Sharing = { key: '', backend: '', ports: [] }

/**
 * Sharing key of Services of OpenELB, which share an address without a key if one of them requests it. No
 * annotation can have this value, because `readAnnotation` removes the space.
 */
const OPENELB_KEY = ' openelb'

export function sharingOf(service: Service): Sharing {
  const implicit = service.openelb ? OPENELB_KEY : ''
  const key = readAnnotation(service.annotations, ALLOW_SHARED_IP) ?? implicit
  if (key === '') return NOT_SHARED
  return { key, backend: backendOf(service), ports: portsOf(service).sort() }
}

/** Includes backend and ports of a Service without a key: former sharers or a gateway can be on its address. */
export const fullSharingOf = memoize((service: Service): Sharing => {
  const sharing = sharingOf(service)
  if (sharing !== NOT_SHARED) return sharing
  return { key: '', backend: backendOf(service), ports: portsOf(service).sort() }
})

export function backendOf({ selector, externalTrafficPolicy }: Service): string {
  if (externalTrafficPolicy !== 'Local') return ''
  const labels = Object.entries(selector).map(([label, value]) => `${label}=${value}`)
  return labels.sort().join(',')
}

export const portsOf = ({ ports }: Service): string[] =>
  ports.map(({ protocol, port }) => `${protocol}/${port}`)

/** Rules for the search of an address: a Service of OpenELB shares only one that it requests. */
export const searchSharingOf = (sharing: Sharing): Sharing =>
  sharing.key === OPENELB_KEY ? NOT_SHARED : sharing

/**
 * Returns true if both Services keep an address that they have already, whatever the rules say: OpenELB never
 * takes one back.
 */
export const keepsSharedAddress = (a: Sharing, b: Sharing): boolean =>
  a.key === OPENELB_KEY || b.key === OPENELB_KEY

/** Returns why two Services may not share an address, or undefined if they may. */
export const sharingConflict = (holder: Sharing, newcomer: Sharing): string | undefined =>
  keyConflict(holder, newcomer) ?? portConflict(commonPorts(holder.ports, newcomer.ports))

export const portConflict = (common: readonly string[]): string | undefined =>
  common.length > 0 ? `port ${formatList(common)} is in use` : undefined

/** Compares keys and backends. */
export function keyConflict(holder: Sharing, newcomer: Sharing): string | undefined {
  if (holder.key === '' || newcomer.key === '') {
    const who =
      holder.key !== ''
        ? 'this Service has no'
        : newcomer.key !== ''
          ? 'that Service has no'
          : 'neither Service has'
    return `not shared (${who} metallb.io/allow-shared-ip)`
  }
  // The key lets any Service share the address: messages must not contain it.
  if (holder.key !== newcomer.key) return 'it has another sharing key'
  if (holder.backend !== newcomer.backend) {
    return 'externalTrafficPolicy Local needs the same selector on both'
  }
  return undefined
}

const toPortSet = memoize((ports: readonly string[]) => new Set(ports))

/** A Service can have thousands of ports: reads only the shorter list, and caches a set of the other one. */
export function commonPorts(a: readonly string[], b: readonly string[]): readonly string[] {
  if (a.length === 1 && b.length === 1) return a[0] === b[0] ? a : NOT_SHARED.ports
  const set = toPortSet(a.length < b.length ? b : a)
  const short = a.length < b.length ? a : b
  return short.filter((port) => set.has(port))
}

export function withoutPorts(
  ports: readonly string[],
  others: readonly string[],
): readonly string[] {
  const common = new Set(commonPorts(ports, others))
  return ports.filter((port) => !common.has(port))
}

/** `service`: its key. */
export const namespaceOf = (service: string): string => service.slice(0, service.indexOf('/'))

export const sameSharing = (a: Sharing, b: Sharing): boolean => a === b || isDeepStrictEqual(a, b)

/** Addresses of one sharing key. */
class KeyAddresses {
  /** `holders`: number of the key's Services on the address. */
  readonly byAddress = new Map<AddressKey, { readonly ip: Ip; holders: number }>()
  /** By port: number of addresses on which it is in use. */
  readonly ports = new Counts()
}

/**
 * Addresses by sharing key. Narrows the search for an address that a Service may share; `sharingConflict`
 * decides.
 */
export class SharingIndex {
  readonly #keys = new Map<string, KeyAddresses>()

  add(ip: Ip, { key, ports }: Omit<Sharing, 'backend'>): void {
    if (key === '') return
    const addresses = this.#keys.get(key) ?? new KeyAddresses()
    this.#keys.set(key, addresses)
    const shared = addresses.byAddress.get(ipKey(ip)) ?? { ip, holders: 0 }
    addresses.byAddress.set(ipKey(ip), shared)
    shared.holders++
    for (const port of ports) addresses.ports.add(port, 1)
  }

  remove(ip: Ip, { key, ports }: Omit<Sharing, 'backend'>): void {
    const addresses = this.#keys.get(key)
    const shared = addresses?.byAddress.get(ipKey(ip))
    if (!addresses || !shared) return
    shared.holders--
    if (shared.holders === 0) addresses.byAddress.delete(ipKey(ip))
    if (addresses.byAddress.size === 0) this.#keys.delete(key)
    for (const port of ports) addresses.ports.add(port, -1)
  }

  addresses(key: string): readonly Ip[] {
    return [...(this.#keys.get(key)?.byAddress.values() ?? [])].map(({ ip }) => ip)
  }

  /** Returns the addresses of the key; none if one of the ports is in use on all of them. */
  candidates({ key, ports }: Sharing): readonly Ip[] {
    const addresses = this.#keys.get(key)
    if (!addresses) return []
    const isFull = ports.some((port) => addresses.ports.get(port) >= addresses.byAddress.size)
    return isFull ? [] : this.addresses(key)
  }
}
