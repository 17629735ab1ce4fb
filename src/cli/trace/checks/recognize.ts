/** Finds the connections of the plugin among those that the nodes have seen. A NAT can change their address and their ports. */
import { findFlows } from './flows.ts'
import type { Flow } from './flows.ts'
import { isConnected } from './observations.ts'
import type { Client, Observations, Outcome } from './observations.ts'

/** Among more connections, one can have the port of the plugin by chance. */
const MAX_FLOWS_FOR_ONE_PORT = 10

export interface Recognized {
  readonly outcome: Outcome
  /** Undefined: no connection can be this one. */
  readonly flow: Flow | undefined
  /** `outcome`: it has only ended in the same way, and can be that of another client. */
  readonly by: 'address' | 'port' | 'outcome'
}

/** Returns one result for each attempt. */
export function recognize(seen: Observations, { ip, attempts, isOnLink }: Client): Recognized[] {
  const flows = findFlows(seen)
  const withOwnPort = flows.filter(({ port }) => attempts.some((it) => it.port === port))
  const byAddress = Map.groupBy(withOwnPort, (it) => it.ip)
  const direct = byAddress.get(ip ?? '')
  const isRare = attempts.length > 1 || flows.length <= MAX_FLOWS_FOR_ONE_PORT
  const own =
    direct ?? [...byAddress.values()].find(({ length }) => isRare && length === attempts.length)
  return attempts.map(({ port, outcome }, i) => {
    if (own)
      return { outcome, flow: own.find((it) => it.port === port), by: direct ? 'address' : 'port' }
    // On the segment of the address, only an answer suggests a NAT.
    const similar =
      isOnLink && !isConnected(outcome) ? [] : flows.filter((it) => canEndWith(it, outcome))
    return { outcome, flow: similar[i % similar.length], by: 'outcome' }
  })
}

function canEndWith({ front }: Flow, outcome: Outcome): boolean {
  if (!front.requests.some(({ direction }) => direction === 'in')) return false
  if (isConnected(outcome)) return front.replies.length + front.acks.length > 0
  return front.acks.length === 0 && (outcome !== 'refused' || front.refusals.length > 0)
}
