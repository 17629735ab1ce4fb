/** Writes the rules for pings, closed ports and egress (core/data-path/rules/own-addresses.ts). Runs `nft` and `conntrack`. */
import { buildAddressChanges, buildOwnAddresses } from '../core/data-path/rules/own-addresses.ts'
import type { OwnAddresses } from '../core/data-path/rules/own-addresses.ts'
import { FAMILIES, isOf } from '../core/data-path/rules/tables.ts'
import { findChangedItems } from '../core/list-changes.ts'
import type { Log } from '../ports/log.ts'
import { coalesce } from './coalesce.ts'
import { EgressFlows } from './egress-flows.ts'
import { deleteConntrackEntries, runScript, runTool } from './run-tool.ts'

const PINGS = { ip: ['-f', 'ipv4', '-p', 'icmp'], ip6: ['-f', 'ipv6', '-p', 'icmpv6'] } as const

/** Only a result of `applyAddressChanges` shares a list with the message before. A whole message must renew all elements, even if it is equal. */
const isChangeOf = (before: OwnAddresses, after: OwnAddresses): boolean =>
  before.interfaces === after.interfaces

export class OwnAddressRules {
  readonly #log: Log
  readonly #egressFlows: EgressFlows
  /** The last message that the kernel has accepted from this process. */
  #own: OwnAddresses | undefined
  /** False during a write, and after a failed one. */
  #isInKernel = false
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
    const before = isLost ? undefined : this.#own
    const changes = findChangedItems(before?.addresses ?? [], own.addresses)
    const isPartial = this.#isInKernel && before && isChangeOf(before, own)
    this.#isInKernel = false
    if (!isPartial || (await runTool('nft', ['-f', '-'], buildAddressChanges(changes))).code !== 0)
      await this.#egressFlows.record(own.egress, () => runScript(buildOwnAddresses(own)))
    this.#own = own
    this.#isInKernel = true
    for (const ip of changes.added) this.#added.add(ip)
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
