/**
 * Handles received frames: checks whether this node may answer at the moment, prepares the reply
 * (core/layer2/responder.ts), and detects takeovers and address conflicts by the sender of the frame.
 */
import type { ReceivedFrame } from '../../adapters/sockets/af-packet.ts'
import type { OwnershipLease } from '../../adapters/process/ownership-lease.ts'
import {
  copySenderMac,
  findVipUsedBySender,
  isAnnouncement,
  isSenderMac,
} from '../../core/layer2/conflict-detection.ts'
import { Responder } from '../../core/layer2/responder.ts'
import type { VipStates } from '../../core/layer2/vip-states.ts'
import type { Vip } from '../../core/layer2/vip-table.ts'
import { isSubnetRouterAnycast } from '../../core/net/ip-range.ts'
import { isMacAt, isMulticastMacAt } from '../../core/wire/ethernet.ts'
import type { ConflictHandler } from './conflict-handler.ts'
import type { NodeInterfaces } from './node-interfaces.ts'
import type { PacketDropReason } from './drop-reasons.ts'

export interface FrameHandlerDeps {
  readonly states: VipStates
  readonly interfaces: NodeInterfaces
  readonly conflicts: ConflictHandler
  readonly lease: Pick<OwnershipLease, 'holds' | 'takeMessageSignal'>
  /** Applies all messages that were posted to this thread. */
  readonly receiveMessages: () => void
  /** Announces a requested VIP ahead of its turn; returns false if it is still being probed. */
  readonly expedite: (vip: Vip) => boolean
  /** Another host uses a VIP of this node. */
  readonly usedByOther: (vip: Vip) => void
  /** Another speaker has announced a VIP that it takes over from this node. */
  readonly takenOver: (vip: Vip) => void
}

export class FrameHandler {
  /** Has the reply to the last frame, valid until the next `handle`. */
  readonly responder = new Responder()
  readonly #deps: FrameHandlerDeps
  /**
   * Whether the ownership lease held at the beginning of this turn and all messages posted before have been
   * applied. Otherwise the table of VIPs may be outdated.
   */
  isTableCurrent = false

  constructor(deps: FrameHandlerDeps) {
    this.#deps = deps
  }

  /** Prepares the reply to a frame, or returns why the frame gets none. */
  handle(frame: ReceivedFrame): PacketDropReason | undefined {
    const { lease, states, interfaces, receiveMessages } = this.#deps
    // Checked for each frame: the process may have been paused since the last one.
    if (!this.isTableCurrent || !lease.holds) return 'noOwnershipLease'
    // A table that was sent before the frame arrived must be applied first, even if this thread runs late.
    if (lease.takeMessageSignal()) receiveMessages()
    if (frame.outgoing) return 'outgoing'
    const iface = interfaces.get(frame.ifindex)
    if (frame.otherHost) {
      const isForUs =
        isMulticastMacAt(frame.bytes, 0) ||
        (iface !== undefined && isMacAt(frame.bytes, 0, iface.mac))
      return isForUs ? 'vlanTagged' : 'notForUs'
    }
    if (frame.truncated) return 'oversized'
    this.checkSender(frame, iface)
    const reason = this.responder.respond(frame, iface, states.vips)
    const { vip } = this.responder
    return reason ?? (vip && this.#checkPhase(vip, frame))
  }

  #checkPhase(vip: Vip, frame: ReceivedFrame): PacketDropReason | undefined {
    const { states, expedite } = this.#deps
    switch (states.phaseOf(vip.text)) {
      case 'answering':
      case 'releasing':
        return states.isBeforeTakeover(vip, frame) ? 'beforeTakeover' : undefined
      case 'probing':
      case 'takingOver':
      case 'withdrawn':
        // The sender gets the announcement instead of a reply.
        return expedite(vip) ? 'beforeTakeover' : 'notYetAnnounced'
      case 'yielded':
      case 'leftToHost':
        return 'yielded'
      case 'absent':
      case 'takenOver':
      case 'watching':
        return 'notAnnounced'
    }
  }

  /** Checks whether another host uses one of our VIPs: to take it over, or in conflict with us. */
  checkSender(frame: ReceivedFrame, iface = this.#deps.interfaces.get(frame.ifindex)): void {
    const { states, interfaces, conflicts, usedByOther, takenOver } = this.#deps
    const vip = iface && findVipUsedBySender(frame, iface.name, states.vips)
    if (!vip) return
    for (const mac of interfaces.macs) if (isSenderMac(frame, mac)) return
    // A firewall can answer there by proxy ARP.
    const isElsewhere =
      interfaces.isOtherNetwork(vip, iface.index) && !conflicts.isSpeakerMac(copySenderMac(frame))
    if (!isElsewhere) usedByOther(vip)
    if (vip.releasing && states.phaseOf(vip.text) !== 'watching') {
      if (!vip.waitsForTaken && isAnnouncement(frame) && states.onClaimed(vip.text)) takenOver(vip)
    } else if (this.isTableCurrent && !isElsewhere && !isSubnetRouterAnycast(vip.ip)) {
      // Several nodes may reply for an anycast address (RFC 4862 section 5.4).
      conflicts.observe(performance.now(), vip, copySenderMac(frame), iface)
    }
  }
}
