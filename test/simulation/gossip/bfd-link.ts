/** Two BFD sessions on a simulated link with loss, delays and process pauses, by seeds. */
import assert from 'node:assert/strict'
import { BfdSession } from '../../../src/core/bfd/bfd-session.ts'
import type { BfdEffect } from '../../../src/core/bfd/bfd-effects.ts'
import { toBfdSettings } from '../../../src/core/bfd/bfd-settings.ts'
import type { BfdSettings } from '../../../src/core/bfd/bfd-settings.ts'
import type { Random } from '../../../src/core/random.ts'
import { decodeBfd } from '../../../src/core/wire/bfd.ts'
import type { BfdPacket } from '../../../src/core/wire/bfd.ts'
import { seeded } from './seeded.ts'

export type BfdProfile = Parameters<typeof toBfdSettings>[0]

interface Faults {
  /** Probability that a packet is lost. */
  readonly loss: number
  readonly maxDelayMs: number
}

interface Sent {
  readonly at: number
  readonly packet: BfdPacket
}

type Down = Extract<BfdEffect, { kind: 'down' }> & {
  readonly silenceMs: number
  /** Number of packets to this host that were lost since the last one that arrived. */
  readonly lost: number
}

class Host {
  readonly session: BfdSession
  readonly sent: Sent[] = []
  readonly downs: Down[] = []
  /** Packets in the socket, by time of arrival. */
  inbox: { readonly at: number; readonly bytes: Uint8Array }[] = []
  receivedAt = -Infinity
  /** Packets to this host that were lost since the last one on the way. */
  lost = 0
  pausedUntil = -Infinity

  constructor(settings: BfdSettings, random: Random) {
    this.session = new BfdSession(settings, random)
  }
}

export class BfdLink {
  now = 0
  isCut = false
  readonly hosts: [Host, Host]
  readonly #random: Random
  readonly #faults: Faults

  constructor(
    seed: number,
    profiles: readonly [BfdProfile, BfdProfile],
    faults: Partial<Faults> = {},
  ) {
    this.#random = seeded(seed)
    this.#faults = { loss: 0, maxDelayMs: 2, ...faults }
    const createHost = (profile: BfdProfile) =>
      new Host(toBfdSettings(profile, false), this.#random)
    this.hosts = [createHost(profiles[0]), createHost(profiles[1])]
    for (const host of this.hosts) this.act(host, (session) => session.start(0))
  }

  /** Gives the session of the host an input, and performs the effects. */
  act(host: Host, input: (session: BfdSession) => void): void {
    const peer = this.hosts[host === this.hosts[0] ? 1 : 0]
    input(host.session)
    for (const effect of host.session.takeEffects(this.now)) {
      if (effect.kind === 'down') {
        host.downs.push({ ...effect, silenceMs: this.now - host.receivedAt, lost: host.lost })
      }
      if (effect.kind !== 'send') continue
      const packet = decodeBfd(effect.bytes)
      assert.ok(packet.ok)
      host.sent.push({ at: this.now, packet: packet.value })
      if (this.isCut || this.#random() < this.#faults.loss) {
        peer.lost++
        continue
      }
      peer.lost = 0
      const at = this.now + this.#random() * this.#faults.maxDelayMs
      peer.inbox.push({ at, bytes: effect.bytes })
    }
  }

  /**
   * Runs for `ms`, in steps of 1 ms; without `onStep`, from event to event. A process that wakes up sees its timers first,
   * then its socket.
   */
  run(ms: number, onStep?: () => void): void {
    const end = this.now + ms
    while (this.now < end) {
      for (const host of this.hosts) this.#runHost(host)
      onStep?.()
      const next = onStep ? this.now : Math.ceil(Math.min(...this.hosts.map(nextEvent)))
      this.now = Math.min(end, Math.max(this.now + 1, next))
    }
  }

  #runHost(host: Host): void {
    if (host.pausedUntil > this.now) return
    if (host.session.nextDeadline <= this.now) {
      this.act(host, (session) => session.tick(this.now))
    }
    const arrived = host.inbox.filter(({ at }) => at <= this.now)
    host.inbox = host.inbox.filter(({ at }) => at > this.now)
    for (const { bytes } of arrived) {
      host.receivedAt = this.now
      this.act(host, (session) => session.received(bytes, this.now))
    }
  }

  /** Another process takes the place of the first host after `pauseMs`. */
  replaceFirst(settings: BfdSettings, pauseMs: number): void {
    const next = new Host(settings, this.#random)
    next.pausedUntil = Infinity
    this.hosts[0] = next
    this.run(pauseMs)
    next.inbox = []
    next.pausedUntil = -Infinity
    this.act(next, (session) => session.start(this.now, true))
  }

  get areUp(): boolean {
    return this.hosts.every(({ session }) => session.status.isUp)
  }

  comeUp(): void {
    const limit = this.now + 10_000
    while (!this.areUp) {
      assert.ok(this.now < limit, 'the sessions do not come up')
      this.run(1)
    }
  }
}

/** Returns when a host has something to do. */
const nextEvent = ({ session, inbox, pausedUntil }: Host): number =>
  Math.max(pausedUntil, Math.min(session.nextDeadline, ...inbox.map(({ at }) => at)))
