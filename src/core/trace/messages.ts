/** Messages of a trace: the plugin starts it on each speaker, connects, stops it, and gets what the node has seen. */
import * as z from 'zod'
import { PACKET_KINDS } from '../wire/traced-headers.ts'

export const TRACE_PATHS = { start: '/debug/trace/start', stop: '/debug/trace/stop' } as const
export const MAX_TRACE_S = 150
export const MAX_CLIENT_PORTS = 16

const port = z.coerce.number<string>().int().min(1).max(65_535)

/** Query of `start`. */
export const traceRequest = z.object({
  /** `namespace/name`. */
  service: z.string(),
  ip: z.string(),
  protocol: z.enum(['TCP', 'UDP']),
  port,
  /** Source ports of the plugin's own connections, separated by commas. */
  clientPorts: z
    .string()
    .default('')
    .transform((text) => (text === '' ? [] : text.split(',')))
    .pipe(z.array(port).max(MAX_CLIENT_PORTS)),
  /** Without a `stop` in this time, the speaker discards the trace. */
  seconds: z.coerce.number<string>().positive().max(MAX_TRACE_S),
})
export type TraceRequest = Readonly<z.infer<typeof traceRequest>>

/** Response to `start`, and query of `stop`. */
export const traceHandle = z.object({ id: z.string() })

/**
 * Each channel has its own socket and its own limit, so that a flood of one hides nothing of the others.
 *
 * - `own`: packets between the address and the ports of the plugin
 * - `handshakes`: other packets with SYN, FIN or RST, or datagrams
 * - `acks`: other TCP packets of clients
 * - `control`: ARP, neighbor discovery, ICMP errors
 */
export const CHANNELS = ['own', 'handshakes', 'acks', 'control'] as const
export type Channel = (typeof CHANNELS)[number]

/** All packets with the same headers on one interface. */
const tracedPacket = z.object({
  kind: z.enum(PACKET_KINDS),
  /** `otherHost`: it came in, but for a MAC address that the interface does not have. */
  direction: z.enum(['in', 'out', 'otherHost']),
  interface: z.string(),
  /** '' on a link without MAC addresses. */
  sourceMac: z.string(),
  destinationMac: z.string(),
  source: z.string(),
  destination: z.string(),
  sourcePort: z.number(),
  destinationPort: z.number(),
  /** Of the first ones: see `TracedHeaders`. */
  ids: z.array(z.number()),
  count: z.number(),
  /** Times from the first and the last one to the end of the trace. */
  firstAgeMs: z.number(),
  lastAgeMs: z.number(),
})
export type TracedPacket = Readonly<z.infer<typeof tracedPacket>>

const tracedInterface = z.object({
  name: z.string(),
  addresses: z.array(z.string()),
  /** A bridge or a bond: each packet that it sends also appears on a port. */
  hasPorts: z.boolean(),
  /** Name of the sysctl, if it is 0. */
  forwardingOff: z.string().optional(),
  /** Name of the sysctl, if this is a bridge whose packets pass the rules of IP (br_netfilter). */
  bridgeNetfilter: z.string().optional(),
  /** The value in effect. */
  rpFilter: z.number(),
})

const tracedRoute = z.object({
  to: z.string(),
  /** Absent: there is no route. */
  interface: z.string().optional(),
  gateway: z.string().optional(),
  /** Entry of the next hop, if it is unusual. */
  neighbor: z.enum(['unresolved', 'static']).optional(),
})
export type TracedRoute = Readonly<z.infer<typeof tracedRoute>>

/** Response to `stop`. */
export const nodeTrace = z.object({
  /** Those of one channel are in the order of their first appearance. */
  packets: z.array(tracedPacket),
  /** Channels that have missed packets. */
  incomplete: z.array(z.enum(CHANNELS)),
  /** False: the speaker could not read the EndpointSlices, and has watched only the address. */
  watchedPods: z.boolean(),
  /** At the start or at the end of the trace. */
  announces: z.array(z.enum(['layer2', 'bgp'])),
  /** False: another program may forward packets where no packet socket sees them. */
  usesKubeProxy: z.boolean(),
  /** Of all interfaces. */
  macs: z.array(z.string()),
  /** Those with packets. */
  interfaces: z.array(tracedInterface),
  /** To clients and pods. */
  routes: z.array(tracedRoute),
})
export type NodeTrace = Readonly<z.infer<typeof nodeTrace>>
