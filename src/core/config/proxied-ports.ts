/**
 * Ports of an address that kube-proxy translates for any client, and for the node itself (pkg/proxy/iptables/proxier.go,
 * syncProxyRules). A check at another port shows nothing: in mode iptables, a port without endpoints is rejected in INPUT and
 * FORWARD only, so the node's own SYN leaves as if all rules were lost.
 */
import type { Endpoint, Service } from './model.ts'
import { isProxyIgnoring } from './endpoint-slice.ts'
import { includesIp } from '../net/ip.ts'
import type { Ip } from '../net/ip.ts'

export interface ProxiedPort {
  readonly port: number
  /** Never empty. The node's own connections go to those of all nodes, also with policy Local. */
  readonly endpoints: readonly Endpoint[]
}

/** Returns the first such TCP port. `only`: no other number counts. */
export function findProxiedPort(
  { labels, ports, sourceRanges, clusterIPs, proxyModeIps = [] }: Service,
  all: readonly Endpoint[],
  ip: Ip,
  only?: number,
): ProxiedPort | undefined {
  if (sourceRanges || isProxyIgnoring(labels) || includesIp(proxyModeIps, ip)) return undefined
  if (!clusterIPs.some(({ family }) => family === ip.family)) return undefined
  const serving = all.filter(({ serving, family }) => serving && family === ip.family)
  // A Service can have thousands of ports and endpoints. The endpoints of a slice share one list.
  const lists = new Set(serving.map(({ tcpPorts }) => tcpPorts))
  const names = new Set([...lists].flat())
  const found = ports.find(
    ({ name = '', protocol, port }) =>
      protocol === 'TCP' && port === (only ?? port) && (names.has(name) || lists.has(undefined)),
  )
  if (!found) return undefined
  const ofPort = serving.filter(({ tcpPorts }) => tcpPorts?.includes(found.name ?? '') ?? true)
  const ready = ofPort.filter((it) => it.ready)
  return { port: found.port, endpoints: ready.length > 0 ? ready : ofPort }
}
