/**
 * TCP connections in a compact form, as the connection filter sends them to the speaker. As objects, 50,000 would exceed its memory
 * request. Each record has one byte with the length of an address, then client, address of the Service, and their two ports.
 */
import { readBigEndian } from './bytes.ts'

/** A TCP connection as its client sees it. Both addresses have 4 bytes, or both 16. */
export interface Connection {
  readonly client: Uint8Array
  readonly clientPort: number
  readonly address: Uint8Array
  readonly port: number
}

/** A list has room for 161,000 connections of IPv4, or for 56,000 of IPv6. */
const MAX_BYTES = 1 << 21
const FIRST_BYTES = 1 << 10

const sizeOf = (addressBytes: number): number => 1 + 2 * addressBytes + 4

export class ConnectionListWriter {
  #buffer = new Uint8Array(FIRST_BYTES)
  #length = 0

  get bytes(): Uint8Array {
    return this.#buffer.subarray(0, this.#length)
  }

  /** Has no effect if the list is full. */
  add({ client, clientPort, address, port }: Connection): void {
    const at = this.#length
    const end = at + sizeOf(client.length)
    if (end > MAX_BYTES || client.length !== address.length) return
    if (end > this.#buffer.length) {
      const larger = new Uint8Array(2 * this.#buffer.length)
      larger.set(this.#buffer)
      this.#buffer = larger
    }
    this.#buffer[at] = client.length
    this.#buffer.set(client, at + 1)
    this.#buffer.set(address, at + 1 + client.length)
    this.#buffer.set([clientPort >> 8, clientPort, port >> 8, port], end - 4)
    this.#length = end
  }
}

/** Returns the connections before the first invalid record. The result can be read several times. */
export const decodeConnections = (bytes: Uint8Array): Iterable<Connection> => ({
  *[Symbol.iterator]() {
    for (let at = 0; ;) {
      const length = bytes[at]
      if (length !== 4 && length !== 16) return
      const end = at + sizeOf(length)
      if (end > bytes.length) return
      yield {
        client: bytes.subarray(at + 1, at + 1 + length),
        clientPort: readBigEndian(bytes, end - 4, 2),
        address: bytes.subarray(at + 1 + length, end - 4),
        port: readBigEndian(bytes, end - 2, 2),
      }
      at = end
    }
  },
})
