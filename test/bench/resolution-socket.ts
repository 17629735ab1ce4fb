/** Raw socket that sends ARP requests or neighbor solicitations on one interface, and receives the replies. */
import {
  ERRNO,
  PollSet,
  attachFilter,
  bind,
  must,
  recvfrom,
  sendto,
  setReceiveBuffer,
  socket,
} from '../../src/adapters/sockets/libc.ts'
import { LinkMonitor } from '../../src/adapters/sockets/netlink.ts'
import { encodeFilter } from '../../src/adapters/sockets/packet-filters.ts'
import type { Ip } from '../../src/core/net/ip.ts'
import type { Mac } from '../../src/core/net/mac.ts'
import { isMacAt } from '../../src/core/wire/ethernet.ts'
import { decodeEthernet } from '../fakes/frames.ts'
import { RESOLUTION_PROTOCOLS } from './resolution-protocols.ts'
import type { ResolutionProtocol, ResolutionReply } from './resolution-protocols.ts'

const AF_PACKET = 17
const SOCK_RAW = 3
/** Room for the replies of a speaker that was paused for seconds and then answers all requests at once. */
const RECEIVE_BYTES = 16 << 20

export class ResolutionSocket {
  readonly #fd = must(socket(AF_PACKET, SOCK_RAW, 0), 'socket(AF_PACKET)')
  readonly #poll = new PollSet([this.#fd])
  readonly #protocol: ResolutionProtocol
  readonly #mac: Mac
  readonly #ip: Ip
  readonly #address = new Uint8Array(20)
  readonly #buffer = new Uint8Array(2048)
  readonly #from = new Uint8Array(20)

  /** `mac`: sender address, if not the interface's own. The kernel then ignores the replies. */
  constructor(name: string, mac?: Mac, family: Ip['family'] = 4) {
    this.#protocol = RESOLUTION_PROTOCOLS[family]
    const { table } = new LinkMonitor()
    const link = [...table.links].find((link) => link.name === name)
    if (!link?.mac) throw new Error(`no interface ${name} with a MAC address here`)
    this.#mac = mac ?? link.mac
    const own = [...table.addresses].find(
      ({ index, ip }) => index === link.index && ip.family === family,
    )
    this.#ip = own?.ip ?? { family, value: 0n }
    must(attachFilter(this.#fd, encodeFilter(this.#protocol.program)), 'SO_ATTACH_FILTER')
    setReceiveBuffer(this.#fd, RECEIVE_BYTES)
    const view = new DataView(this.#address.buffer)
    view.setUint16(0, AF_PACKET, true)
    view.setUint16(2, this.#protocol.etherType)
    view.setInt32(4, link.index, true)
    must(bind(this.#fd, this.#address), `bind(${name})`)
  }

  /** Sends a request for `ip` to all hosts. Default of `senderIp`: the address of the interface. */
  sendRequest(ip: Ip, senderIp: Ip = this.#ip): void {
    const frame = this.#protocol.encodeRequest(ip, senderIp, this.#mac)
    must(sendto(this.#fd, frame, this.#address), 'sendto')
  }

  /**
   * Returns the next reply, or undefined after `timeoutMs`. The reply is valid until the next call.
   * `busyPoll`: polls the socket without sleeping, so that the wake-up time of this process is not measured.
   */
  receiveReply(timeoutMs: number, busyPoll = false): ResolutionReply | undefined {
    const deadline = performance.now() + timeoutMs
    for (;;) {
      const length = recvfrom(this.#fd, this.#buffer, this.#from)
      if (length === -ERRNO.EAGAIN) {
        const left = deadline - performance.now()
        if (left <= 0) return undefined
        if (!busyPoll) this.#poll.wait(Math.ceil(left))
        continue
      }
      const frame = decodeEthernet(this.#buffer.subarray(0, must(length, 'recvfrom')))
      const reply = frame.ok ? this.#protocol.decodeReply(frame.value) : undefined
      // Gratuitous ARP goes to the broadcast address and answers no request.
      if (reply && isMacAt(reply.targetMac, 0, this.#mac)) return reply
    }
  }
}
