/** What the packet thread needs from the kernel. A simulation passes another one. */
import { readFileSync } from 'node:fs'
import type { PacketSocket } from '../../adapters/sockets/af-packet.ts'
import { HalfOpenConnection } from '../../adapters/sockets/half-open-connection.ts'
import { findNeighbor } from '../../adapters/sockets/neighbor-table.ts'
import type { LinkMonitor } from '../../adapters/sockets/netlink.ts'
import type { PACKET_FILTERS } from '../../adapters/sockets/packet-filters.ts'
import type { Ip } from '../../core/net/ip.ts'

export type FrameSocket = Pick<PacketSocket, 'receive' | 'send' | 'takeDropCount'>
export type FrameSockets = Readonly<Record<keyof typeof PACKET_FILTERS, FrameSocket>>
export type Links = Pick<LinkMonitor, 'table' | 'update'>
export type TestConnection = Pick<HalfOpenConnection, keyof HalfOpenConnection>

/** Shows whether this node has the rules of kube-proxy for an address. */
export interface ProxyRuleTests {
  readonly connect: (ip: Ip, port: number) => TestConnection
  readonly findNeighbor: typeof findNeighbor
}

export interface Kernel {
  readonly sockets: FrameSockets
  readonly links: Links
  readonly proxyRuleTests: ProxyRuleTests
  readonly readFile: typeof readKernelFile
}

export const systemProxyRuleTests: ProxyRuleTests = {
  connect: (ip, port) => new HalfOpenConnection(ip, port),
  findNeighbor,
}

/** Returns '' if the file cannot be read: its interface can go at any time, and no reply may depend on it. */
export function readKernelFile(file: string): string {
  try {
    return readFileSync(file, 'utf8')
  } catch {
    return ''
  }
}
