/** The addresses that a node announces by one protocol. There can be thousands, so each is parsed and sorted only once. */
import { changeSorted, haveSameItems } from '../list-changes.ts'
import { memoize } from '../memoize.ts'
import { compareIp, parseIp } from './ip.ts'
import type { Ip } from './ip.ts'

export interface AnnouncedAddress {
  readonly service: string
  readonly ip: string
  readonly parsed: Ip
  /** As the L2Advertisements list them; `all` for BGP. */
  readonly interfaces: readonly string[] | 'all'
}

export const compareAnnounced = (a: AnnouncedAddress, b: AnnouncedAddress): number =>
  compareIp(a.parsed, b.parsed)

/** Returns each address of a sorted list once. */
export const listIps = memoize((sorted: readonly AnnouncedAddress[]): readonly string[] => {
  const ips: string[] = []
  for (const { ip } of sorted) if (ip !== ips[ips.length - 1]) ips.push(ip)
  return ips
})

export class AnnouncedAddresses {
  readonly #byService = new Map<string, readonly AnnouncedAddress[]>()
  /** As of the last read of `sorted`. The next two fields have the changes since then. */
  #sorted: readonly AnnouncedAddress[] = []
  readonly #added = new Set<AnnouncedAddress>()
  readonly #removed: AnnouncedAddress[] = []

  /** Each address once for each of its Services, in the order in which these were first announced. */
  get all(): readonly AnnouncedAddress[] {
    const all: AnnouncedAddress[] = []
    this.#byService.forEach((addresses) => addresses.forEach((it) => all.push(it)))
    return all
  }

  /** The same, sorted by address. */
  get sorted(): readonly AnnouncedAddress[] {
    if (this.#added.size + this.#removed.length === 0) return this.#sorted
    const changes = { added: [...this.#added], removed: this.#removed.splice(0) }
    this.#added.clear()
    return (this.#sorted = changeSorted(this.#sorted, changes, compareAnnounced))
  }

  /** Replaces the addresses of the Service. */
  set(
    service: string,
    ips: readonly string[],
    interfaces: AnnouncedAddress['interfaces'] = 'all',
  ): void {
    const before = this.#byService.get(service) ?? []
    const ipsBefore = before.map(({ ip }) => ip)
    if (haveSameItems(ipsBefore, ips) && before.every((it) => it.interfaces === interfaces)) return
    const after = ips.flatMap((ip) => {
      const parsed = parseIp(ip)
      return parsed ? { service, ip, parsed, interfaces } : []
    })
    for (const it of before) if (!this.#added.delete(it)) this.#removed.push(it)
    for (const it of after) this.#added.add(it)
    // `flatMap` reserves room for more items.
    if (after.length > 0) this.#byService.set(service, after.slice())
    else this.#byService.delete(service)
  }
}
