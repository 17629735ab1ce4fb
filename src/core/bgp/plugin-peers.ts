/**
 * Routers with which Calico or Cilium peers. A router accepts one session from each address. If it keeps that of the speaker,
 * it loses the routes to the pods, and the speaker sees no error.
 */
import * as z from 'zod'
import { listOf } from '../config/crd/schema.ts'
import type { BgpPeer } from '../config/parse/bgp-peer.ts'
import { formatList } from '../format-list.ts'
import { formatIp, parseIp } from '../net/ip.ts'
import type { Remedy } from '../reasons/advice.ts'

export interface PluginPeer {
  readonly plugin: 'Calico' | 'Cilium'
  /** Kind and name, `BGPPeer rack1`. */
  readonly object: string
  /** Address of the router in canonical form. Undefined: the plugin discovers it. */
  readonly address: string | undefined
  readonly isOnAllNodes: boolean
}

const ciliumPeers = listOf(z.object({ peerAddress: z.string().optional() }))
const pluginObject = z.object({
  metadata: z.object({ name: z.string() }),
  spec: z.object({
    // Calico has a text, and Cilium a label selector.
    nodeSelector: z.union([z.string(), z.record(z.string(), z.unknown())]).nullish(),
    node: z.string().optional(),
    // A BGPPeer of Calico without it peers with other nodes or with pods.
    peerIP: z.string().optional(),
    bgpInstances: listOf(z.object({ peers: ciliumPeers })),
    virtualRouters: listOf(z.object({ neighbors: ciliumPeers })),
  }),
})

/** Parses a BGPPeer of Calico, a CiliumBGPClusterConfig or a CiliumBGPPeeringPolicy. */
export function parsePluginPeers(kind: string, object: unknown): PluginPeer[] {
  const parsed = pluginObject.safeParse(object).data
  if (!parsed) return []
  const { node, nodeSelector, peerIP, bgpInstances, virtualRouters } = parsed.spec
  const ofCilium = [
    ...bgpInstances.flatMap(({ peers }) => peers),
    ...virtualRouters.flatMap(({ neighbors }) => neighbors),
  ]
  const selectsAll = nodeSelector === 'all()' || Object.keys(nodeSelector ?? {}).length === 0
  return (peerIP ? [peerIP] : ofCilium.map(({ peerAddress }) => peerAddress)).map((address) => ({
    plugin: peerIP ? 'Calico' : 'Cilium',
    object: `${kind} ${parsed.metadata.name}`,
    address: toAddress(address),
    isOnAllNodes: !node && selectsAll,
  }))
}

/** Calico allows a port after the address, and a CiliumBGPPeeringPolicy requires a prefix length. */
function toAddress(text = ''): string | undefined {
  const [, inBrackets, beforePort] = /^\[(.*)\]|^([\d.]+):\d+$/.exec(text) ?? []
  const ip = parseIp(inBrackets ?? beforePort ?? text.replace(/\/\d+$/, ''))
  return ip && formatIp(ip)
}

export interface SessionCollision {
  readonly text: string
  readonly remedy: Remedy
  /** False if both sides select nodes: these may be different ones. */
  readonly isCertain: boolean
}

/** Returns true only if both routers are known, and differ. */
export function hasOtherRouter({ spec }: Pick<BgpPeer, 'spec'>, { address }: PluginPeer): boolean {
  const router = toAddress(spec.peerAddress)
  return router !== undefined && address !== undefined && router !== address
}

/** `nodeAddresses`: those of the Node objects, from which the plugins usually connect. */
export function findCollision(
  { spec }: Pick<BgpPeer, 'spec'>,
  pluginPeers: readonly PluginPeer[],
  nodeAddresses: readonly string[],
): SessionCollision | undefined {
  const [router, source] = [spec.peerAddress, spec.sourceAddress].map(toAddress)
  if (router === undefined || spec.vrf || (source && !nodeAddresses.includes(source)))
    return undefined
  const same = pluginPeers.filter(({ address }) => address === router)
  const [first] = same
  if (!first) return undefined
  const objects = formatList([...new Set(same.map(({ object }) => object))], 2)
  const isCertain = !spec.nodeSelectors?.length || same.some((it) => it.isOnAllNodes)
  return {
    text: `${first.plugin} also peers with ${router} (${objects}): ${isCertain ? '' : 'on a node with both, '}the router keeps only one session, and can lose the routes to the pods`,
    remedy: 'use another sourceAddress or router: docs/bgp.md#beside-calico-or-cilium',
    isCertain,
  }
}
