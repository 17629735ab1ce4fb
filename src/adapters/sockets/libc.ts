/**
 * Synchronous calls of the C library that Node does not provide. Each returns the result of the C function,
 * or the negative errno.
 */
import { constants } from 'node:os'
import { getSystemErrorName } from 'node:util'
import koffi from 'koffi'

const libc = koffi.load(null)

type Call = (...args: unknown[]) => number
const orErrno = (result: number): number => (result < 0 ? -koffi.errno() : result)
const define = (prototype: string): Call => {
  const call = libc.func(prototype) as Call
  return (...args) => orErrno(call(...args))
}
/** Defines a function at its first call. macOS lacks it, and the simulation imports this module there. */
const defineLazily = (prototype: string): Call => {
  let call: Call | undefined
  return (...args) => (call ??= define(prototype))(...args)
}
/** Defines a function that is called for each frame: `orErrno` would allocate an array for its arguments. */
const defineRaw = (prototype: string): Call => libc.func(prototype) as Call

export const socket: (family: number, type: number, protocol: number) => number = define(
  'int socket(int family, int type, int protocol)',
)
export const close: (fd: number) => number = define('int close(int fd)')
/** Returns free pages of the heap to the system, except `pad` bytes. Takes about 2 ms. */
export const mallocTrim: (pad: number) => number = defineLazily('int malloc_trim(size_t pad)')
export const eventfd: (initial: number, flags: number) => number = defineLazily(
  'int eventfd(uint initial, int flags)',
)

const bindCall = define('int bind(int fd, void *address, uint length)')
export const bind = (fd: number, address: Uint8Array): number =>
  bindCall(fd, address, address.length)

const connectCall = define('int connect(int fd, void *address, uint length)')
/** With SOCK_NONBLOCK, it returns -EINPROGRESS. */
export const connect = (fd: number, address: Uint8Array): number =>
  connectCall(fd, address, address.length)

const getsocknameCall = define('int getsockname(int fd, void *address, void *length)')
export const getsockname = (fd: number, address: Uint8Array): number =>
  getsocknameCall(fd, address, Uint32Array.of(address.length))

const setsockoptCall = define(
  'int setsockopt(int fd, int level, int name, void *value, uint length)',
)
export const setsockopt = (fd: number, level: number, name: number, value: Uint8Array): number =>
  setsockoptCall(fd, level, name, value, value.length)

const getsockoptCall = define(
  'int getsockopt(int fd, int level, int name, void *value, void *length)',
)
export const getsockopt = (fd: number, level: number, name: number, value: Uint32Array): number =>
  getsockoptCall(fd, level, name, value, Uint32Array.of(value.byteLength))

const mmapCall = libc.func(
  'void *mmap(void *address, size_t length, int protection, int flags, int fd, long offset)',
) as (...args: unknown[]) => bigint | null
const munmapCall = define('int munmap(void *address, size_t length)')
const READ_WRITE = 3
const MAP_SHARED = 1
const MAP_FAILED = 2n ** 64n - 1n
/** Maps memory shared with the kernel. Nothing may access `memory` after `unmap`. */
export function mmap(fd: number, length: number): { memory: ArrayBuffer; unmap(): void } {
  const at = mmapCall(null, length, READ_WRITE, MAP_SHARED, fd, 0)
  if (at === null || BigInt.asUintN(64, at) === MAP_FAILED) {
    throw new Error(`mmap: ${errnoName(koffi.errno())}`)
  }
  return { memory: koffi.view(at, length), unmap: () => void munmapCall(at, length) }
}

koffi.struct('bw_sock_fprog', { len: 'uint16_t', filter: 'void *' })
const attachCall = define(
  'int setsockopt(int fd, int level, int name, bw_sock_fprog *program, uint length)',
)
/** Attaches a classic BPF program of 8-byte instructions (socket(7), SO_ATTACH_FILTER). */
export const attachFilter = (fd: number, program: Uint8Array): number =>
  attachCall(fd, SOL_SOCKET, 26, { len: program.length / 8, filter: program }, 16)

/** ioctl(2) with a pointer. */
export const ioctl: (fd: number, request: number, argument: ArrayBufferView) => number = define(
  'int ioctl(int fd, ulong request, void *argument)',
)

