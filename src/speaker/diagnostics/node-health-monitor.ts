/** Checks the conntrack table and the address of this node regularly (core/diagnosis/node-health.ts). */
import type { Host } from '../../adapters/host.ts'
import { findFullConntrack, findReplacement } from '../../core/diagnosis/node-health.ts'
import { formatIp, parseIp } from '../../core/net/ip.ts'
import type { Clock } from '../../ports/clock.ts'
import type { Diagnosis } from './diagnosis.ts'

/** Shorter than the time after which gossip would blame a firewall. */
const CHECK_INTERVAL_MS = 4000

export interface NodeHealthDeps {
  readonly clock: Clock
  readonly host: Pick<Host, 'readFile' | 'listInterfaceAddresses'>
  readonly options: { readonly node: string; readonly bindAddress: string }
}

export function monitorNodeHealth(
  { clock, host, options: { node, bindAddress } }: NodeHealthDeps,
  diagnosis: Pick<Diagnosis, 'setProblem'>,
): void {
  const hadAddress = host
    .listInterfaceAddresses()
    .some(({ address }) => formatIp(address) === bindAddress)
  const own = hadAddress ? parseIp(bindAddress) : undefined
  const read = (name: string) => {
    try {
      return host.readFile(`/proc/sys/net/netfilter/nf_conntrack_${name}`)
    } catch {
      // A security policy can forbid it.
      return ''
    }
  }
  const check = () => {
    diagnosis.setProblem('ConntrackTableFull', findFullConntrack(read('count'), read('max')), node)
    const address = own && findReplacement(own, host.listInterfaceAddresses())
    diagnosis.setProblem('NodeAddressChanged', address && `${bindAddress} to ${address}`, node)
    clock.after(CHECK_INTERVAL_MS, check)
  }
  clock.after(CHECK_INTERVAL_MS, check)
}
