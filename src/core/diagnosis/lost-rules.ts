/**
 * What a node publishes about the addresses that it does not forward (proxy-rule-monitor.ts, awaited-addresses.ts). Users can make
 * the check of their own Services fail, for example by a forged EndpointSlice. So one namespace never decides about the whole node, and
 * does not fill the list of single addresses alone.
 */
import { compareText } from '../compare.ts'
import { parseIp, parseIps } from '../net/ip.ts'
import type { Ip } from '../net/ip.ts'
import { MAX_UNFORWARDED } from './proxy-rule-monitor.ts'

export interface LostAddress {
  readonly ip: string
  /** Of its Service. */
  readonly namespace: string
  /** The node has forwarded another address of this family since. */
  readonly isException: boolean
  /** `confirmed`: another node forwards it (peer-evidence.ts). `idle`: not confirmed, and has moved or cannot move. */
  readonly state: 'unconfirmed' | 'confirmed' | 'idle'
  /** When its last turn in `unconfirmed` has ended. */
  readonly askedAt: number | undefined
  /** It works on another node, and waits to return to this one. That is worth no event. */
  readonly isAwaited?: boolean
  /** It should not return before its owner has had the time to confirm it. */
  readonly isHeldBack?: boolean
}

export interface LostRules {
  /** The node can serve no address. */
  readonly isBroken: boolean
  /** The confirmed ones that fit into the metadata; none if the node is broken. */
  readonly unforwarded: readonly Ip[]
  /** Those that other nodes should check. They take turns: some may never be confirmed. */
  readonly unconfirmed: readonly string[]
  /** For the event; undefined: nothing is lost. */
  readonly detail: string | undefined
}

export const NO_LOST_RULES: LostRules = {
  isBroken: false,
  unforwarded: [],
  unconfirmed: [],
  detail: undefined,
}

/** `hasOneNamespace`: returns whether all addresses of the cluster belong to the same namespace. */
export function judgeLostRules(
  lost: readonly LostAddress[],
  hasOneNamespace: () => boolean,
): LostRules {
  const sorted = lost.toSorted((a, b) => compareText(a.ip, b.ip))
  const families = ([4, 6] as const).map((family) => ({
    max: MAX_UNFORWARDED[family],
    addresses: sorted.filter(({ ip }) => parseIp(ip)?.family === family),
  }))
  const isBroken = families.some(({ max, addresses }) => {
    const counted = addresses.filter(
      ({ isException, state }) => state === 'confirmed' && !isException,
    )
    if (counted.length <= max) return false
    return new Set(counted.map(({ namespace }) => namespace)).size > 1 || hasOneNamespace()
  })
  const list = (isListed: (address: LostAddress) => boolean) =>
    families
      .flatMap(({ max, addresses }) =>
        takeTurns(
          addresses.filter(isListed).sort((a, b) => (a.askedAt ?? 0) - (b.askedAt ?? 0)),
        ).slice(0, max),
      )
      .map(({ ip }) => ip)
  const isReported = (it: LostAddress) => !it.isAwaited
  const areMany = families.some(({ max, addresses }) => addresses.filter(isReported).length > max)
  const names = sorted.filter(isReported).map(({ ip }) => ip)
  return {
    isBroken,
    unforwarded: isBroken
      ? []
      : parseIps(list((it) => it.state === 'confirmed' || !!it.isHeldBack)),
    unconfirmed: isBroken ? [] : list((it) => it.state === 'unconfirmed'),
    detail: areMany ? `${names.length} addresses` : names.join(', ') || undefined,
  }
}

/** Returns the first address of each namespace, then the second one, and so on. */
export const takeTurns = <T extends { readonly namespace: string }>(addresses: readonly T[]): T[] =>
  [...Map.groupBy(addresses, ({ namespace }) => namespace).values()]
    .flatMap((group) => group.map((address, turn) => ({ address, turn })))
    .sort((a, b) => a.turn - b.turn)
    .map(({ address }) => address)
