/** What a test of the trace varies, on the nodes of forwarding-network.ts. Node a announces the address. */
import type { AttemptTimes } from '../../../../src/cli/trace/attempts.ts'
import type { Speakers } from '../../../../src/cli/trace/observe.ts'
import type { TraceTarget } from '../../../../src/cli/trace/checks/observations.ts'
import { must } from '../../../../tools/host/processes.ts'
import { NODES, PORT, VIPS, addressesOf, hostName, podOf } from '../data-path/forwarding-network.ts'
import type { Node } from '../data-path/forwarding-network.ts'
import { inNamespace } from '../layer2/packet-namespaces.ts'

export const SPEAKER_PORT = 17472
export const NODE_PORT = 30080

export interface Scene
  extends
    Partial<AttemptTimes>,
    Partial<Pick<TraceTarget, 'protocol' | 'policy' | 'sourceRanges'>> {
  /** Host of the plugin. Default: `local`, on the segment of the nodes. `client` is behind the router. */
  readonly from?: string
  readonly family?: 4 | 6
  /** Default: b. */
  readonly pods?: readonly Node[]
  /** The router has a route to the address, and no node answers ARP. */
  readonly bgp?: boolean
  /** Nodes whose speakers do not answer. */
  readonly silent?: readonly Node[]
  readonly withoutApi?: boolean
  readonly withoutKubeProxy?: boolean
}

export function targetOf(scene: Scene): TraceTarget {
  const {
    family = 4,
    protocol = 'TCP',
    policy = 'Cluster',
    pods = ['b'],
    sourceRanges = [],
  } = scene
  return {
    service: 'default/web',
    ip: VIPS[family],
    port: PORT,
    protocol,
    nodePort: NODE_PORT,
    policy,
    sourceRanges,
    pods: pods.map((node) => ({
      name: `web-${node}`,
      ip: podOf(node, family),
      port: PORT,
      node,
      serving: true,
    })),
    nodes: NODES.map((name) => ({
      name,
      addresses: addressesOf(name),
      podCidrs: [],
      announces: name === 'a' ? [scene.bgp ? 'bgp' : 'layer2'] : [],
    })),
  }
}

/** `pid`: of the process that has created the namespaces. */
export const speakersOf = ({ silent = [] }: Scene, pid = process.pid): Speakers => ({
  nodes: NODES,
  async fetch(node, path) {
    if (silent.some((it) => it === node)) return { unavailable: 'no response' }
    const netns = hostName(node).replace(/\d+$/, `${pid}`)
    const body = await must(
      inNamespace(netns, 'curl', '-sSXPOST', `http://127.0.0.1:${SPEAKER_PORT}${path}`),
    )
    return body.startsWith('{') ? { value: JSON.parse(body) as unknown } : { unavailable: body }
  },
})
