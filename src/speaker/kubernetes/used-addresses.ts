/**
 * Addresses of pools that something outside the cluster uses: the default gateways of this node, and hosts that replied to
 * the probe of a new address. The controller learns them from the ConfigurationState, and assigns none of them.
 */
import { sendChanges } from '../../adapters/process/send-changes.ts'
import type { UsedAddress } from '../../core/config/crd/configuration-state.ts'
import type { Config } from '../../core/config/model.ts'
import { isInPool } from '../../core/election/candidates/service-addresses.ts'
import { formatIp } from '../../core/net/ip.ts'
import type { Ip } from '../../core/net/ip.ts'
import { parseDefaultGateways } from '../../core/net/route-table.ts'
import type { Clock } from '../../ports/clock.ts'
import { DeadlineTimer } from '../../ports/deadline-timer.ts'
import type { AddressConflict } from '../messages/messages.ts'

/** A host that was found may still turn out to be a node, whose kernel replies late. */
const CONFIRM_MS = 1000
/** A host that replies for more addresses is a router with proxy ARP: it would reply for all others, too. */
const MAX_PER_HOST = 3
/** Time between two looks at the routes. */
const ROUTES_INTERVAL_MS = 10_000

export interface UsedAddressesDeps {
  readonly clock: Clock
  readonly getConfig: () => Config | undefined
  /** See core/election/reply/in-service.ts. */
  readonly isInService: (ip: string) => boolean
  readonly putInService: (ip: string) => void
  readonly publish: (addresses: readonly UsedAddress[]) => void
  /** Returns the contents of a file of this host. */
  readonly read: (file: string) => string
}

export class UsedAddresses {
  readonly #deps: UsedAddressesDeps
  #hosts: readonly AddressConflict[] = []
  /** MACs of routers with proxy ARP. */
  readonly #proxies = new Set<string>()
  #gateways: readonly Ip[] = []
  #readAt = -Infinity
  #confirmAt = -Infinity
  readonly #timer: DeadlineTimer
  readonly #publish: UsedAddressesDeps['publish']

  constructor(deps: UsedAddressesDeps) {
    this.#deps = deps
    this.#publish = sendChanges(deps.publish, [])
    this.#timer = new DeadlineTimer(deps.clock, () => this.update())
  }

  /** Takes all current conflicts. */
  setConflicts(conflicts: readonly AddressConflict[]): void {
    const known = new Set(this.#hosts.map(({ ip }) => ip))
    this.#hosts = conflicts.filter(({ isPrior }) => isPrior)
    const isNew = this.#hosts.some(({ ip }) => !known.has(ip))
    if (isNew) this.#confirmAt = this.#deps.clock.now() + CONFIRM_MS
    this.#timer.set(this.#confirmAt)
  }

  /** Call it after each change of pools or Services. */
  update(): void {
    const { clock, isInService, putInService } = this.#deps
    if (clock.now() < this.#confirmAt) return
    for (const [mac, conflicts] of Map.groupBy(this.#hosts, (it) => it.mac)) {
      if (new Set(conflicts.map(({ ip }) => ip)).size > MAX_PER_HOST) this.#proxies.add(mac)
    }
    for (const { ip, mac } of this.#hosts) if (this.#proxies.has(mac)) putInService(ip)
    // Another node may have announced an address since this one has lost it.
    const hosts = this.#hosts.filter(({ ip, mac }) => !this.#proxies.has(mac) && !isInService(ip))
    const byIp = new Map(hosts.map(({ ip, mac }) => [ip, { ip, mac }]))
    const gateways = this.#findGateways().filter((ip) => !byIp.has(ip))
    const addresses = [...gateways.map((ip) => ({ ip })), ...byIp.values()]
    this.#publish(addresses)
    this.#timer.setDelay(ROUTES_INTERVAL_MS)
  }

  /** Returns the default gateways of this host that are in a pool. */
  #findGateways(): readonly string[] {
    const { clock, getConfig, read } = this.#deps
    if (clock.now() - this.#readAt >= ROUTES_INTERVAL_MS) {
      this.#readAt = clock.now()
      this.#gateways = parseDefaultGateways(read('/proc/net/route'), read('/proc/net/ipv6_route'))
    }
    const config = getConfig()
    const inPools = this.#gateways.filter((ip) => config && isInPool(ip, config))
    return [...new Set(inPools.map(formatIp))].sort()
  }
}
