/** Finds the program that forwards the connections to Services. Connection forwarding and egress depend on it. */
import type { ComponentFlags } from '../../core/cluster-objects/pod-flags.ts'
import { REPLACED } from '../../core/diagnosis/kube-proxy.ts'
import type { SpeakerView } from './speaker-views.ts'

/** `other`: an unknown program has replaced kube-proxy on some node. `unknown`: no speaker has reported its proxy. */
export type ServiceProxy = 'kubeProxy' | 'cilium' | 'other' | 'unknown'

/** Data of the ConfigMap cilium-config. */
export type CiliumConfig = Readonly<Record<string, string>>

/** Former releases of Cilium write `strict`. */
const CILIUM_REPLACES = ['true', 'strict']

/** `cilium` is undefined if the ConfigMap does not exist, or the user may not read it. */
export function findServiceProxy(
  views: Iterable<Pick<SpeakerView, 'kubeProxy'>>,
  cilium: CiliumConfig | undefined,
): ServiceProxy {
  // Cilium gets the packets first, also where kube-proxy still runs and answers the speakers.
  if (CILIUM_REPLACES.includes(cilium?.['kube-proxy-replacement'] ?? '')) return 'cilium'
  const states = [...views].flatMap(({ kubeProxy }) => kubeProxy ?? [])
  if (states.includes(REPLACED)) return 'other'
  return states.length > 0 ? 'kubeProxy' : 'unknown'
}

/** Returns the name of the program that has replaced kube-proxy; undefined if none is known to. */
export function nameReplacement(proxy: ServiceProxy): string | undefined {
  if (proxy === 'cilium') return 'Cilium'
  return proxy === 'other' ? 'another program' : undefined
}

const MOVE_EFFECTS: Readonly<Record<ServiceProxy, string>> = {
  kubeProxy: 'Open connections survive the move.',
  cilium: 'Expect open connections to break: Cilium has replaced kube-proxy.',
  other:
    'Open connections can break: another program has replaced kube-proxy. With Calico, they survive in layer 2.',
  unknown:
    'Open connections survive the move if kube-proxy forwards them, which no speaker has confirmed.',
}

/** What the speakers show about the moves of open connections. */
export interface MoveFacts {
  readonly proxy: ServiceProxy
  /** A node whose speaker reports that connection forwarding fails. */
  readonly failingNode?: string | undefined
}

export const findFailingNode = (
  views: readonly Pick<SpeakerView, 'node' | 'problems'>[],
): string | undefined =>
  views.find(({ problems }) =>
    problems.some(({ reason }) => reason === 'ConnectionForwardingInactive'),
  )?.node

export const describeFailingNode = (node: string): string =>
  `connection forwarding fails on ${node}; see kubectl bellwether explain node/${node}`

/** Returns what happens to open connections when their address moves to another node. */
export function describeMoveEffect(
  flags: ComponentFlags,
  { proxy, failingNode }: MoveFacts,
): string {
  if (proxy === 'cilium') return MOVE_EFFECTS.cilium
  if (!flags.connectionForwarding) return 'Open connections break: connection forwarding is off.'
  if (failingNode === undefined) return MOVE_EFFECTS[proxy]
  return `Open connections can break: ${describeFailingNode(failingNode)}.`
}
