/**
 * Reports the addresses that programs such as kube-vip and keepalived have put on this node, so that the controller assigns none of
 * them. The report also has those outside the pools: waiting Services get their addresses as soon as a pool is created.
 */
import { sendChanges } from '../../adapters/process/send-changes.ts'
import type { InterfaceAddress } from '../../core/config/crd/configuration-state.ts'
import { formatIp, includesIp, isLinkLocal } from '../../core/net/ip.ts'
import { DeadlineTimer } from '../../ports/deadline-timer.ts'
import type { MainThreadDeps } from '../deps.ts'
import type { MainContext } from './context.ts'

const INTERVAL_MS = 10_000
/** Time for which an address stays in the report after it was last seen. While it moves, no node has it. */
const KEPT_MS = 60_000
const MAX_ADDRESSES = 64

export function startInterfaceAddresses(
  { clock, host, options }: MainThreadDeps,
  { changes, table, configurationState }: MainContext,
): void {
  const seen = new Map<string, { readonly name: string; readonly at: number }>()
  let announcing: readonly string[] = []
  const publish = sendChanges(
    (interfaceAddresses: readonly InterfaceAddress[]) =>
      configurationState.extend({ interfaceAddresses }),
    [],
  )
  const timer = new DeadlineTimer(clock, update)

  function update(): void {
    timer.setDelay(INTERVAL_MS)
    const node = table.nodes.get(options.node)
    if (!node) return
    const now = clock.now()
    for (const { name: label, address } of host.listInterfaceAddresses()) {
      // keepalived can give an address a label such as `eth0:1`.
      const [name = label] = label.split(':')
      if (
        announcing.includes(name) &&
        !isLinkLocal(address) &&
        !includesIp(node.addresses, address)
      )
        seen.set(formatIp(address), { name, at: now })
    }
    for (const [ip, { at }] of seen) if (now - at >= KEPT_MS) seen.delete(ip)
    publish([...seen].slice(0, MAX_ADDRESSES).map(([ip, { name }]) => ({ ip, interface: name })))
  }

  changes.on('synced', update).on('interfaces', (names) => {
    announcing = names
    update()
  })
}
