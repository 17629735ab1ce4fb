/** Sorts the packets of all nodes into connections. The ID of the first packet links both sides of an address translation. */
import { connectionKey } from '../../../core/trace/packet-log.ts'
import { listPackets } from './observations.ts'
import type { Observations, SeenPacket } from './observations.ts'

/** Packets on one side of the translation. */
export interface Side {
  /** SYNs or datagrams of the client. */
  readonly requests: readonly SeenPacket[]
  readonly replies: readonly SeenPacket[]
  /** Resets and ICMP errors for the client. */
  readonly refusals: readonly SeenPacket[]
  readonly acks: readonly SeenPacket[]
}

export interface Flow {
  /** The client, as the nodes see it. */
  readonly ip: string
  readonly port: number
  /** With the address of the Service. */
  readonly front: Side
  /** With the address of a pod. */
  readonly back: Side
  /** Other clients use the same IDs, so `back` is empty. */
  readonly isAmbiguous: boolean
}

export function findFlows(seen: Observations): Flow[] {
  const { ip, port } = seen.target
  const packets = listPackets(seen)
  const byConnection = Map.groupBy(packets, connectionKey)
  const isFront = (it: SeenPacket) => it.destination === ip && it.destinationPort === port
  const pods = new Set(seen.target.pods?.map((it) => `${it.ip} ${it.port}`))
  const requests = packets.filter(
    (it) =>
      it.ids.length > 0 &&
      (isFront(it) || it.kind === 'syn' || pods.has(`${it.destination} ${it.destinationPort}`)),
  )
  const byId = Map.groupBy(
    requests.flatMap((packet) => packet.ids.map((id) => ({ id, packet }))),
    ({ id }) => id,
  )
  const linkedById = new Map(
    [...byId].flatMap(([id, its]) => {
      const all = its.map(({ packet }) => packet)
      const isUnique = new Set(all.filter(isFront).map(connectionKey)).size === 1
      return isUnique ? [[id, all.filter((it) => !isFront(it))] as const] : []
    }),
  )
  const toSide = (firsts: readonly SeenPacket[]): Side => {
    const all = [...new Set(firsts.map(connectionKey))].flatMap(
      (key) => byConnection.get(key) ?? [],
    )
    const isOfClient = (it: SeenPacket) =>
      firsts.some(({ source, sourcePort }) => source === it.source && sourcePort === it.sourcePort)
    const pick = (ofClient: boolean, ...kinds: SeenPacket['kind'][]) =>
      all.filter((it) => kinds.includes(it.kind) && isOfClient(it) === ofClient)
    return {
      requests: pick(true, 'syn', 'datagram'),
      replies: pick(false, 'synAck', 'datagram'),
      refusals: pick(false, 'reset', 'icmpError'),
      acks: pick(true, 'ack', 'fin'),
    }
  }
  return [...Map.groupBy(requests.filter(isFront), connectionKey).values()].map((firsts) => {
    const ids = firsts.flatMap((it) => it.ids).filter((id) => linkedById.has(id))
    return {
      ip: firsts[0]?.source ?? '',
      port: firsts[0]?.sourcePort ?? 0,
      front: toSide(firsts),
      back: toSide(ids.flatMap((id) => linkedById.get(id) ?? [])),
      isAmbiguous: ids.length === 0,
    }
  })
}

/** A packet passes stacked interfaces, such as a bond and its VLAN. Returns it on the one that has the routes. */
export const findIncoming = (packets: readonly SeenPacket[], node: string | undefined) =>
  packets.findLast((it) => it.node === node && it.direction === 'in')

export const findOutgoing = (packets: readonly SeenPacket[], node: string | undefined) =>
  packets.find((it) => it.node === node && it.direction === 'out')
