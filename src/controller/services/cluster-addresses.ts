/** Addresses that nodes, external IPs and other load balancers use, and the Service CIDRs. */
import { isDeepStrictEqual } from 'node:util'
import type { InformerGroup } from '../../adapters/kubernetes/informer-group.ts'
import { parseInto } from '../../adapters/kubernetes/parse-into.ts'
import { parseNode, parseServiceCidr } from '../../core/config/kubernetes-objects.ts'
import type { Service } from '../../core/config/model.ts'
import type { Allocator } from '../../core/ipam/allocator.ts'
import { portsOf } from '../../core/ipam/ledger/sharing.ts'
import {
  SpecialAddresses,
  serviceCidrRange,
  usesOfNode,
  usesOfService,
} from '../../core/ipam/pools/special-addresses.ts'
import type { AddressUse, UnusableRange } from '../../core/ipam/pools/special-addresses.ts'
import { formatIp } from '../../core/net/ip.ts'
import type { Ip } from '../../core/net/ip.ts'
import type { Change } from '../../ports/cluster.ts'
import { NODES, SERVICE_CIDRS } from '../../ports/resources.ts'

export class ClusterAddresses {
  readonly #nodes = new Map<string, readonly AddressUse[]>()
  /** Only those that use an address. */
  readonly #services = new Map<string, readonly AddressUse[]>()
  readonly #serviceCidrs = new Map<string, readonly UnusableRange[]>()
  #usedAddresses: readonly UnusableRange[] = []
  #interfaceAddresses: readonly AddressUse[] = []
  /** Addresses that the allocator got last, as text. */
  #applied = ''
  /** Pools at the last `apply`; undefined after a change of the addresses. */
  #checkedPools: Allocator['pools']['byName'] | undefined

  constructor(informers: Pick<InformerGroup, 'watch'>) {
    const noting = (handle: (change: Change) => unknown) => (change: Change) => {
      const result = handle(change)
      if (result !== 'unchanged') this.#checkedPools = undefined
      return result
    }
    informers.watch(NODES, {}, noting(parseInto(this.#nodes, parseNodeUses)))
    informers.watch(
      SERVICE_CIDRS,
      { optional: true },
      noting(parseInto(this.#serviceCidrs, parseCidrs)),
    )
  }

  setService(service: Service, isServedByOther: boolean): void {
    const uses = usesOfService(service, isServedByOther)
    if (uses.length === 0) return this.deleteService(service.key)
    this.#services.set(service.key, uses)
    this.#checkedPools = undefined
  }

  /** Takes the addresses that speakers report as used. Returns whether they have changed. */
  setUsedAddresses(addresses: readonly UnusableRange[]): boolean {
    if (isDeepStrictEqual(addresses, this.#usedAddresses)) return false
    this.#usedAddresses = addresses
    this.#checkedPools = undefined
    return true
  }

  /** Takes the further addresses that speakers find on their nodes. Returns whether they have changed. */
  setInterfaceAddresses(uses: readonly AddressUse[]): boolean {
    if (isDeepStrictEqual(uses, this.#interfaceAddresses)) return false
    this.#interfaceAddresses = uses
    this.#checkedPools = undefined
    return true
  }

  deleteService(key: string): void {
    if (this.#services.delete(key)) this.#checkedPools = undefined
  }

  /**
   * Passes the addresses that are in pools to the allocator, if they have changed. Returns the former and present addresses
   * of other load balancers then: the stored grants there depend on the ports of gateways.
   */
  apply(allocator: Allocator): readonly Ip[] {
    if (this.#checkedPools === allocator.pools.byName) return []
    this.#checkedPools = allocator.pools.byName
    // Most load balancers and nodes have addresses that are in no pool.
    const all = [
      ...this.#nodes.values(),
      this.#interfaceAddresses,
      ...this.#services.values(),
    ].flat()
    const uses = all.filter(({ ip }) => allocator.pools.isInPool(ip))
    const cidrs = [...[...this.#serviceCidrs.values()].flat(), ...this.#usedAddresses]
    const texts = uses.map(
      ({ ip, description, other }) =>
        `${formatIp(ip)} ${description} ${other ? portsOf(other).join() : ''}`,
    )
    const text = [
      ...texts.sort(),
      ...cidrs.map(({ first, purpose }) => `${first} ${purpose}`),
    ].join()
    if (text === this.#applied) return []
    this.#applied = text
    const before = allocator.pools.special.uses
    allocator.pools.setSpecial(new SpecialAddresses(uses, cidrs))
    return [...before, ...uses].flatMap(({ ip, other }) => (other ? ip : []))
  }
}

function parseNodeUses(object: unknown): readonly AddressUse[] | undefined {
  const node = parseNode(object)
  return node && usesOfNode(node)
}

const parseCidrs = (object: unknown): readonly UnusableRange[] =>
  parseServiceCidr(object).flatMap(serviceCidrRange)
