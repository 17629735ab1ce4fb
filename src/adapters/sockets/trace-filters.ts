/** Kernel filters for the channels of a trace. They compare the last 32 bits of an address. */
import { parseIp } from '../../core/net/ip.ts'
import type { Channel } from '../../core/trace/messages.ts'
import type { TraceScope } from '../../core/trace/packet-log.ts'
import { ETHERNET_OFFSET, ETHERTYPE, IP_ETHERTYPES } from '../../core/wire/ethernet.ts'
import { ND_TYPE } from '../../core/wire/ndp.ts'
import { IP_LAYOUT, TCP_FLAGS_AT } from '../../core/wire/tcp-syn.ts'
import {
  ARP_AT,
  ICMP,
  ICMP_BYTES,
  IP_PROTOCOLS,
  TCP_FLAG,
  UDP_BYTES,
} from '../../core/wire/traced-headers.ts'
import { IP_HEADER, encodeFilter, hasEtherType } from './packet-filters.ts'
import type { Condition, Program } from './packet-filters.ts'

/** A filter must fit into `net.core.optmem_max`. With more pods, it compares only their ports. */
const MAX_PODS = 12

/** Returns undefined for a channel that the trace does not need. */
export function encodeTraceFilter(scope: TraceScope, channel: Channel): Uint8Array | undefined {
  const program = toProgram(scope, channel)
  const ipBytes = IP_LAYOUT[scope.family].tcp
  const transportBytes = scope.protocol === 'TCP' ? TCP_FLAGS_AT + 1 : UDP_BYTES
  const bodyBytes = channel === 'control' ? ICMP_BYTES + ipBytes + UDP_BYTES : transportBytes
  if (program.length === 0) return undefined
  return encodeFilter(program, ETHERNET_OFFSET.payload + ipBytes + bodyBytes)
}

interface Server {
  readonly ip?: string
  readonly port: number
}

const equals = (size: Condition[0], at: number, value: number): Condition => [
  size,
  IP_HEADER + at,
  '==',
  value,
]

/** `end`: offset of the byte behind the address. */
const endsWith = (end: number, ip: string | undefined): Condition[] =>
  ip === undefined
    ? []
    : [equals('word', end - 4, Number((parseIp(ip)?.value ?? 0n) & 0xffff_ffffn))]

function toProgram(scope: TraceScope, channel: Channel): Program {
  const { family, protocol, pods, clientPorts } = scope
  const { protocol: protocolAt, destination, tcp: body } = IP_LAYOUT[family]
  const podPorts = [...new Set(pods.map(({ port }) => port))].map((port) => ({ port }))
  const servers: readonly Server[] = [scope, ...(pods.length > MAX_PODS ? podPorts : pods)]
  const isFamily = hasEtherType(IP_ETHERTYPES[family])
  /** `start`: offset of the IP header. */
  const to = ({ ip, port }: Server, start = 0) => [
    ...endsWith(start + body, ip),
    equals('half', start + body + 2, port),
    equals('byte', start + protocolAt, IP_PROTOCOLS[protocol]),
    isFamily,
  ]
  const from = ({ ip, port }: Server) => [
    ...endsWith(destination, ip),
    equals('half', body, port),
    equals('byte', protocolAt, IP_PROTOCOLS[protocol]),
    isFamily,
  ]
  const hasFlag = (flags: number): Condition[] =>
    protocol === 'TCP' ? [['byte', IP_HEADER + body + TCP_FLAGS_AT, '&', flags]] : []
  const isIcmp = (type: number) => [
    equals('byte', protocolAt, ICMP[family].protocol),
    equals('byte', body, type),
  ]
  switch (channel) {
    case 'own':
      return clientPorts.flatMap((port) => [
        [equals('half', body, port), ...to(scope)],
        [equals('half', body + 2, port), ...from(scope)],
      ])
    case 'handshakes':
      return servers
        .flatMap((it) => [to(it), from(it)])
        .map((it) => [...it, ...hasFlag(TCP_FLAG.syn | TCP_FLAG.fin | TCP_FLAG.reset)])
    case 'acks':
      return protocol === 'TCP' ? servers.map((it) => [...to(it), ...hasFlag(TCP_FLAG.ack)]) : []
    case 'control': {
      const arp = [ARP_AT.sender, ARP_AT.target].map((at) => [
        hasEtherType(ETHERTYPE.arp),
        ...endsWith(at + 4, scope.ip),
      ])
      const discovery = Object.values(ND_TYPE).map((type) => [
        isFamily,
        ...isIcmp(type),
        ...endsWith(body + ICMP_BYTES + 16, scope.ip),
      ])
      const errors = ICMP[family].errors.flatMap((type) =>
        [scope, ...podPorts].map((it) => [...isIcmp(type), ...to(it, body + ICMP_BYTES)]),
      )
      return [...(family === 4 ? arp : discovery), ...errors]
    }
  }
}
