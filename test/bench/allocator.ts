/**
 * `node test/bench/allocator.ts`: CPU time of one allocation with 100, 10,000 and 100,000 allocated
 * addresses, compared with a plain Map of the same size.
 */
import type { Pool, Service } from '../../src/core/config/model.ts'
import { parseConfig } from '../../src/core/config/parse/config.ts'
import { Allocator } from '../../src/core/ipam/allocator.ts'
import { parseAddressRequest } from '../../src/core/ipam/address-request.ts'
import { AddressFinder } from '../../src/core/ipam/decision/find-addresses.ts'
import { newAllocation } from '../../src/core/ipam/ledger/ledger.ts'
import { claimantOf } from '../../src/core/ipam/ledger/sharing-conflicts.ts'
import { service as fakeService } from '../fakes/services.ts'

export const SIZES = [100, 10_000, 100_000] as const
/** Allocations per measurement: small sizes are repeated. */
const ALLOCATIONS = 200_000

/** CPU time per operation in microseconds. */
export interface AllocatorTimes {
  readonly size: number
  /** Allocate one address, from 0 to `size`. */
  readonly allocateUs: number
  /** Release a random address and allocate one, with `size` allocated. */
  readonly reallocateUs: number
  /** Add one entry to a Map, from 0 to `size`. */
  readonly mapSetUs: number
  /** Delete a random entry of a Map and add it again, with `size` entries. */
  readonly mapReplaceUs: number
}

/** A /8 of IPv4 and a /48 of IPv6: the size of a pool must not matter. */
const parsed = parseConfig({
  pools: [{ metadata: { name: 'p' }, spec: { addresses: ['10.0.0.0/8', 'fd00::/48'] } }],
  l2Advertisements: [],
})
const pools: ReadonlyMap<string, Pool> = parsed.ok ? parsed.config.pools : new Map()

function allocate(allocator: Allocator, service: Service): void {
  const parsed = parseAddressRequest(service)
  const found = parsed.ok ? new AddressFinder(allocator, service).findAll(parsed.request) : parsed
  if (!found.ok) throw new Error(`no address for ${service.key}`)
  allocator.ledger.put(newAllocation(allocator.ledger, claimantOf(service), found.ips, ''))
}

function fill(services: readonly Service[]): Allocator {
  const allocator = new Allocator()
  allocator.setPools(pools)
  for (const service of services) allocate(allocator, service)
  return allocator
}

function fillMap(services: readonly Service[]): Map<string, Service> {
  const map = new Map<string, Service>()
  for (const service of services) map.set(service.key, service)
  return map
}

/**
 * Returns the CPU time per operation, with garbage collection. Best of three: other processes only add time.
 */
function cpuUs(count: number, work: () => unknown): number {
  const times = [1, 2, 3].map(() => {
    const before = process.cpuUsage()
    work()
    const { user, system } = process.cpuUsage(before)
    return user + system
  })
  return Math.min(...times) / count
}

export function measureAllocator(): readonly AllocatorTimes[] {
  const largest = Array.from({ length: Math.max(...SIZES) }, (_, i) => fakeService(`s${i}`))
  fill(largest) // Warm-up: the first size must not include the time of the compiler.
  return SIZES.map((size) => {
    const services = largest.slice(0, size)
    const rounds = ALLOCATIONS / size
    const repeat = (work: () => unknown) => () => {
      for (let i = 0; i < rounds; i++) work()
    }
    const allocator = fill(services)
    /** Visits the services in pseudo-random order. */
    const shuffled = (work: (service: Service) => void) => () => {
      for (let i = 0, at = 0; i < ALLOCATIONS; i++, at = (at + 7919) % size) {
        const service = services[at]
        if (service) work(service)
      }
    }
    const reallocate = shuffled((service) => {
      allocator.ledger.release(service.key)
      allocate(allocator, service)
    })
    const map = fillMap(services)
    const replace = shuffled((service) => {
      map.delete(service.key)
      map.set(service.key, service)
    })
    return {
      size,
      allocateUs: cpuUs(
        ALLOCATIONS,
        repeat(() => fill(services)),
      ),
      reallocateUs: cpuUs(ALLOCATIONS, reallocate),
      mapSetUs: cpuUs(
        ALLOCATIONS,
        repeat(() => fillMap(services)),
      ),
      mapReplaceUs: cpuUs(ALLOCATIONS, replace),
    }
  })
}

if (import.meta.main) {
  for (const times of measureAllocator()) {
    console.log(
      `${times.size} addresses: allocate ${times.allocateUs.toFixed(2)} µs (Map: ${times.mapSetUs.toFixed(2)}), ` +
        `release and allocate ${times.reallocateUs.toFixed(2)} µs (Map: ${times.mapReplaceUs.toFixed(2)})`,
    )
  }
}
