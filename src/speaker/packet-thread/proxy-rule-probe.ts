/** Checks once whether this node forwards some VIPs, for ProxyRuleMonitor. */
import type { ProxyRuleResult, ProxyRuleResults } from '../../core/diagnosis/proxy-rule-monitor.ts'
import type { Ip } from '../../core/net/ip.ts'
import { isDirectlyConnected } from '../../core/net/links.ts'
import type { LinkTable } from '../../core/net/links.ts'
import type { Vip } from '../../core/layer2/vip-table.ts'
import type { NeighborState } from '../../core/wire/neighbor.ts'
import type { ProxyRuleTests, TestConnection } from './kernel.ts'

/** After 200 ms, the kernel would complete the connection, and the application notice it. */
const MAX_OPEN_MS = 150

export class ProxyRuleProbe {
  #open: readonly { readonly vip: Vip; readonly connection: TestConnection }[] = []
  #closeAt = Infinity
  readonly #tests: ProxyRuleTests

  constructor(tests: ProxyRuleTests) {
    this.#tests = tests
  }

  /** When to call `finish`; Infinity: nothing is open. */
  get nextDeadline(): number {
    return this.#closeAt
  }

  start(now: number, vips: readonly Vip[]): void {
    for (const { connection } of this.#open) connection.close()
    this.#open = vips.map((vip) => {
      return { vip, connection: this.#tests.connect(vip.ip, vip.checkPort ?? 0) }
    })
    this.#closeAt = now + MAX_OPEN_MS
  }

  finish({ addresses }: Pick<LinkTable, 'addresses'>): ProxyRuleResults {
    const results = this.#open.map(({ vip: { ip, text }, connection }) => {
      const neighbor = this.#tests.findNeighbor(ip, addresses)
      const result = readResult(connection, neighbor, ip, addresses)
      connection.close()
      return [text, result] as const
    })
    this.#open = []
    this.#closeAt = Infinity
    return results
  }
}

/**
 * Without rules, the kernel looks for the address on the segment, and the SYN waits for that. The neighbor entry alone shows
 * nothing: each packet of a client that kube-proxy does not translate, such as a ping, makes the same entry.
 */
const isUntranslated = (connection: TestConnection, neighbor: NeighborState | undefined): boolean =>
  neighbor === 'incomplete' && connection.isQueued() && !connection.isAnswered()

function readResult(
  connection: TestConnection,
  neighbor: NeighborState | undefined,
  ip: Ip,
  addresses: LinkTable['addresses'],
): ProxyRuleResult {
  if (isUntranslated(connection, neighbor)) return 'missing'
  // Another node can have got the SYN, and forwarded it.
  if (neighbor === 'valid' || !isDirectlyConnected(ip, addresses))
    return connection.isAnswered() ? 'answered' : 'unknown'
  if (connection.isRefused()) return 'refused'
  if (connection.isAnswered()) return 'forwarded'
  // Many packets of clients can have pushed the SYN out of the queue.
  return neighbor === 'incomplete' ? 'unknown' : 'unanswered'
}
