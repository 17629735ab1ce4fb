/** Sockets for netlink(7). */
import { ERRNO, bind, close, must, recvfrom, sendto, setReceiveBuffer } from './libc.ts'
import { SOCK, openSocket } from './open-socket.ts'

const AF_NETLINK = 16
const NETLINK_ROUTE = 0
export const NETLINK_NETFILTER = 12
const RECEIVE_BUFFER_BYTES = 1 << 20

/** `groups`: of notifications. */
export function openNetlink(groups: number, protocol = NETLINK_ROUTE): number {
  const steps = [(fd: number) => bind(fd, netlinkAddress(groups))]
  const fd = must(openSocket(AF_NETLINK, SOCK.raw, steps, protocol), 'socket(AF_NETLINK)')
  setReceiveBuffer(fd, RECEIVE_BUFFER_BYTES)
  return fd
}

/** Opens a socket for the time of `use`. Throws if the kernel refuses. */
export function withNetlink<T>(use: (fd: number) => T, protocol = NETLINK_ROUTE): T {
  const fd = openNetlink(0, protocol)
  try {
    return use(fd)
  } finally {
    close(fd)
  }
}

/** Encodes a struct sockaddr_nl. */
function netlinkAddress(groups: number): Uint8Array {
  const bytes = new Uint8Array(12)
  const view = new DataView(bytes.buffer)
  view.setUint16(0, AF_NETLINK, true)
  view.setUint32(8, groups, true)
  return bytes
}

/** Returns the length of the request, or the negative errno. */
export const sendNetlink = (fd: number, request: Uint8Array): number =>
  sendto(fd, request, netlinkAddress(0))

/** The kernel cuts a longer reply off. */
const reply = new Uint8Array(4096)

/** Returns the first reply, which is valid until the next call. The kernel has queued it when the request is sent. */
export function askKernel(fd: number, request: Uint8Array): Uint8Array {
  sendNetlink(fd, request)
  return reply.subarray(0, Math.max(0, receiveNetlink(fd, reply)))
}

const from = new Uint8Array(12)

/** Returns the length of the next datagram, or the negative errno. */
export function receiveNetlink(fd: number, buffer: Uint8Array): number {
  for (;;) {
    const length = recvfrom(fd, buffer, from)
    if (length !== -ERRNO.EINTR) return length
  }
}
