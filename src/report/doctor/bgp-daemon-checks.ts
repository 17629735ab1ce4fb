/**
 * Checks of `doctor` and `preflight` on other BGP daemons beside the speakers: a router accepts one session from each address.
 * The state of our sessions says nothing about that, because they may have displaced those of the other daemon.
 */
import { findCollision, hasOtherRouter } from '../../core/bgp/plugin-peers.ts'
import { OTHER_PROGRAMS } from '../../core/cluster-objects/other-programs.ts'
import type { OtherProgram } from '../../core/cluster-objects/other-programs.ts'
import type { BgpPeer } from '../../core/config/parse/bgp-peer.ts'
import { formatIp } from '../../core/net/ip.ts'
import { asRemark, ok, unknown, warning } from '../findings.ts'
import type { Finding, Findings } from '../findings.ts'
import type { Snapshot } from '../snapshot/snapshot.ts'
import { hasCrd } from './environment.ts'
import type { EnvironmentObjects } from './environment.ts'

/** `usesFrr`: FRR holds the sessions of the BGPPeers, so it is no other daemon. */
export function checkDaemons(
  { bgp, nodes }: Snapshot,
  environment: EnvironmentObjects,
  usesFrr: boolean,
): Findings {
  if (bgp.peers.length === 0) return undefined
  const { workloads, pluginPeers, ciliumConfig } = environment
  const nodeAddresses = nodes.flatMap(({ addresses }) => addresses.map(formatIp))
  const findings: Finding[] = []
  const withoutCollision: BgpPeer[] = []
  for (const peer of bgp.peers) {
    const collision = findCollision(peer, pluginPeers.value ?? [], nodeAddresses)
    if (collision) {
      const finding = warning(`BGPPeer/${peer.name}: ${collision.text}`, collision.remedy)
      findings.push(collision.isCertain ? finding : asRemark(finding))
    } else withoutCollision.push(peer)
  }
  if (workloads.unavailable !== undefined) return [...findings, unknown(workloads.unavailable)]
  const isDaemon = ({ name, matches, speaksBgp }: OtherProgram) =>
    workloads.value.some((it) => matches(it) && speaksBgp?.(it, ciliumConfig.value)) ||
    pluginPeers.value?.some(({ plugin }) => plugin === name)
  const daemons = OTHER_PROGRAMS.filter((it) => isDaemon(it) && !(usesFrr && it.name === 'FRR'))
  for (const daemon of daemons) {
    const gap = findGap(daemon, withoutCollision, environment)
    if (gap !== undefined) findings.push(notChecked(daemon.name, gap))
  }
  if (findings.length > 0) return findings
  const names = daemons.map(({ name }) => name).join(', ')
  return ok(names === '' ? 'none known' : `${names} on the nodes, with none of our routers`)
}

/** Returns why a collision with one of these BGPPeers is not ruled out. */
function findGap(
  { name, peerKinds = [] }: OtherProgram,
  peers: readonly BgpPeer[],
  { crds, pluginPeers }: EnvironmentObjects,
): string | undefined {
  const missing = pluginPeers.unavailable ?? crds.unavailable
  if (peerKinds.length > 0 && missing !== undefined) return missing
  const theirs = pluginPeers.value?.filter(({ plugin }) => plugin === name) ?? []
  // A program can keep its objects elsewhere: in etcd, or in kinds of a later release.
  const hasKinds = theirs.length > 0 || peerKinds.flat().some((it) => hasCrd(crds.value ?? [], it))
  if (!hasKinds) return 'its routers are not known'
  const peer = peers.find((ours) => !theirs.every((it) => hasOtherRouter(ours, it)))
  return peer && `it may use the router and the source address of BGPPeer ${peer.name}`
}

const notChecked = (name: string, gap: string): Finding => ({
  ...unknown(`not checked: ${name} on the nodes: ${gap}`),
  remedy: `compare the sessions of ${name} with the BGPPeers: a router keeps only one from each address. If they collide, use another sourceAddress or router: docs/bgp.md#beside-calico-or-cilium`,
})