const SYS_SCHED_SETATTR: Partial<Record<NodeJS.Architecture, number>> = { x64: 314, arm64: 274 }
const setattrCall = define('long syscall(long number, int thread, void *attributes, uint flags)')
/** sched_setattr(2) for this thread, with a `struct sched_attr`. Most C libraries have no function for it. */
export function schedSetattr(attributes: Uint8Array): number {
  const number = SYS_SCHED_SETATTR[process.arch]
  return number === undefined ? -ERRNO.ENOSYS : setattrCall(number, 0, attributes, 0)
}

const readCall = define('long read(int fd, void *buffer, size_t length)')
export const read = (fd: number, buffer: Uint8Array): number => readCall(fd, buffer, buffer.length)

const recvfromCall = defineRaw(
  'long recvfrom(int fd, void *buffer, size_t length, int flags, void *address, void *addressLength)',
)
const fromLength = new Uint32Array(1)
/** Does not block: returns -EAGAIN if there is nothing. Writes the address of the sender to `from`. */
export function recvfrom(fd: number, buffer: Uint8Array, from: Uint8Array): number {
  fromLength[0] = from.length
  return orErrno(recvfromCall(fd, buffer, buffer.length, MSG_DONTWAIT, from, fromLength))
}

const sendtoCall = defineRaw(
  'long sendto(int fd, void *buffer, size_t length, int flags, void *address, uint addressLength)',
)
/** Does not block: returns -EAGAIN or -ENOBUFS if the queue is full. */
export const sendto = (fd: number, buffer: Uint8Array, address: Uint8Array): number =>
  orErrno(sendtoCall(fd, buffer, buffer.length, MSG_DONTWAIT, address, address.length))

const pollCall = defineRaw('int poll(void *fds, ulong count, int timeoutMs)')
const POLLIN = 1
const POLLERR = 8
/** poll(2) for reading from a fixed list of file descriptors. */
export class PollSet {
  readonly #fds: Int32Array
  readonly #events: Int16Array

  constructor(fds: readonly number[]) {
    const memory = new ArrayBuffer(fds.length * 8)
    this.#fds = new Int32Array(memory)
    this.#events = new Int16Array(memory)
    for (const [i, fd] of fds.entries()) {
      this.#fds[i * 2] = fd
      this.#events[i * 4 + 2] = POLLIN
    }
  }

  /** Blocks until a file descriptor is readable or a signal arrives. -1: no timeout. */
  wait(timeoutMs: number): void {
    const result = orErrno(pollCall(this.#fds, this.#fds.length / 2, timeoutMs))
    if (result < 0) {
      this.#events.forEach((_, i) => i % 4 === 3 && (this.#events[i] = 0))
      if (result !== -ERRNO.EINTR) must(result, 'poll')
    }
  }

  /** True also for errors, which the next read returns. `index`: position in the list. */
  readable(index: number): boolean {
    return this.#events[index * 4 + 3] !== 0
  }

  /** Only needed for sockets that are read without a system call, which would return the error. */
  failed(index: number): boolean {
    return ((this.#events[index * 4 + 3] ?? 0) & POLLERR) !== 0
  }
}

export const SOL_SOCKET = 1
const MSG_DONTWAIT = 0x40
export const SOCK_NONBLOCK = 0o4000
export const SOCK_CLOEXEC = 0o2000000
export const ERRNO = constants.errno

/** Returns the result; throws if it is an errno. */
export function must(result: number, what: string): number {
  if (result < 0) throw new Error(`${what}: ${errnoName(-result)}`)
  return result
}

/** Returns the name, such as `ENETDOWN`. */
export const errnoName = (errno: number): string => getSystemErrorName(-errno)

/** Sets the size of the receive queue, with CAP_NET_ADMIN also above net.core.rmem_max. */
export function setReceiveBuffer(fd: number, bytes: number): void {
  const value = new Uint8Array(Int32Array.of(bytes).buffer)
  const SO_RCVBUF = 8
  const SO_RCVBUFFORCE = 33
  if (setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, value) < 0) {
    setsockopt(fd, SOL_SOCKET, SO_RCVBUF, value)
  }
}
