/** Last step of a decision: finds why a Service has left addresses, and warns of them with the way to get them back. */
import type { Service } from '../../config/model.ts'
import { quote } from '../../event-message.ts'
import { formatIp, formatIps, includesIp } from '../../net/ip.ts'
import type { Ip } from '../../net/ip.ts'
import type { Remedy } from '../../reasons/advice.ts'
import type { EventWithFix } from '../../reasons/warning-remedies.ts'
import type { CheckedAddress } from './address-checks.ts'
import { familiesOf } from '../address-request.ts'
import type { ReadonlyAllocator } from '../allocator.ts'
import { AddressFinder } from './find-addresses.ts'
import { GIVE_BACK_MS, withoutIps } from '../history/former-addresses.ts'
import type { AddressRecord, LossCause } from '../history/former-addresses.ts'
import { ipsOf } from '../ledger/holds.ts'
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

const isByPool = ({ problem }: CheckedAddress): boolean =>
  problem?.cause === 'noPool' || problem?.cause === 'poolRule'

/** Returns the addresses that the Service has had to leave. */
const listLost = ({ before, holds, leaving }: Outcome): readonly CheckedAddress[] =>
  leaving.filter(({ ip }) => includesIp(before, ip) && !includesIp(ipsOf(holds), ip))

/** Returns undefined if the Service has left no address. */
export function findLossCause(outcome: Outcome): LossCause | undefined {
  if (withoutIps(outcome.before, ipsOf(outcome.holds)).length === 0) return undefined
  const lost = listLost(outcome)
  if (lost.length === 0) return 'request'
  return lost.some(isByPool) ? 'pool' : 'conflict'
}

export function findLossWarnings(
  allocator: ReadonlyAllocator,
  outcome: Outcome,
): readonly EventWithFix[] {
  const { service, holds, missingPool } = outcome
  if (missingPool !== undefined) {
    const awaiting = ipsOf(holds.filter(({ state }) => state.name === 'awaitingPool'))
    if (awaiting.length > 0) return [warnOfMissingPool(service, awaiting, missingPool)]
  }
  const loss = findLoss(outcome) ?? findStandIn(allocator, outcome)
  return loss ? [warnOfLoss(service, loss, ipsOf(holds))] : []
}

/** Leaves out surplus addresses: either the Service requests fewer, or it has the Warning `ForbiddenByPool`. */
function findLoss(outcome: Outcome): Loss | undefined {
  const lost = listLost(outcome).filter(({ problem }) => problem?.cause !== 'surplus')
  if (lost.length === 0) return undefined
  const reason = lost.map(({ problem }) => problem?.reason).join('; ')
  return { ips: ipsOf(lost), reason, isByPool: lost.some(isByPool) }
}

/** Finds the own addresses of a Service that had none and gets others, as after a restore into other pools. */
function findStandIn(allocator: ReadonlyAllocator, outcome: Outcome): Loss | undefined {
  const { service, known, before, holds } = outcome
  if (before.length > 0 || known.own.length === 0) return undefined
  const standIns = withoutIps(ipsOf(holds), known.own)
  const ips = withoutIps(known.own, ipsOf(holds)).filter((ip) =>
    standIns.some(({ family }) => family === ip.family),
  )
  if (ips.length === 0) return undefined
  const found = new AddressFinder(allocator, service).findExact(ips, 'any', undefined)
  return found.ok ? undefined : { ips, reason: found.message, isByPool: true }
}

interface Loss {
  readonly ips: readonly Ip[]
  readonly reason: string
  /** The Service moves back if the reason ends within a minute. */
  readonly isByPool: boolean
}

/** `kept`: the addresses that the Service has now. */
function warnOfLoss(service: Service, loss: Loss, kept: readonly Ip[]): EventWithFix {
  const both = [...loss.ips, ...withoutIps(kept, loss.ips)]
  const ips = familiesOf(service).flatMap((it) => both.find(({ family }) => family === it) ?? [])
  const request = `annotate Service ${service.key} with metallb.io/loadBalancerIPs=${ips.map(formatIp).join()}`
  const remedy: Remedy = loss.isByPool
    ? `correct this if it is a mistake, and the Service gets it back. If it has had another address for ${GIVE_BACK_MS / 1000} s that stays valid, also ${request}`
    : `end this conflict, and to get it back, ${request}`
  return {
    type: 'Warning',
    reason: 'AddressLost',
    message: `lost ${formatIps(loss.ips)}: ${loss.reason}`,
    fix: { object: `Service/${service.key}`, remedy },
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
