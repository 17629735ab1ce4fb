/** UDP and TCP as gossip uses them (memberlist's Transport). */
import type { SocketAddress } from '../core/memberlist/effects.ts'

export interface DatagramTransport {
  send(to: SocketAddress, bytes: Uint8Array): void
  /** Sends from a connected socket, so that ICMP port unreachable is reported. */
  sendConnected(to: SocketAddress, bytes: Uint8Array): void
  close(): void
}

/**
 * Handles one connection. The returned function gets all bytes received so far after each chunk and returns
 * 'more', the reply, or 'close'.
 */
export type StreamHandler = (
  from: SocketAddress,
) => (received: Uint8Array) => 'more' | 'close' | Uint8Array

export interface StreamTransport {
  /**
   * Connects, sends `request` and passes all bytes received so far to `read` after each chunk, until `read`
   * returns something other than 'more'. Returns undefined on timeout or refusal. After a process pause,
   * `timeoutMs` can be negative.
   */
  exchange<T>(
    to: SocketAddress,
    request: Uint8Array,
    timeoutMs: number,
    read: (received: Uint8Array) => T | 'more',
  ): Promise<T | undefined>
  /** Connects and closes. True if the kernel of the peer answered, also by refusing the connection. */
  probeHost(to: SocketAddress, timeoutMs: number): Promise<boolean>
  close(): void
}
