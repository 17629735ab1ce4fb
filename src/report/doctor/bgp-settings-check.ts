/** Remark of `doctor` and `preflight`: the outages that BGPPeers without BFD or graceful restart cause. */
import { toPeerSettings } from '../../core/bgp/session-settings.ts'
import type { BgpPeer } from '../../core/config/parse/bgp-peer.ts'
import { formatList } from '../../core/format-list.ts'
import { asRemark, warning } from '../findings.ts'
import type { Finding } from '../findings.ts'
import type { ExpectedSession } from '../snapshot/bgp-sessions.ts'

const FRR_HOLD_TIME_MS = 180_000

/** Returns one remark for all peers with the same costs. The hold time of their `sessions` counts more than that of the object. */
export function checkBgpSettings(
  peers: readonly BgpPeer[],
  usesFrrK8s: boolean,
  sessions: readonly ExpectedSession[] = [],
): Finding[] {
  const byPeer = Map.groupBy(sessions, ({ peer }) => peer)
  const byCosts = Map.groupBy(peers, (peer) =>
    listCosts(peer, usesFrrK8s, byPeer.get(peer.name) ?? []).join('; '),
  )
  byCosts.delete('')
  return [...byCosts].map(([costs, its]) =>
    asRemark(
      warning(
        `${formatList(its.map(({ name }) => `BGPPeer/${name}`))}: ${costs}`,
        'use the settings of docs/bgp.md#recommended-settings with Bellwether, if the router supports them',
      ),
    ),
  )
}

function listCosts(
  peer: BgpPeer,
  usesFrrK8s: boolean,
  sessions: readonly ExpectedSession[],
): string[] {
  const { bfdProfile, enableGracefulRestart, holdTime, keepaliveTime } = peer.spec
  const hasFrrDefault = usesFrrK8s && !holdTime && !keepaliveTime
  const proposedMs = hasFrrDefault ? FRR_HOLD_TIME_MS : (toPeerSettings(peer)?.holdTimeMs ?? 0)
  const inForce = sessions.flatMap(({ holdTimeSeconds }) => holdTimeSeconds ?? [])
  const seconds = inForce.length > 0 ? inForce : [proposedMs / 1000]
  const duration = seconds.includes(0) ? 'until it is back' : `for up to ${Math.max(...seconds)} s`
  const powerFailure = `without bfdProfile, the router sends connections to a node that has lost power ${duration}`
  const update = `without enableGracefulRestart, a Service with policy Local and one pod has no route for several seconds in each update of ${usesFrrK8s ? 'frr-k8s' : 'the speakers'}`
  return [...(bfdProfile ? [] : [powerFailure]), ...(enableGracefulRestart ? [] : [update])]
}
