/** Checks regularly whether this node forwards its addresses (core/diagnosis/forwarding-monitor.ts). */
import { ForwardingMonitor } from '../../core/diagnosis/forwarding-monitor.ts'
import type { ForwardingResults } from '../../core/diagnosis/forwarding-monitor.ts'
import { findCheckPort } from '../../core/election/new-addresses.ts'
import type { AnnouncedVip } from '../../core/layer2/vip-table.ts'
import { formatIp } from '../../core/net/ip.ts'
import type { Clock } from '../../ports/clock.ts'
import { DeadlineTimer } from '../../ports/deadline-timer.ts'
import type { CandidateTable } from '../kubernetes/candidate-table.ts'
import type { OwnerTable } from '../kubernetes/owner-table.ts'
import type { DeadNodes } from '../messages/messages.ts'

export interface AddressMonitorDeps {
  readonly clock: Clock
  readonly self: string
  readonly owners: Pick<OwnerTable, 'all' | 'onAddress'>
  readonly table: Pick<CandidateTable, 'find' | 'keys'>
  /** Answered by `setResults`. */
  readonly check: (vips: readonly AnnouncedVip[]) => void
  /** False if another program than kube-proxy forwards to Services, or not known yet. */
  readonly isProxied: () => boolean
  /** Takes the addresses that this node does not forward. */
  readonly onChange: (unforwarded: ReadonlySet<string>) => void
}

export class AddressMonitor {
  readonly #deps: AddressMonitorDeps
  readonly #monitor = new ForwardingMonitor()
  readonly #timer: DeadlineTimer
  /** One of the addresses has answered this node. */
  #isReachable = false
  /** Ports by address. */
  readonly #checkedPorts = new Map<string, number>()
  readonly #refused = new Set<string>()
  #dead: ReadonlySet<string> = new Set()

  constructor(deps: AddressMonitorDeps) {
    this.#deps = deps
    this.#timer = new DeadlineTimer(deps.clock, () => this.#check())
  }

  /** TCP ports that the pods refuse, by address of this node. */
  get refusedPorts(): Readonly<Record<string, number>> {
    const own = this.#ownServices()
    const refused = [...this.#refused].filter((ip) => own.has(ip))
    return Object.fromEntries(refused.map((ip) => [ip, this.#checkedPorts.get(ip) ?? 0]))
  }

  /** The Services are known. */
  start(): void {
    this.#timer.setDelay(0)
  }

  setDeadNodes({ nodes }: DeadNodes): void {
    this.#dead = new Set(nodes.map(({ node }) => node))
  }

  setResults(results: ForwardingResults): void {
    const { clock, isProxied, onChange } = this.#deps
    for (const [ip, result] of results) {
      if (result === 'refused') this.#refused.add(ip)
      else this.#refused.delete(ip)
      this.#isReachable ||= result === 'forwarded' || result === 'refused'
    }
    if (!isProxied()) return
    if (this.#monitor.update(clock.now(), results)) onChange(this.#monitor.unforwarded)
    this.#timer.setDelay(this.#monitor.intervalMs)
  }

  #check(): void {
    const { clock, owners, table, check } = this.#deps
    const services = this.#ownServices()
    const round = this.#monitor.nextRound(
      clock.now(),
      [...services.keys()],
      (ip) => owners.onAddress(ip).length > 0,
    )
    const vips = round.flatMap((ip): AnnouncedVip[] => {
      const key = services.get(ip) ?? owners.onAddress(ip)[0]?.service ?? ''
      const { service, endpoints = [] } = table.find(key) ?? {}
      const checkPort = service && findCheckPort(service)
      if (checkPort === undefined) return []
      // A SYN to a pod on a dead node waits in the kernel, like one without rules.
      if (endpoints.some(({ ready, nodeName = '' }) => ready && this.#dead.has(nodeName))) return []
      this.#checkedPorts.set(ip, checkPort)
      return [{ ip, interfaces: 'all', checkPort }]
    })
    if (vips.length > 0) check(vips)
    this.#timer.setDelay(this.#monitor.intervalMs)
  }

  /** Returns a Service for each address of this node. Until one has answered, any will do: it may have none yet. */
  #ownServices(): ReadonlyMap<string, string> {
    const { owners, table, self } = this.#deps
    const own = owners.all.filter(({ owner }) => owner === self)
    if (own.length > 0 || this.#isReachable) {
      return new Map(own.map(({ ip, service }) => [ip, service]))
    }
    const addresses = [...table.keys()].flatMap((key) =>
      (table.find(key)?.service.ips ?? []).map((ip) => [formatIp(ip), key] as const),
    )
    return new Map(addresses)
  }
}
