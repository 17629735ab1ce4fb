/**
 * Runs a PacketLoop on the sockets of this node. It waits in poll(2) for frames, interface changes, messages of the other
 * threads and the next scheduled announcement, and for nothing else.
 */
import { PacketSocket } from '../../adapters/sockets/af-packet.ts'
import {
  PollSet,
  SOCK_CLOEXEC,
  SOCK_NONBLOCK,
  eventfd,
  must,
  read,
} from '../../adapters/sockets/libc.ts'
import { LinkMonitor } from '../../adapters/sockets/netlink.ts'
import type { AnnounceOptions } from '../messages/messages.ts'
import { readKernelFile, systemProxyRuleTests } from './kernel.ts'
import { PacketLoop } from './packet-loop.ts'
import type { PacketPorts } from './packet-loop.ts'

/** Positions in the poll set. */
const POLL = {
  wake: 0,
  links: 1,
  arpRequests: 2,
  solicitations: 3,
  arpReplies: 4,
  advertisements: 5,
} as const

/** Returns after the message 'stop'. Throws if the kernel refuses a socket: they require CAP_NET_RAW. */
export function runLoop(
  ports: PacketPorts,
  exclude: readonly RegExp[],
  options: AnnounceOptions,
): void {
  const wakeFd = must(eventfd(0, SOCK_NONBLOCK | SOCK_CLOEXEC), 'eventfd')
  // In the order of POLL.
  const sockets = {
    arpRequests: new PacketSocket('arpRequests'),
    solicitations: new PacketSocket('solicitations'),
    arpReplies: new PacketSocket('arpReplies'),
    advertisements: new PacketSocket('advertisements'),
  }
  const allSockets = Object.values(sockets)
  const links = new LinkMonitor()
  const kernel = {
    sockets,
    links,
    proxyRuleTests: systemProxyRuleTests,
    readFile: readKernelFile,
  }
  const loop = new PacketLoop(ports, kernel, exclude, options)
  ports.toMain({ kind: 'ready', wakeFd })
  loop.start()

  const poll = new PollSet([wakeFd, links.fd, ...allSockets.map(({ fd }) => fd)])
  const wakes = new Uint8Array(8)
  // One object for all turns: a frame must cause no allocation.
  const readable = { messages: false, links: false, replies: false }
  while (!loop.isStopped) {
    poll.wait(loop.timeoutMs())
    readable.messages = poll.readable(POLL.wake)
    readable.links = poll.readable(POLL.links)
    readable.replies = poll.readable(POLL.arpReplies) || poll.readable(POLL.advertisements)
    if (readable.messages) read(wakeFd, wakes)
    loop.turn(readable)
    for (let i: number = POLL.arpRequests; i <= POLL.advertisements; i++) {
      // Otherwise poll(2) returns at once.
      if (poll.failed(i)) for (const socket of allSockets) socket.clearError()
    }
  }
  for (const socket of [...allSockets, links]) socket.close()
  // The eventfd stays open: a late wake-up must not write to another file that reuses its number.
  ports.toMain({ kind: 'stopped' })
}
