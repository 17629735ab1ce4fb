/**
 * Why clients do not reach an address of a Service, or why it lacks one. The metric `bellwether_service_problem` exports them, and
 * the alerts follow from it. docs/reference/metrics.md is generated from the texts.
 */
import type { NOT_ANNOUNCED } from './not-announced.ts'

/** Those that not-announced.ts lacks. */
export const SERVICE_PROBLEMS = {
  pending: 'the Service has had no address since it was created',
  addressLost: 'it has had an address, and now has none',
  displaced: 'it works with other addresses, and would return to this one',
  requestNotMet: 'it keeps its address, because it cannot get what it requests',
  noInterface:
    'the elected node has none of the interfaces of the L2Advertisement, or they are down',
  onlyBgp: 'an L2Advertisement selects the address, but only BGP announces it',
  notForwarded: 'kube-proxy on the announcing node has no rules for the address',
  portRefused: 'a pod refuses connections to the first TCP port',
  addressConflict: 'another host uses the address',
} as const

export type ServiceProblemReason = keyof typeof SERVICE_PROBLEMS | keyof typeof NOT_ANNOUNCED

export interface ServiceProblem {
  /** `namespace/name`. */
  readonly service: string
  readonly reason: ServiceProblemReason
  readonly ip?: string | undefined
  readonly pool?: string | undefined
  /** The node that is the cause. */
  readonly member?: string | undefined
}
