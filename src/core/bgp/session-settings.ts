/** Converts BGPPeers to the settings of sessions, and finds fields that have no effect. */
import { formerBfd, toBfdSettings } from '../bfd/bfd-settings.ts'
import type { BfdSettings } from '../bfd/bfd-settings.ts'
import { ObjectProblems } from '../config/config-problem.ts'
import type { ConfigProblem } from '../config/config-problem.ts'
import type { BgpPeer } from '../config/parse/bgp-peer.ts'
import { parseGoDuration } from '../go-duration.ts'
import { parseIp } from '../net/ip.ts'
import { UNKNOWN_NEIGHBOR } from './peer-settings.ts'
import type { PeerSettings } from './peer-settings.ts'

/** RFC 4271, section 10. */
const DEFAULT_HOLD_TIME_MS = 90_000

export function toPeerSettings(peer: BgpPeer): PeerSettings | undefined {
  const { name, spec, password, ttlSecurity } = peer
  const address = spec.interface ? UNKNOWN_NEIGHBOR : parseIp(spec.peerAddress ?? '')
  if (!address) return undefined
  const [holdMs, keepaliveMs = 0, connectRetryMs] = [
    spec.holdTime,
    spec.keepaliveTime,
    spec.connectTime,
  ].map(toMs)
  const [routerId, sourceAddress] = [spec.routerID, spec.sourceAddress].map((text) =>
    parseIp(text ?? ''),
  )
  const localAsn = spec.localASN ?? spec.myASN
  const peerAsn = spec.dynamicASN ?? spec.peerASN ?? 0
  // FRR decides by the same rule.
  const isInternal = peerAsn === 'internal' || peerAsn === localAsn
  const isMultihop = isInternal ? 'ifRouted' : (spec.ebgpMultiHop ?? false)
  const hasBothFamilies = spec.dualStackAddressFamily || spec.interface
  return {
    name,
    address,
    ...(spec.interface && { interface: spec.interface }),
    port: spec.peerPort,
    // Same as FRR's `local-as N no-prepend replace-as`: the peer never sees myASN.
    localAsn,
    peerAsn,
    ...(routerId && { routerId }),
    holdTimeMs: toWholeSeconds(holdMs ?? (keepaliveMs * 3 || DEFAULT_HOLD_TIME_MS)),
    ...(keepaliveMs >= 1000 && { keepaliveMs: toWholeSeconds(keepaliveMs) }),
    ...(connectRetryMs && { connectRetryMs }),
    ...(sourceAddress && !spec.interface && { sourceAddress }),
    ...(spec.vrf && { vrf: spec.vrf }),
    ...(password && { password }),
    ttlSecurity,
    ...(spec.enableGracefulRestart && { gracefulRestart: true }),
    families: hasBothFamilies ? [4, 6] : [address.family],
    ...toBfd(peer, !spec.interface && isMultihop),
  }
}

/** A speaker with graceful restart may have to continue BFD without a profile. */
function toBfd(
  { spec, bfdProfile }: BgpPeer,
  isMultihop: BfdSettings['isMultihop'],
): Pick<PeerSettings, 'bfd'> {
  if (bfdProfile) return { bfd: toBfdSettings(bfdProfile, isMultihop) }
  return spec.enableGracefulRestart ? { bfd: formerBfd(isMultihop) } : {}
}

/** The OPEN message has seconds, and MetalLB ignores fractions of both timers. */
const toWholeSeconds = (ms: number): number => Math.trunc(ms / 1000) * 1000

export const toMs = (duration: string | undefined): number | undefined =>
  duration === undefined ? undefined : parseGoDuration(duration)

/** Finds fields that are valid, but have no effect. */
export function findUnsupportedFields({
  name,
  spec,
}: Pick<BgpPeer, 'name' | 'spec'>): ConfigProblem[] {
  const problems: ConfigProblem[] = []
  const report = new ObjectProblems(`BGPPeer/${name}`, problems)
  for (const field of ['sourceAddress', 'ebgpMultiHop'] as const) {
    if (spec.interface && spec[field]) {
      report.add(`spec.${field}`, 'no effect on a session with a link-local address')
    }
  }
  return problems
}
