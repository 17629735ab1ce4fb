/**
 * Tests the segment for the failure detector in the gossip thread: sends host probes
 * (core/layer2/host-probe.ts) and reports their replies, and reports when this node's own interface loses its
 * carrier. It also probes addresses of Services for the main thread.
 */
import type { ReceivedFrame } from '../../adapters/sockets/af-packet.ts'
import { copySenderMac } from '../../core/layer2/conflict-detection.ts'
import type { FrameBudget } from '../../core/layer2/frame-budget.ts'
import {
  PendingHostProbes,
  createHostProbe,
  decodeProbeReply,
} from '../../core/layer2/host-probe.ts'
import { formatIp, ipFromBytes, ipToBytes, parseIp } from '../../core/net/ip.ts'
import { CarrierMonitor, hasCarrier } from '../../core/net/links.ts'
import type { LinkTable } from '../../core/net/links.ts'
import type { PacketToGossip, PacketToMain, SegmentMessage } from '../messages/messages.ts'
import type { SendFrame } from './announcer.ts'
import type { ConflictHandler } from './conflict-handler.ts'
import type { FrameHandler } from './frame-handler.ts'
import type { FrameSocket, FrameSockets } from './kernel.ts'
import type { PacketStats } from './packet-stats.ts'

export interface SegmentMonitorDeps {
  readonly sockets: Pick<FrameSockets, 'arpReplies' | 'advertisements'>
  readonly budget: FrameBudget
  readonly send: SendFrame
  readonly frameHandler: FrameHandler
  readonly conflicts: ConflictHandler
  readonly stats: PacketStats
  readonly toGossip: (message: PacketToGossip) => void
  readonly toMain: (message: PacketToMain) => void
}

export class SegmentMonitor {
  readonly #deps: SegmentMonitorDeps
  readonly #sockets: readonly FrameSocket[]
  readonly #pendingProbes = new PendingHostProbes()
  readonly #pendingAddresses = new PendingHostProbes()
  #carrier: CarrierMonitor | undefined
  #isUp = true

  constructor(deps: SegmentMonitorDeps) {
    this.#deps = deps
    this.#sockets = [deps.sockets.arpReplies, deps.sockets.advertisements]
  }

  handleMessage(message: SegmentMessage, links: LinkTable): void {
    const ip = ipFromBytes(message.ip)
    if (!ip) return
    switch (message.kind) {
      case 'localAddress':
        this.#carrier = new CarrierMonitor(ip)
        return this.updateCarrier(links)
      case 'probeHost': {
        const probe = createHostProbe(ip, links)
        if (!probe) return
        const { budget, send, toGossip } = this.#deps
        const now = performance.now()
        if (budget.readyAt(probe.ifindex, 'urgent') > now)
          toGossip({ kind: 'hostProbeSkipped', ip: message.ip })
        else if (send(ip.family, probe.ifindex, probe.frame)) this.#pendingProbes.add(ip, now)
      }
    }
  }

  /** Sends nothing if the address is in no subnet of this node, or if the budget has no room. */
  probeAddress(address: string, links: LinkTable): void {
    const { budget, send } = this.#deps
    const ip = parseIp(address)
    const probe = ip && createHostProbe(ip, links)
    const now = performance.now()
    if (!ip || !probe || budget.readyAt(probe.ifindex, 'routine') > now) return
    if (send(ip.family, probe.ifindex, probe.frame)) this.#pendingAddresses.add(ip, now)
  }

  updateCarrier(links: LinkTable): void {
    const up = this.#carrier?.update(links)
    if (up !== undefined) this.#deps.toGossip({ kind: 'carrier', up })
    if (up) this.#deps.toMain({ kind: 'nodeLink', remaining: undefined })
    this.#isUp = up ?? this.#isUp
    if (this.#isUp) return
    // A VLAN on the interface loses its carrier a moment later.
    const working = new Map(links.links.filter(hasCarrier).map(({ index, name }) => [index, name]))
    const addresses = links.addresses.filter(({ index }) => working.has(index))
    this.#deps.toMain({ kind: 'nodeLink', remaining: { names: [...working.values()], addresses } })
  }

  /** Handles at most `limit` frames of each socket. */
  receive(limit: number): void {
    for (const socket of this.#sockets) {
      for (let i = 0; i < limit; i++) {
        const frame = socket.receive()
        if (!frame) break
        if (frame.truncated) this.#deps.stats.countDrop('oversized')
        else this.#handleReply(frame)
      }
    }
  }

  #handleReply(frame: ReceivedFrame): void {
    const { frameHandler, conflicts, stats, toGossip, toMain } = this.#deps
    frameHandler.checkSender(frame)
    const host = decodeProbeReply(frame.bytes.subarray(0, frame.length))
    if (!host.ok) return stats.countDrop(host.reason)
    const now = performance.now()
    const mac = copySenderMac(frame)
    conflicts.setHostMac(now, host.value, mac)
    if (this.#pendingProbes.complete(host.value, now)) {
      toGossip({ kind: 'hostAlive', ip: ipToBytes(host.value) })
    } else if (conflicts.isSpeakerMac(mac) && this.#pendingAddresses.complete(host.value, now)) {
      toMain({ kind: 'addressAnswered', ip: formatIp(host.value) })
    } else stats.countDrop('noPendingProbe')
  }
}
