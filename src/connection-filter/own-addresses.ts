/** Writes the rules for pings, closed ports and egress (core/data-path/rules/own-addresses.ts). Runs `nft` and `conntrack`. */
import { buildOwnAddresses } from '../core/data-path/rules/own-addresses.ts'
import type { OwnAddresses } from '../core/data-path/rules/own-addresses.ts'
import { FAMILIES, isOf } from '../core/data-path/rules/tables.ts'
import type { Log } from '../ports/log.ts'
import { coalesce } from './coalesce.ts'
import { EgressFlows } from './egress-flows.ts'
import { deleteConntrackEntries, runScript, runTool } from './run-tool.ts'

const PINGS = { ip: ['-f', 'ipv4', '-p', 'icmp'], ip6: ['-f', 'ipv6', '-p', 'icmpv6'] } as const

export class OwnAddressRules {
  readonly #log: Log
  readonly #egressFlows: EgressFlows
  #addresses: ReadonlySet<string> = new Set()
  /** Added since the last search for pings began. */
  #added = new Set<string>()
  readonly #scheduleSearch = coalesce(async () => {
    await this.#egressFlows.deleteStale()
    await this.#forgetPings()
  })

  constructor(log: Log) {
    this.#log = log
    this.#egressFlows = new EgressFlows(log)
  }

  /** `isLost`: the kernel has lost the previous addresses. Rejects if `nft` fails. */
  async write(own: OwnAddresses, isLost: boolean): Promise<void> {
    await this.#egressFlows.record(own.egress, () => runScript(buildOwnAddresses(own)))
    for (const ip of own.addresses) if (isLost || !this.#addresses.has(ip)) this.#added.add(ip)
    this.#addresses = new Set(own.addresses)
    // `conntrack` reads the whole table: the speaker does not wait for it.
    void this.#scheduleSearch()
  }

  /** conntrack translates a flow at its first packet. A ping that began before the rules would fail for as long as it runs. */
  async #forgetPings(): Promise<void> {
    const added = [...this.#added]
    this.#added = new Set()
    for (const family of FAMILIES) {
      const ips = added.filter(isOf(family))
      if (ips.length === 0) continue
      const pings = PINGS[family.family]
      const { output } = await runTool('conntrack', ['-L', ...pings])
      // Without translation, the reply would come from the address itself.
      for (const ip of ips.filter((it) => output.includes(`[UNREPLIED] src=${it} `))) {
        const error = await deleteConntrackEntries([...pings, '--dst', ip, '--reply-src', ip])
        if (error !== undefined) this.#log.warn('conntrack-delete-failed', { address: ip, error })
      }
    }
  }
}
