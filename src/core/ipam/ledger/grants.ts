/**
 * Who must leave an address that Services may no longer share.
 *
 * One rule: the grants on an address never conflict. A Service is granted its sharing key, and each of its ports, if no grant of
 * another Service there is against it. A Service that lacks a part of its grant is the one that leaves (holds.ts). So a Service
 * that has not changed never moves for one that has.
 *
 * A grant covers only what the Service uses now. If two sharers change to the same new key, the first one gives up the old key
 * and lacks the new one. The second one is then granted the new key, and with its next check the first one, too.
 *
 * The exception: beside a Service of OpenELB, only a new port of another namespace is refused, since OpenELB takes no address
 * back. stored-grants.ts brings the grants to the next leader, and early-grants.ts renews them before any Service moves.
 */
import type { Service } from '../../config/model.ts'
import { formatIp } from '../../net/ip.ts'
import type { Ip } from '../../net/ip.ts'
import type { AddressProblem } from './holds.ts'
import { holdOf } from './ledger.ts'
import type { Allocation, ReadonlyLedger } from './ledger.ts'
import { claimantOf, describeHolder, podConflict } from './sharing-conflicts.ts'
import type { Claimant } from './sharing-conflicts.ts'
import {
  commonPorts,
  keepsSharedAddress,
  keyConflict,
  namespaceOf,
  portConflict,
  withoutPorts,
} from './sharing.ts'
import type { Grant, Sharing } from './sharing.ts'

export interface GrantResult {
  readonly grant: Grant
  /** Set if the grant lacks the key or a port. */
  readonly problem: AddressProblem | undefined
}

/** Returns the grant for an address that the Service has already. `before`: its last grant there, if that is known. */
export function renewGrant(
  ledger: ReadonlyLedger,
  ip: Ip,
  service: Service,
  before: Grant | undefined,
): GrantResult {
  const claimant = claimantOf(service)
  const { sharing } = claimant
  // Of many refusals of only the key, the first one says all.
  const refusals: Refusal[] = []
  let hasKey = true
  for (const holder of ledger.rivals(ip, claimant)) {
    const refusal = holder.retainedUntil === undefined && findRefusal(holder, ip, claimant, before)
    if (!refusal) continue
    if (hasKey || refusal.ports.length > 0) refusals.push(refusal)
    hasKey &&= !refusal.refusesKey
  }
  const [first] = refusals
  if (!first) return { grant: { hasKey: true, ports: sharing.ports }, problem: undefined }

  const refusedPorts = refusals.flatMap(({ ports }) => ports)
  const grant = { hasKey, ports: withoutPorts(sharing.ports, refusedPorts) }
  const [port] = refusals.flatMap((it) => (isOfNamespace(it.holder, claimant) ? [] : it.ports))
  if (port !== undefined) {
    const reason = `a Service of another namespace uses port ${port} of ${formatIp(ip)}`
    return { grant, problem: { severity: 'urgent', reason } }
  }
  const isFriendly = (it: Allocation) =>
    it.retainedUntil !== undefined ||
    (isOfNamespace(it, claimant) && canHaveOneOwner(it.sharing, sharing))
  const isHarmless =
    refusedPorts.length === 0 && ledger.otherGroups(ip, service.key).every(isFriendly)
  const reason = `${formatIp(ip)} is ${describeHolder(ledger, ip, claimant, first)}`
  return { grant, problem: { severity: isHarmless ? 'harmless' : 'harmful', reason } }
}

interface Refusal {
  readonly holder: Allocation
  readonly problem: string
  readonly ports: readonly string[]
  readonly refusesKey: boolean
}

/** Returns what the grant of the holder keeps from the Service, or undefined. */
function findRefusal(
  holder: Allocation,
  ip: Ip,
  claimant: Claimant,
  before: Grant | undefined,
): Refusal | undefined {
  const { sharing } = claimant
  const { hasKey = false, ports: granted = [] } = holdOf(holder, ip)?.grant ?? {}
  const isExempt = keepsSharedAddress(holder.sharing, sharing)
  if (isExempt && isOfNamespace(holder, claimant)) return undefined
  const common = commonPorts(granted, sharing.ports)
  const ports = isExempt ? withoutPorts(common, before?.ports ?? common) : common
  // MetalLB lets Services of two namespaces share with policy Local. So that rule applies only if the key was refused before.
  const podProblem = before?.hasKey === false ? podConflict(holder, claimant) : undefined
  const keyProblem =
    hasKey && !isExempt ? (keyConflict(holder.sharing, sharing) ?? podProblem) : undefined
  const problem = keyProblem ?? portConflict(ports)
  if (problem === undefined) return undefined
  return { holder, problem, ports, refusesKey: keyProblem !== undefined }
}

const isOfNamespace = (holder: Allocation, { service }: Claimant): boolean =>
  namespaceOf(holder.service) === namespaceOf(service)

/** Policy Local works beside policy Cluster: the node with the local endpoint serves both Services. */
const canHaveOneOwner = (a: Sharing, b: Sharing): boolean =>
  a.backend === '' || b.backend === '' || a.backend === b.backend
