/**
 * Translates the objects of OpenELB to the kinds of `metallb.io`. The converter of the plugin prints the
 * result; the controller writes it, if it serves the kinds of OpenELB.
 */
import * as z from 'zod'
import { byName, compareText } from '../compare.ts'
import { canonicalJson } from '../config/config-problem.ts'
import { nameOf } from '../config/parse/object.ts'
import { memoize, memoizeParser } from '../memoize.ts'
import { translateBgpConf } from './translate-bgp-conf.ts'
import type { LocalAsNumbers } from './translate-bgp-conf.ts'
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
  const confs = bgpConfs.map(translateConfOnce)
  const asNumbers = confs.find((conf) => conf.asNumbers)?.asNumbers
  const peers = bgpPeers.toSorted(byAge).map(asNumbers ? peerTranslator(asNumbers) : translateAlone)
  const byRouter = Map.groupBy(peers, routerOf)
  return [
    ...eips.map(translateEipOnce).sort(byName),
    ...confs.map(({ translation }) => translation).sort(byName),
    ...peers
      .map((peer) => refuseSecondSession(peer, byRouter.get(routerOf(peer)) ?? []))
      .sort(byName),
  ]
}

// The controller and the webhook translate all objects again when one changes.
const translateEipOnce = memoizeParser(translateEip)
const translateConfOnce = memoizeParser(translateBgpConf)
const translateAlone = memoizeParser((peer) => translateBgpPeer(peer, undefined))
const peerTranslator = memoize((asNumbers: LocalAsNumbers) =>
  memoizeParser((peer) => translateBgpPeer(peer, asNumbers)),
)

const created = z.object({ metadata: z.object({ creationTimestamp: z.string() }) })
const createdAt = memoizeParser(
  (object) => created.safeParse(object).data?.metadata.creationTimestamp ?? 'not created yet',
)

/** Oldest first, then by name: a new BgpPeer must not take the session of another one. */
const byAge = (a: unknown, b: unknown): number =>
  compareText(createdAt(a), createdAt(b)) || compareText(nameOf(a) ?? '', nameOf(b) ?? '')

/**
 * Two sessions of one node with the same router would make the whole configuration invalid. `peers`: those with its
 * router, oldest first.
 */
function refuseSecondSession(peer: Translation, peers: readonly Translation[]): Translation {
  const sessions = sessionsOf(peer)
  if (sessions.length === 0) return peer
  const first = peers.find(
    (other) =>
      other === peer || sessionsOf(other).some((a) => sessions.some((b) => isSameSession(a, b))),
  )
  if (!first || first === peer) return peer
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

const sessionsOf = memoize(({ objects }: Translation) =>
  objects
    .flatMap(({ kind, spec }) => (kind === 'BGPPeer' ? [spec as Session] : []))
    .map((it) => ({ ...it, nodes: it.nodeSelectors && canonicalJson(it.nodeSelectors) })),
)

/** All sessions of a BgpPeer have the same one. */
function routerOf(peer: Translation): string {
  const [session] = sessionsOf(peer)
  return `${session?.peerAddress} ${session?.interface} ${session?.vrf}`
}

/** Different selectors may select different nodes: parseConfig checks that with the nodes of the cluster. */
const isSameSession = (a: { readonly nodes?: string | undefined }, b: typeof a): boolean =>
  !a.nodes || !b.nodes || a.nodes === b.nodes
