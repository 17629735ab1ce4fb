/**
 * The key that each peer uses. A speaker of MetalLB has only one of the two keys of a secret
 * (wire/memberlist/keyring.ts). A peer whose key is unknown gets each datagram twice, once with each key.
 *
 * A host without the key can replay recorded packets, so only an answer to this node sets a key: the ack of
 * the last ping to that address, or a reply by TCP. Other packets can at most make a key unknown again.
 */
import { addressKey } from './address-key.ts'
import { LruMap } from '../lru-map.ts'
import type { KeyDerivation } from '../wire/memberlist/security.ts'
import type { Member } from './members.ts'
import { isBellwether } from './node-metadata.ts'

/** As many as members. */
const MAX_PEERS = 10_000

export class PeerKeys {
  /** By address, without the port: pings and requests come from other ports than 7946. */
  readonly #known = new LruMap<string, KeyDerivation>(MAX_PEERS)
  /** Sequence number of the last ping to each address whose key is unknown. */
  readonly #lastPings = new LruMap<string, number>(MAX_PEERS)

  get(ip: Uint8Array): KeyDerivation | undefined {
    return this.#known.get(addressKey(ip))
  }

  recordPing(ip: Uint8Array, seqNo: number): void {
    const address = addressKey(ip)
    if (!this.#known.has(address)) this.#lastPings.set(address, seqNo)
  }

  recordAck(ip: Uint8Array, seqNo: number, derivation: KeyDerivation): void {
    if (this.#lastPings.get(addressKey(ip)) === seqNo) this.set(ip, derivation)
  }

  /** A speaker that has just started joins by TCP. It may have another key than the one before it. */
  recordRequest(ip: Uint8Array, derivation: KeyDerivation): void {
    const known = this.get(ip)
    if (known !== undefined && known !== derivation) this.forget(ip)
  }

  /**
   * The member has a new incarnation, or is gone: another program may have its address now. Every release
   * of Bellwether has the legacy key.
   */
  memberChanged({ addr, meta }: Pick<Member, 'addr' | 'meta'>): void {
    if (isBellwether(meta)) this.set(addr, 'legacy')
    else this.forget(addr)
  }

  set(ip: Uint8Array, derivation: KeyDerivation): void {
    this.#known.set(addressKey(ip), derivation)
    this.#lastPings.delete(addressKey(ip))
  }

  forget(ip: Uint8Array): void {
    this.#known.delete(addressKey(ip))
    this.#lastPings.delete(addressKey(ip))
  }
}
