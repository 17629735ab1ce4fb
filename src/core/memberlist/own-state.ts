/** The state that this node publishes about itself: address, incarnation and metadata (node-metadata.ts). */
import type { Random } from '../random.ts'
import { EMPTY } from '../wire/bytes.ts'
import type { Alive } from '../wire/memberlist/messages.ts'
import { VSN } from '../wire/memberlist/version.ts'
import type { SocketAddress } from './effects.ts'
import { encodeNodeMetadata } from './node-metadata.ts'
import type { NodeState } from './node-metadata.ts'

export interface OwnStateOptions {
  /** Address that this node publishes; 4 bytes for IPv4. */
  readonly address: SocketAddress
  readonly random: Random
  /**
   * First incarnation; default: 1. If it is higher than in earlier runs, such as the Unix time in seconds, their
   * messages cannot be replayed.
   */
  readonly incarnation?: number
  /** Identifies the pod template (core/election/members/eligible-members.ts), below 2^32; default: 0, unknown. */
  readonly revision?: number
  /** Protocol versions; default: memberlist's. */
  readonly vsn?: Uint8Array
}

export class OwnState {
  incarnation: number
  nodeState: NodeState = {}
  readonly #name: string
  readonly #options: OwnStateOptions
  readonly #verificationTag: number
  readonly #startedAt: number

  constructor(name: string, options: OwnStateOptions) {
    this.#name = name
    this.#options = options
    this.#verificationTag = Math.floor(options.random() * 2 ** 32)
    this.incarnation = this.#startedAt = options.incarnation ?? 1
  }

  /** `isStable`: not in hold-down; undefined for plain memberlist, which has no metadata. */
  toAlive(isStable: boolean | undefined): Alive {
    const { address, vsn = VSN, revision = 0 } = this.#options
    const rollout = { revision, startedAt: this.#startedAt }
    if (isStable) this.nodeState = { ...this.nodeState, wasStable: true }
    return {
      kind: 'alive',
      node: this.#name,
      addr: address.ip,
      port: address.port,
      incarnation: this.incarnation,
      meta:
        isStable === undefined
          ? EMPTY
          : encodeNodeMetadata(isStable, this.#verificationTag, this.nodeState, rollout),
      vsn,
    }
  }
}
