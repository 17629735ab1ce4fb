/** Encryption of the requests and replies that simulated hosts exchange by TCP. */
import type { Effect } from '../../../src/core/memberlist/effects.ts'
import type { KeyDerivation, Security } from '../../../src/core/wire/memberlist/security.ts'
import { StreamReader, encodeStream } from '../../../src/core/wire/memberlist/stream.ts'
import type { StreamMessage } from '../../../src/core/wire/memberlist/stream.ts'
import type { Host } from './host.ts'

export interface Received {
  /** Undefined if there is none, or if the receiver cannot decrypt it. */
  readonly message?: StreamMessage | undefined
  readonly derivation?: KeyDerivation | undefined
}

/** Passes a request to the process of `to`, and returns the reply as `from` reads it. */
export function exchange(
  from: Host,
  to: Host,
  { request, derivation }: Extract<Effect, { kind: 'streamRequest' }>,
  now: number,
): Received {
  // Encoding would only slow down the simulations without keys.
  if (from.security.keys.length === 0) return { message: to.node.handleRequest(request, now) }
  const received = transfer(request, from.security, to.security, derivation)
  const sender = { ...from.address, derivation: received.derivation }
  const reply = received.message
    ? to.node.handleRequest(received.message, now, sender)
    : errorReplyOf(to)
  return reply ? transfer(reply, to.security, from.security, received.derivation) : {}
}

/** Go's memberlist answers a request that it cannot decrypt; Bellwether closes the connection. */
function errorReplyOf({ node: { members } }: Host): StreamMessage | undefined {
  const hasMetadata = (members.get(members.self)?.meta.length ?? 0) > 0
  return hasMetadata ? undefined : { kind: 'err', error: 'cannot decrypt' }
}

function transfer(
  message: StreamMessage,
  sender: Security,
  receiver: Security,
  derivation: KeyDerivation | undefined,
): Received {
  const reader = new StreamReader(receiver)
  const read = reader.read(encodeStream(message, sender, derivation))
  return read.ok ? { message: read.value, derivation: reader.derivation } : {}
}
