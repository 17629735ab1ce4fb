/** Asks the kernel for the handles of the tables, without starting a program. A table that is created again has another one. */
import { sendto } from '../adapters/sockets/libc.ts'
import {
  NETLINK_NETFILTER,
  netlinkAddress,
  openNetlink,
  receiveNetlink,
} from '../adapters/sockets/netlink-socket.ts'
import { FAMILIES, TABLE } from '../core/data-path/rules/tables.ts'
import { decodeTableHandle, encodeTableRequest } from '../core/wire/nftables-table.ts'

const MAX_REPLY_BYTES = 1024

/** Returns a function that reads all handles, as one text. It throws if the kernel refuses the socket. */
export function openTableHandles(): () => string {
  let fd: number | undefined
  const reply = new Uint8Array(MAX_REPLY_BYTES)
  const requests = FAMILIES.map(({ family }) => encodeTableRequest(family, TABLE))
  const readHandle = (request: Uint8Array) => {
    fd ??= openNetlink(0, NETLINK_NETFILTER)
    // The kernel replies before this call returns.
    sendto(fd, request, netlinkAddress(0))
    return decodeTableHandle(reply.subarray(0, Math.max(0, receiveNetlink(fd, reply))))
  }
  return () => requests.map(readHandle).join()
}
