/** Texts about others that use an address of a Service, for events, conditions and reports. */
import type { Remedy } from './advice.ts'

export interface ConflictingHost {
  readonly ip: string
  readonly mac: string
  readonly interface: string
  /** `foreignHost` or `speaker`. */
  readonly kind: string
  /** Address of the other speaker. */
  readonly speaker?: string | undefined
}

export function describeConflict(conflict: ConflictingHost): string {
  const { ip, mac, interface: interfaceName, kind, speaker = '?' } = conflict
  const user =
    kind === 'foreignHost'
      ? 'used by a host that is not a speaker'
      : `announced by the node at ${speaker}`
  return `${ip} is also ${user}: MAC ${mac} on interface ${interfaceName}`
}

export const IF_PROXY_ARP =
  'if that host answers by proxy ARP on another network, set spec.interfaces of the L2Advertisement'

/** `text`: a result of `describeConflict`, or one that begins with it. */
export const conflictRemedy = (isForeignHost: boolean, text: string): Remedy =>
  isForeignHost
    ? `change the address of the host with ${/MAC \S+/.exec(text)?.[0] ?? 'this address'}, or remove the address from the IPAddressPool; ${IF_PROXY_ARP}`
    : 'open TCP and UDP port 7946 between the nodes, and set strictARP to true if kube-proxy uses IPVS'
