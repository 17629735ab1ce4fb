/** BGP router that accepts a session and stores the routes it receives. Bytes in, bytes out. */
import assert from 'node:assert/strict'
import { formatIp } from '../../src/core/net/ip.ts'
import type { Family } from '../../src/core/net/ip.ts'
import { NO_CAPABILITIES } from '../../src/core/wire/bgp/capabilities.ts'
import type { Capabilities } from '../../src/core/wire/bgp/capabilities.ts'
import { MessageReader, encodeMessage } from '../../src/core/wire/bgp/message.ts'
import type { RawMessage } from '../../src/core/wire/bgp/message.ts'
import { decodeNotification } from '../../src/core/wire/bgp/notification.ts'
import { decodeOpen, encodeOpen } from '../../src/core/wire/bgp/open.ts'
import type { Open } from '../../src/core/wire/bgp/open.ts'
import type { IpPrefix } from '../../src/core/wire/bgp/prefix.ts'
import type { PathAttributes } from '../../src/core/wire/bgp/update.ts'
import { concat } from '../../src/core/wire/bytes.ts'
import { decodeUpdate } from './bgp-messages.ts'

export interface PeerOptions {
  readonly asn: number
  readonly holdTimeSeconds?: number
  readonly capabilities?: Partial<Capabilities>
  /** Returns the body of a NOTIFICATION, to refuse an OPEN. */
  readonly refuse?: (open: Open) => Uint8Array | undefined
}

export class BgpPeer {
  /** By prefix, such as `192.0.2.1/32`. */
  readonly routes = new Map<string, PathAttributes>()
  readonly endOfRib: Family[] = []
  /** Kinds of the received messages; notifications in words. */
  readonly received: string[] = []
  open: Open | undefined
  readonly #options: PeerOptions
  readonly #reader = new MessageReader()

  constructor(options: PeerOptions) {
    this.#options = options
  }

  /** Prefixes as text, sorted. */
  get prefixes(): string[] {
    return [...this.routes.keys()].sort()
  }

  /** Handles received bytes and returns the answer. */
  receive(bytes: Uint8Array): Uint8Array {
    this.#reader.push(bytes)
    const answers: Uint8Array[] = []
    for (let next = this.#reader.next(); next; next = this.#reader.next()) {
      assert.ok(next.ok, 'malformed header')
      answers.push(this.#handle(next.value))
    }
    return concat(...answers)
  }

  /** The connection has ended: a router drops its routes. */
  disconnect(): void {
    this.routes.clear()
  }

  #handle({ kind, body }: RawMessage): Uint8Array {
    this.received.push(kind === 'notification' ? decodeNotification(body).text : kind)
    if (kind === 'open') {
      const open = decodeOpen(body)
      assert.ok(open.ok)
      this.open = open.value
      const refusal = this.#options.refuse?.(open.value)
      if (refusal) return encodeMessage('notification', refusal)
      return concat(
        encodeMessage('open', encodeOpen(this.#createOpen())),
        encodeMessage('keepalive'),
      )
    }
    if (kind === 'update') this.#update(body)
    return kind === 'keepalive' ? encodeMessage('keepalive') : new Uint8Array()
  }

  #createOpen(): Open {
    const { asn, holdTimeSeconds = 90, capabilities } = this.#options
    const all = { families: [4, 6], routeRefresh: true, fourOctetAsn: asn } as const
    const offered = { ...NO_CAPABILITIES, ...(capabilities ?? all) }
    return { asn, holdTimeSeconds, routerId: 0xc0000201, capabilities: offered }
  }

  #update(body: Uint8Array): void {
    const hasFourOctets =
      this.open?.capabilities.fourOctetAsn !== undefined &&
      this.#createOpen().capabilities.fourOctetAsn !== undefined
    const update = decodeUpdate(body, hasFourOctets ? 4 : 2)
    assert.ok(update.ok, 'malformed UPDATE')
    const { withdrawn, advertised, attributes, endOfRib } = update.value
    for (const prefix of withdrawn) {
      const text = formatPrefix(prefix)
      assert.ok(this.routes.delete(text), `${text} was not advertised`)
    }
    for (const prefix of advertised) {
      assert.ok(attributes)
      this.routes.set(formatPrefix(prefix), attributes)
    }
    if (endOfRib) this.endOfRib.push(endOfRib)
  }
}

export const formatPrefix = ({ prefix, length }: IpPrefix): string =>
  `${formatIp(prefix)}/${length}`
