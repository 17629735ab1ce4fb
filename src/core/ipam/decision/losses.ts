/** Last step of a decision: finds the addresses that a Service has lost, and warns of them. */
import type { Service } from '../../config/model.ts'
import { quote } from '../../event-message.ts'
import { formatIps, includesIp } from '../../net/ip.ts'
import type { Ip } from '../../net/ip.ts'
import type { EventWithFix } from '../../reasons/warning-remedies.ts'
import type { CheckedAddress } from './address-checks.ts'
import type { ReadonlyAllocator } from '../allocator.ts'
import { AddressFinder } from './find-addresses.ts'
import { withoutIps } from '../history/former-addresses.ts'
import type { AddressRecord } from '../history/former-addresses.ts'
import { ipsOf } from '../ledger/holds.ts'
import { fixDisplaced } from '../messages/displaced.ts'
import { requestedCountOf } from '../pools/pool-limits.ts'
import type { Hold } from '../ledger/holds.ts'

export interface Outcome {
  readonly service: Service
  /** Its record and its addresses before the decision. */
  readonly known: AddressRecord
  readonly before: readonly Ip[]
  readonly holds: readonly Hold[]
  /** As in review-holds.ts. */
  readonly leaving: readonly CheckedAddress[]
  readonly missingPool: string | undefined
}

/** Returns the own addresses that the Service has had to leave. */
const listLeft = ({ known, before, holds, leaving }: Outcome): readonly CheckedAddress[] =>
  leaving.filter(
    ({ ip }) =>
      includesIp(before, ip) && includesIp(known.own, ip) && !includesIp(ipsOf(holds), ip),
  )

/** Returns the addresses to which the Service should return. At that of another host, it has never had a client. */
export function listLost(outcome: Outcome): readonly Ip[] {
  const hasEnough = ({ family }: Ip) =>
    outcome.holds.filter(({ ip }) => ip.family === family).length >=
    requestedCountOf(outcome.service).min
  const isLost = ({ ip, problem }: CheckedAddress) =>
    problem?.cause === 'surplus' ? !hasEnough(ip) : problem?.cause !== 'host'
  return ipsOf(listLeft(outcome).filter(isLost))
}

export function findLossWarnings(
  allocator: ReadonlyAllocator,
  outcome: Outcome,
  isDisplaced: boolean,
): readonly EventWithFix[] {
  const { service, holds, missingPool } = outcome
  if (missingPool !== undefined) {
    const awaiting = ipsOf(holds.filter(({ state }) => state.name === 'awaitingPool'))
    if (awaiting.length > 0) return [warnOfMissingPool(service, awaiting, missingPool)]
  }
  const loss = findLoss(outcome) ?? findUnrestored(allocator, outcome)
  return loss ? [warnOfLoss(service, loss, isDisplaced ? ipsOf(holds) : undefined)] : []
}

/** Leaves out surplus addresses: either the Service requests fewer, or it has the Warning `ForbiddenByPool`. */
function findLoss(outcome: Outcome): Loss | undefined {
  const lost = listLeft(outcome).filter(({ problem }) => problem?.cause !== 'surplus')
  if (lost.length === 0) return undefined
  const reason = lost.map(({ problem }) => problem?.reason).join('; ')
  return { ips: ipsOf(lost), reason }
}

/** Finds the own addresses of a Service that had none and gets others, as after a restore into other pools. */
function findUnrestored(allocator: ReadonlyAllocator, outcome: Outcome): Loss | undefined {
  const { service, known, before, holds } = outcome
  if (before.length > 0 || known.own.length === 0) return undefined
  const others = withoutIps(ipsOf(holds), known.own)
  const ips = withoutIps(known.own, ipsOf(holds)).filter((ip) =>
    others.some(({ family }) => family === ip.family),
  )
  if (ips.length === 0) return undefined
  const found = new AddressFinder(allocator, service).findExact(ips, 'any', undefined)
  return found.ok ? undefined : { ips, reason: found.message }
}

interface Loss {
  readonly ips: readonly Ip[]
  readonly reason: string
}

/** `current`: the addresses that a displaced Service has now; undefined: it does not return. */
function warnOfLoss(
  service: Service,
  loss: Loss,
  current: readonly Ip[] | undefined,
): EventWithFix {
  const object = `Service/${service.key}`
  return {
    type: 'Warning',
    reason: 'AddressLost',
    message: `lost ${formatIps(loss.ips)}: ${loss.reason}`,
    fix: current
      ? fixDisplaced(service, current)
      : { object, remedy: 'change what still names this address, such as DNS records' },
  }
}

function warnOfMissingPool({ key }: Service, ips: readonly Ip[], pool: string): EventWithFix {
  return {
    type: 'Warning',
    reason: 'PoolMissing',
    message: `keeps ${formatIps(ips)} until pool ${quote(pool)} exists, but a speaker that has not seen this pool does not announce it`,
    fix: {
      object: `IPAddressPool/${pool}`,
      remedy: `create this pool, or annotate Service ${key} with metallb.io/address-pool to request another one`,
    },
  }
}
