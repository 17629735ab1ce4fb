/** Labels of OpenELB (pkg/constant/constants.go), and the labels of the objects written for it. */
import { EIP_LABEL } from '../config/eip-labels.ts'
import { toLabelValue } from '../config/fit-name.ts'
import type { Labels } from '../config/label-selector.ts'
import type { OpenElbKind } from './translation.ts'

/** Label that users set on a Node: key into `asPerRack` of the BgpConf. */
export const RACK = 'openelb.kubesphere.io/rack'
/** Label that users set on an Eip: with any value, the network plugin serves it. Also on BgpConfs and BgpPeers. */
export const SERVED_BY_CNI = 'openelb.kubesphere.io/cni'

/** Label of a BGPPeer: BgpPeer for which the controller keeps the object, and its Secret. */
const BGP_PEER_LABEL = 'bellwether.io/bgp-peer'

/**
 * Labels of the objects that the controller writes for an Eip or a BgpPeer, with its name (toLabelValue). The
 * controller changes and deletes only objects that have the label. `kubectl bellwether adopt` removes it.
 */
export const MANAGED_LABELS: Readonly<Record<Exclude<OpenElbKind, 'BgpConf'>, string>> = {
  Eip: EIP_LABEL,
  BgpPeer: BGP_PEER_LABEL,
}

/** Returns the label for the objects of an Eip or a BgpPeer; a BgpConf has no objects. */
export const managedLabels = (kind: OpenElbKind, name: string): Labels =>
  kind === 'BgpConf' ? {} : { [MANAGED_LABELS[kind]]: toLabelValue(name) }
