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

/** The kernel of a node answers for the addresses on its interfaces, with the same MAC address as its speaker. */
export const FIND_INTERFACE =
  'find the interface of that node that has the address (ip address): for kube-ipvs0, set strictARP of kube-proxy to true; any other has it from another program'

/** `text`: a result of `describeConflict`, or one that begins with it. */
export const conflictRemedy = (isForeignHost: boolean, text: string): Remedy =>
  isForeignHost
    ? `change the address of the host with ${/MAC \S+/.exec(text)?.[0] ?? 'this address'}, or remove the address from the IPAddressPool; ${IF_PROXY_ARP}`
    : `run kubectl bellwether members; if the speakers agree, ${FIND_INTERFACE}`
