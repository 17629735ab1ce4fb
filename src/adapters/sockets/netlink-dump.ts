/** Reads all objects of one kind from the kernel: a dump of rtnetlink(7). */
import type { Decoded } from '../../core/decoded.ts'
import { encodeDumpRequest } from '../../core/wire/rtnetlink.ts'
import type { DumpEnd, DumpKind, NetlinkDropReason } from '../../core/wire/rtnetlink.ts'
import { ERRNO, PollSet, errnoName, must } from './libc.ts'
import { receiveNetlink, sendNetlink } from './netlink-socket.ts'

export const MAX_DATAGRAM_BYTES = 1 << 16
const DUMP_TIMEOUT_MS = 5000

interface Message {
  readonly kind: string
}

/**
 * Returns false if a change interrupted the dump (NLM_F_DUMP_INTR), which makes it inconsistent. The socket may then hold the
 * rest of it. Throws if the kernel refuses.
 */
export function readDump<T extends Message>(
  fd: number,
  what: DumpKind,
  decode: (bytes: Uint8Array) => Decoded<readonly T[], NetlinkDropReason>,
  onMessage: (message: T) => void,
): boolean {
  must(sendNetlink(fd, encodeDumpRequest(what)), 'netlink dump')
  const poll = new PollSet([fd])
  const buffer = new Uint8Array(MAX_DATAGRAM_BYTES)
  const deadline = performance.now() + DUMP_TIMEOUT_MS
  for (;;) {
    const length = receiveNetlink(fd, buffer)
    if (length === -ERRNO.EAGAIN) {
      if (performance.now() > deadline) throw new Error('netlink dump: timeout')
      poll.wait(100)
      continue
    }
    must(length, 'netlink dump')
    const messages = decode(buffer.subarray(0, length))
    if (!messages.ok) throw new Error(`netlink dump: ${messages.reason}`)
    for (const message of messages.value) onMessage(message)
    const end = findEnd(messages.value)
    if (end) return end.kind === 'done'
  }
}

const isError = (message: Message): message is Extract<DumpEnd, { kind: 'error' }> =>
  message.kind === 'error'

function findEnd(messages: readonly Message[]): Message | undefined {
  const failure = messages.find(isError)
  if (failure) throw new Error(`netlink dump: ${errnoName(failure.errno)}`)
  return messages.find(({ kind }) => kind === 'interrupted' || kind === 'done')
}
