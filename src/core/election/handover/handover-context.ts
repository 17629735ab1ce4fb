/** Shared state of the address handovers on a node: its peers, and the effects since the last `take`. */
import type { Member } from '../../memberlist/members.ts'
import { isBellwether } from '../../memberlist/node-metadata.ts'
import type { HandoverMessage } from '../../wire/handover.ts'

/** `foreign`: a member that is not Bellwether; `left`: shutting down; `gone`: dead or unknown. */
export type PeerKind = 'bellwether' | 'foreign' | 'left' | 'gone'

export function peerKindOf(member: Member | undefined): PeerKind {
  if (!member || member.state === 'dead') return 'gone'
  if (!isBellwether(member.meta)) return member.state === 'left' ? 'gone' : 'foreign'
  return member.state === 'left' ? 'left' : 'bellwether'
}

export interface HandoverEffects {
  readonly send: readonly { readonly to: string; readonly message: HandoverMessage }[]
  /** Addresses whose state has changed. */
  readonly changed: ReadonlySet<string>
  /** Addresses of this node for which another one has answered, too. */
  readonly doubted: readonly string[]
}

/** Results of handovers: `expired`: the new owner did not take the address in time. */
export type HandoverCount = 'released' | 'taken' | 'yielded' | 'expired'

/** Shared by all addresses of a node. Collects their effects, with one message per recipient and kind. */
export class HandoverContext {
  readonly self: string
  readonly peerKind: (name: string) => PeerKind
  /** Returns whether the release of an address, whose time has passed, should end without a new owner. */
  readonly isInVain: (ip: string) => boolean
  /** True during the shutdown of this node. */
  leaving = false
  /** As the elected owner, this node takes back an address that it has yielded. */
  isReclaiming = true
  readonly counts: Record<HandoverCount, number> = { released: 0, taken: 0, yielded: 0, expired: 0 }
  /** Addresses whose state has changed. */
  changed = new Set<string>()
  doubted: string[] = []
  /** By recipient and kind. */
  readonly #batches = new Map<
    string,
    { readonly to: string; readonly kind: HandoverMessage['kind']; readonly ips: Set<string> }
  >()
  #seq: number

  /** `seq`: higher than any this node has sent before, such as the start time in ms. */
  constructor(
    self: string,
    peerKind: (name: string) => PeerKind,
    seq: number,
    isInVain: (ip: string) => boolean,
  ) {
    this.self = self
    this.peerKind = peerKind
    this.isInVain = isInVain
    this.#seq = seq
  }

  send(kind: HandoverMessage['kind'], to: string, ip: string): void {
    const key = `${kind} ${to}`
    const batch = this.#batches.getOrInsertComputed(key, () => ({ to, kind, ips: new Set() }))
    batch.ips.add(ip)
  }

  take(): HandoverEffects {
    const send = [...this.#batches.values()].map(({ to, kind, ips }) => ({
      to,
      message: { kind, from: this.self, seq: ++this.#seq, ips: [...ips] },
    }))
    const { changed, doubted } = this
    this.#batches.clear()
    this.changed = new Set()
    this.doubted = []
    return { send, changed, doubted }
  }
}
