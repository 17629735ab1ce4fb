/**
 * Translates the objects of OpenELB to the kinds of `metallb.io`. The converter of the plugin prints the
 * result; the controller writes it, if it serves the kinds of OpenELB.
 */
import * as z from 'zod'
import { byName, compareText } from '../compare.ts'
import { canonicalJson } from '../config/config-problem.ts'
import { nameOf } from '../config/parse/object.ts'
import { translateBgpConf } from './translate-bgp-conf.ts'
import { translateBgpPeer } from './translate-bgp-peer.ts'
import { translateEip } from './translate-eip.ts'
import type { Translation } from './translation.ts'

/**
 * Returns one translation for each object: Eips, BgpConfs, BgpPeers, each in order of name. The translated
 * objects are valid for `parseConfig`; pools overlap only if the Eips do.
 */
export function translate(
  eips: readonly unknown[],
  bgpConfs: readonly unknown[],
  bgpPeers: readonly unknown[],
): readonly Translation[] {
  const confs = bgpConfs.map(translateBgpConf)
  const asNumbers = confs.find((conf) => conf.asNumbers)?.asNumbers
  const peers = bgpPeers.toSorted(byAge).map((peer) => translateBgpPeer(peer, asNumbers))
  return [
    ...eips.map(translateEip).sort(byName),
    ...confs.map(({ translation }) => translation).sort(byName),
    ...peers.map((peer, index) => refuseSecondSession(peer, peers.slice(0, index))).sort(byName),
  ]
}

const created = z.object({ metadata: z.object({ creationTimestamp: z.string() }) })

/** Oldest first, then by name: a new BgpPeer must not take the session of another one. */
function byAge(a: unknown, b: unknown): number {
  const createdAt = (object: unknown) =>
    created.safeParse(object).data?.metadata.creationTimestamp ?? 'not created yet'
  return compareText(createdAt(a), createdAt(b)) || compareText(nameOf(a) ?? '', nameOf(b) ?? '')
}

/** Two sessions of one node with the same router would make the whole configuration invalid. */
function refuseSecondSession(peer: Translation, others: readonly Translation[]): Translation {
  const sessions = sessionsOf(peer)
  const first = others.find((other) =>
    sessionsOf(other).some((a) => sessions.some((b) => isSameSession(a, b))),
  )
  if (!first) return peer
  const message = `BgpPeer ${first.name} has the same router: delete one of them`
  const field = sessions[0]?.interface ? 'neighborInterface' : 'neighborAddress'
  const note = { effect: 'invalid', path: `spec.conf.${field}`, message } as const
  return { ...peer, objects: [], notes: [...peer.notes, note], isReplaced: true }
}

interface Session {
  readonly peerAddress?: string
  readonly interface?: string
  readonly vrf?: string
  readonly nodeSelectors?: readonly unknown[]
}

const sessionsOf = ({ objects }: Translation): readonly Session[] =>
  objects.flatMap(({ kind, spec }) => (kind === 'BGPPeer' ? [spec as Session] : []))

/** Different selectors may select different nodes: parseConfig checks that with the nodes of the cluster. */
const isSameSession = (a: Session, b: Session): boolean =>
  a.peerAddress === b.peerAddress &&
  a.interface === b.interface &&
  a.vrf === b.vrf &&
  (!a.nodeSelectors ||
    !b.nodeSelectors ||
    canonicalJson(a.nodeSelectors) === canonicalJson(b.nodeSelectors))
