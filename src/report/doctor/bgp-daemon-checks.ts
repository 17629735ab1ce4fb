/** Checks of `doctor` and `preflight` on other BGP daemons beside the speakers: a router accepts one session from each address. */
import { findCollision } from '../../core/bgp/plugin-peers.ts'
import { formatIp } from '../../core/net/ip.ts'
import { asRemark, ok, unknown, warning } from '../findings.ts'
import type { Finding, Findings } from '../findings.ts'
import type { Snapshot } from '../snapshot/snapshot.ts'
import type { EnvironmentObjects, Workload } from './environment.ts'

const DAEMONS: readonly (readonly [name: string, matches: (workload: Workload) => boolean])[] = [
  ['FRR', ({ images }) => images.some((image) => /\bfrr-k8s\b|\bfrrouting\/frr\b/.test(image))],
  ['Calico', ({ env }) => env['CLUSTER_TYPE']?.split(',').includes('bgp') === true],
  ['kube-router', ({ images }) => images.some((image) => /\bkube-router\b/.test(image))],
]

/** Returns a warning for each BGPPeer whose router also has a session with the network plugin. */
export function checkPluginPeers(
  { bgp, nodes }: Snapshot,
  environment: EnvironmentObjects,
): Finding[] {
  const { pluginPeers } = environment
  if (pluginPeers.unavailable !== undefined) {
    const hasPlugin = listDaemons(environment).some((it) => it === 'Calico' || it === 'Cilium')
    return hasPlugin && bgp.peers.length > 0 ? [unknown(pluginPeers.unavailable)] : []
  }
  const nodeAddresses = nodes.flatMap(({ addresses }) => addresses.map(formatIp))
  return bgp.peers.flatMap((peer) => {
    const collision = findCollision(peer, pluginPeers.value, nodeAddresses)
    if (!collision) return []
    const finding = warning(`BGPPeer/${peer.name}: ${collision.text}`, collision.remedy)
    return collision.isCertain ? finding : asRemark(finding)
  })
}

/** `isFailing`: some session is not established. A daemon whose routers are not known may be the cause. */
export function checkDaemons(
  snapshot: Snapshot,
  environment: EnvironmentObjects,
  isFailing: boolean,
): Findings {
  const collisions = checkPluginPeers(snapshot, environment)
  if (collisions.length > 0) return collisions
  const { unavailable } = environment.workloads
  if (unavailable !== undefined) return unknown(unavailable)
  const found = listDaemons(environment).filter((it) => !snapshot.flags.usesFrrK8s || it !== 'FRR')
  if (found.length === 0) return ok('none known')
  const text = `${found.join(', ')} on the nodes`
  if (found.every((it) => areRoutersKnown(it, environment)))
    return ok(`${text}, without a collision`)
  const remedy =
    'set sourceAddress in the BGPPeer, or remove the peer of the other daemon, if both peer with the same router: it accepts one session from each address'
  return { status: isFailing ? 'warning' : 'ok', text, remedy }
}

const listDaemons = ({ workloads, ciliumConfig }: EnvironmentObjects): string[] => [
  ...DAEMONS.filter(([, matches]) => workloads.value?.some(matches)).map(([daemon]) => daemon),
  ...(ciliumConfig.value?.['enable-bgp-control-plane'] === 'true' ? ['Cilium'] : []),
]

/** Calico can also keep its objects in etcd, and Cilium can discover its routers. */
const areRoutersKnown = (daemon: string, { crds, pluginPeers }: EnvironmentObjects) =>
  daemon === 'Calico'
    ? crds.value?.some(({ name }) => name === 'bgppeers.crd.projectcalico.org')
    : daemon === 'Cilium' && pluginPeers.value?.every(({ address }) => address !== undefined)
