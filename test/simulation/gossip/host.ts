/**
 * Simulated host with one gossip process. The host's kernel answers host probes and reports closed
 * ports whatever the process does.
 */
import type { SocketAddress } from '../../../src/core/memberlist/effects.ts'
import type { GossipNode } from '../../../src/core/gossip/node.ts'
import type { Security } from '../../../src/core/wire/memberlist/security.ts'

/** Datagrams that the socket buffer of a paused process holds; more are lost. */
export const SOCKET_BUFFER = 200

/** Input of a process; `now` is the clock of its host. */
export type Input = (now: number) => void

export class Host {
  readonly name: string
  address: SocketAddress
  node: GossipNode
  security: Security
  process: 'running' | 'paused' | 'crashed' = 'running'
  isPowered = true
  isPluggedIn = true
  clockOffsetMs = 0
  /** Time of the last resume by the network's clock. */
  resumedAt = -Infinity
  /** Inputs received while the process is paused, in order. */
  #buffered: Input[] = []
  #datagrams = 0

  constructor(name: string, address: SocketAddress, node: GossipNode, security: Security) {
    this.name = name
    this.address = address
    this.node = node
    this.security = security
  }

  /** Returns whether the host's kernel is on the network. */
  get isReachable(): boolean {
    return this.isPowered && this.isPluggedIn
  }

  get isUp(): boolean {
    return this.isReachable && this.process === 'running'
  }

  /** Stores an input for a paused process. */
  buffer(input: Input, kind: 'datagram' | 'stream'): void {
    if (kind === 'datagram' && ++this.#datagrams > SOCKET_BUFFER) return
    this.#buffered.push(input)
  }

  /** Removes and returns the buffered inputs. */
  takeBuffered(): Input[] {
    const buffered = this.#buffered
    this.#buffered = []
    this.#datagrams = 0
    return buffered
  }
}
