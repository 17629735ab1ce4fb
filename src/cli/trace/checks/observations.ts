/** Input of the verdict of a trace: what the plugin and the speakers have seen, and what they could not see. */
import type {
  Channel,
  NodeTrace,
  TraceRequest,
  TracedPacket,
} from '../../../core/trace/messages.ts'
import type { TracedPod } from '../../../core/trace/pods.ts'
import { parseAddressOrRange, rangeContains } from '../../../core/net/ip-range.ts'
import { parseIp } from '../../../core/net/ip.ts'
import type { ReadResult } from '../../../report/snapshot/read-result.ts'

/** One port on one address of a Service, according to the API server. */
export interface TraceTarget extends Pick<TraceRequest, 'service' | 'ip' | 'port' | 'protocol'> {
  readonly nodePort: number | undefined
  readonly healthCheckNodePort?: number | undefined
  /** True if sessions should carry the route, but none does. A speaker names `bgp` also without a session. */
  readonly lacksSession?: boolean
  readonly policy: 'Cluster' | 'Local'
  /** Empty: all clients. */
  readonly sourceRanges: readonly string[]
  /** Undefined: the user may not read them. */
  readonly pods: readonly TracedPod[] | undefined
  /** Empty if the user may not read them. */
  readonly nodes: readonly TargetNode[]
}

export interface TargetNode {
  readonly name: string
  readonly addresses: readonly string[]
  readonly podCidrs: readonly string[]
  readonly announces: NodeTrace['announces']
}

/** `reset`: after the handshake. `notSent`: this machine has refused to send. */
export type Outcome = 'answered' | 'reset' | 'refused' | 'unreachable' | 'timeout' | 'notSent'

export interface Attempt {
  /** Source port. */
  readonly port: number
  readonly outcome: Outcome
}

/** The machine of the plugin. */
export interface Client {
  /** Source address for the target. Undefined: it has no route. */
  readonly ip: string | undefined
  /** The target is in one of its subnets. */
  readonly isOnLink: boolean
  /** The node that it is, or on which it is a pod. */
  readonly node: string | undefined
  readonly attempts: readonly Attempt[]
  /** Tried only if the address has not answered. */
  readonly nodePort?: { readonly node: string; readonly ip: string; readonly outcome: Outcome }
}

export interface Observations {
  readonly target: TraceTarget
  /** Undefined: the plugin has only waited. */
  readonly client: Client | undefined
  /** By node. */
  readonly traces: ReadonlyMap<string, ReadResult<NodeTrace>>
  /** Ages of packets that all speakers could see, and whose answers had time to come. */
  readonly window: { readonly minAgeMs: number; readonly maxAgeMs: number }
}

export interface SeenPacket extends TracedPacket {
  readonly node: string
}

export const listPackets = ({ traces }: Observations): SeenPacket[] =>
  [...traces].flatMap(([node, { value }]) => value?.packets.map((it) => ({ ...it, node })) ?? [])

export const traceOf = ({ traces }: Observations, node = ''): NodeTrace | undefined =>
  traces.get(node)?.value

export const interfaceOf = (seen: Observations, packet: SeenPacket) =>
  traceOf(seen, packet.node)?.interfaces.find(({ name }) => name === packet.interface)

export const routeOf = (seen: Observations, node: string, ip: string) =>
  traceOf(seen, node)?.routes.find(({ to }) => to === ip)

/** Returns why the node can have missed a packet. Only without such a gap does a missing packet prove anything. */
export function findGap(seen: Observations, node: string, channel: Channel): string | undefined {
  const trace = traceOf(seen, node)
  if (!trace) return `${node} was not watched`
  return trace.incomplete.includes(channel)
    ? `${node} had more packets than a trace records`
    : undefined
}

/** Returns the nodes that announce the address. A speaker knows it better than its status. */
export function findAnnouncers(seen: Observations, by?: 'layer2' | 'bgp'): string[] {
  const all = new Map(seen.target.nodes.map(({ name, announces }) => [name, announces]))
  for (const [node, { value }] of seen.traces) if (value) all.set(node, value.announces)
  const counts = (it: string) => it === (by ?? it) && !(it === 'bgp' && seen.target.lacksSession)
  return [...all].flatMap(([node, its]) => (its.some(counts) ? node : []))
}

export const findNodeByMac = ({ traces }: Observations, mac: string): string | undefined =>
  [...traces].find(([, { value }]) => value?.macs.includes(mac))?.[0]

export const isAddressOf = (
  { target }: Observations,
  node: string | undefined,
  ip: string,
): boolean => target.nodes.some(({ name, addresses }) => name === node && addresses.includes(ip))

export function isInRanges(address: string, ranges: readonly string[]): boolean {
  const ip = parseIp(address)
  return ranges.some((text) => {
    const range = parseAddressOrRange(text.trim())
    return ip && range.ok && rangeContains(range.value, ip)
  })
}

/** Returns the node that has this address, or whose pod has it. */
export const findNodeByIp = ({ nodes }: TraceTarget, ip: string): string | undefined =>
  nodes.find(({ addresses, podCidrs }) => addresses.includes(ip) || isInRanges(ip, podCidrs))?.name

export const isConnected = (outcome: Outcome | undefined): boolean =>
  outcome === 'answered' || outcome === 'reset'
