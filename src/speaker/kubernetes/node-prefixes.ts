/**
 * IPv6 prefixes of this node for pools that need one (core/config/parse/pool-prefix.ts). The controller learns them from the
 * ConfigurationState.
 */
import { sendChanges } from '../../adapters/process/send-changes.ts'
import type { InterfacePrefix } from '../../core/config/crd/configuration-state.ts'
import type { Config } from '../../core/config/model.ts'
import { PrefixHistory, parseGlobalPrefixes } from '../../core/config/interface-prefixes.ts'
import { memoize } from '../../core/memoize.ts'
import { formatPrefix } from '../../core/wire/bgp/prefix.ts'
import type { Clock } from '../../ports/clock.ts'
import { DeadlineTimer } from '../../ports/deadline-timer.ts'

const INTERVAL_MS = 2000

const prefixesOf = memoize(({ pools }: Config) =>
  [...pools.values()].map(({ prefix }) => prefix).filter((it) => it !== undefined),
)

export interface NodePrefixesDeps {
  readonly clock: Clock
  readonly getConfig: () => Config | undefined
  readonly publish: (prefixes: readonly InterfacePrefix[]) => void
  /** Returns the addresses of this host, as `/proc/net/if_inet6` has them. */
  readonly read: () => string
}

export class NodePrefixes {
  readonly #deps: NodePrefixesDeps
  readonly #history = new PrefixHistory()
  readonly #timer: DeadlineTimer
  readonly #publish: NodePrefixesDeps['publish']
  #outdatedNodes: string[] = []

  constructor(deps: NodePrefixesDeps) {
    this.#deps = deps
    this.#publish = sendChanges(deps.publish, [])
    this.#timer = new DeadlineTimer(deps.clock, () => this.update())
  }

  /** Takes the other nodes whose speakers have lost the API server, for the next update. */
  setOutdatedNodes(nodes: string[]): void {
    this.#outdatedNodes = nodes
  }

  /** Call it after each change of pools. */
  update(): void {
    const { getConfig, read } = this.#deps
    const config = getConfig()
    const pools = config ? prefixesOf(config) : []
    const names = [...new Set(pools.map((it) => it.interface))].sort()
    if (names.length > 0) {
      const used = new Set(pools.flatMap(({ network }) => network ?? []).map(formatPrefix))
      this.#history.update(parseGlobalPrefixes(read()), used)
      this.#timer.setDelay(INTERVAL_MS)
    }
    const prefixes = names.flatMap((name) => this.#history.newest(name) ?? [])
    const outdated = this.#outdatedNodes.length > 0 && { outdatedNodes: this.#outdatedNodes }
    this.#publish(prefixes.map((it) => ({ ...it, ...outdated })))
  }
}
