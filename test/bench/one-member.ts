/**
 * CPU time of one gossip member in a stable cluster of `count`: includes encoding and decoding, but neither
 * sockets nor encryption. The other members are simulated: they ping it as often as real members and monitors
 * do, and answer its requests.
 */
import { performance } from 'node:perf_hooks'
import type { DetectorProfile } from '../../src/core/failure-detector/detector-profiles.ts'
import type { SocketAddress, Effect } from '../../src/core/memberlist/effects.ts'
import { encodeNodeMetadata } from '../../src/core/memberlist/node-metadata.ts'
import { GossipNode } from '../../src/core/gossip/node.ts'
import { LAN } from '../../src/core/memberlist/memberlist-profiles.ts'
import { Timers } from '../../src/core/timers.ts'
import { encodeMessage } from '../../src/core/wire/memberlist/messages.ts'
import { decodePacket } from '../../src/core/wire/memberlist/packet.ts'
import { STATE } from '../../src/core/wire/memberlist/stream.ts'
import type { PushPull } from '../../src/core/wire/memberlist/stream.ts'
import { VSN } from '../../src/core/wire/memberlist/version.ts'
import { NO_ENCRYPTION } from '../simulation/gossip/network.ts'
import { seeded } from '../simulation/gossip/seeded.ts'

const EMPTY = new Uint8Array()
const ROUND_TRIP_MS = 1

const addressOf = (i: number): SocketAddress => ({
  ip: Uint8Array.of(10, 0, i >> 8, i & 0xff),
  port: 7946,
})

function stateOf(count: number, meta: Uint8Array): PushPull {
  const nodes = Array.from({ length: count }, (_, i) => {
    const { ip: addr, port } = addressOf(i)
    return { name: `w${i}`, addr, port, meta, vsn: VSN, incarnation: 1, state: STATE.alive }
  })
  return { kind: 'pushPull', join: false, nodes, userState: EMPTY }
}

export class OneMember {
  readonly #node: GossipNode
  readonly #otherTimers = new Timers()
  readonly #state: PushPull
  #now = 0
  #busyMs = 0

  constructor(count: number, detection?: DetectorProfile) {
    this.#state = stateOf(count, detection ? encodeNodeMetadata(true, 0) : EMPTY)
    const common = { name: 'w0', address: addressOf(0), profile: LAN, security: NO_ENCRYPTION }
    const options = {
      ...common,
      random: seeded(1),
      ...(detection && { detectorProfile: detection }),
    }
    this.#node = new GossipNode(options, 0)
    this.#node.handleRequest(this.#state, 0)
    this.#schedulePings(1, LAN.probeIntervalMs)
    const monitors = detection ? Math.min(detection.monitors, count - 1) : 0
    for (let i = 1; i <= monitors; i++)
      this.#schedulePings(i, detection?.pingIntervalMs ?? Infinity)
  }

  /** Runs for so many seconds of simulated time; returns the CPU time in µs per second. */
  run(seconds: number): number {
    this.#busyMs = 0
    const end = this.#now + seconds * 1000
    for (;;) {
      const own = this.#node.nextDeadline
      const next = Math.min(own, this.#otherTimers.nextDeadline)
      if (next > end) break
      this.#now = next
      if (own === next) this.#measure((node, now) => node.tick(now))
      else this.#otherTimers.run(next)
    }
    this.#now = end
    return (1000 * this.#busyMs) / seconds
  }

  #schedulePings(i: number, everyMs: number): void {
    const source = { sourceAddr: EMPTY, sourceNode: '', sourcePort: 0 }
    const message = encodeMessage({ kind: 'ping', node: 'w0', seqNo: 7, ...source })
    const ping = (now: number) => {
      this.#measure((node) => node.receiveDatagram(message, addressOf(i), now))
      this.#otherTimers.set(now + everyMs, ping)
    }
    this.#otherTimers.set((everyMs * i) / 4, ping)
  }

  #measure(input: (node: GossipNode, now: number) => void): void {
    const started = performance.now()
    input(this.#node, this.#now)
    this.#node.tick(this.#now)
    const effects = this.#node.takeEffects()
    this.#busyMs += performance.now() - started
    for (const effect of effects) this.#answer(effect)
  }

  #answer(effect: Effect): void {
    const reply = (input: (node: GossipNode, now: number) => void) =>
      void this.#otherTimers.set(this.#now + ROUND_TRIP_MS, () => this.#measure(input))
    if (effect.kind === 'probeHost') reply((node, now) => node.hostAlive(effect.to, now))
    if (effect.kind === 'streamRequest') {
      reply((node, now) => node.handleReply(effect.id, this.#state, now))
    }
    if (effect.kind !== 'send') return
    for (const message of decodePacket(effect.bytes, NO_ENCRYPTION).messages) {
      if (message.kind !== 'ping') continue
      const ack = encodeMessage({ kind: 'ackResp', seqNo: message.seqNo, payload: EMPTY })
      reply((node, now) => node.receiveDatagram(ack, effect.to, now))
    }
  }
}
