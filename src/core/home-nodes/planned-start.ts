/**
 * Two starts of a speaker follow no failure, so its hold-down (memberlist/hold-down.ts) would only gather the addresses on the
 * few stable nodes, and move them more often. The first member list that the speaker receives shows which start it is:
 *
 *   start       | the list                                   | the hold-down ends when the data path is prepared
 *   ------------|--------------------------------------------|--------------------------------------------------------
 *   together    | has no member that is or was stable        | yes: the others are only a moment ahead
 *   replacement | says that this node's speaker has left     | and the pods are checked; not if the node has just booted
 *   other       |                                            | no
 *
 * After most speakers have died, the survivors are in hold-down, too. They were stable before, so a start beside them is not `together`.
 */
import { isInHoldDownAgain, isStable } from '../memberlist/node-metadata.ts'
import { STATE } from '../wire/memberlist/stream.ts'
import type { PushNodeState } from '../wire/memberlist/stream.ts'

export class PlannedStart {
  readonly #self: string
  #start: 'together' | 'replacement' | 'other' | undefined
  #prepared: { readonly hasJustBooted: boolean } | undefined
  #hasCheckedPods = false

  constructor(self: string) {
    this.#self = self
  }

  get endsHoldDown(): boolean {
    if (!this.#prepared) return false
    if (this.#start === 'together') return true
    // After a boot, kube-proxy has just started, too.
    return this.#start === 'replacement' && this.#hasCheckedPods && !this.#prepared.hasJustBooted
  }

  onMemberList(nodes: readonly Pick<PushNodeState, 'name' | 'state' | 'meta'>[]): void {
    // A speaker that only pulls the members sends none.
    if (this.#start || nodes.length === 0) return
    const hasOwner = nodes.some(
      ({ state, meta }) => state === STATE.alive && (isStable(meta) || isInHoldDownAgain(meta)),
    )
    const hasLeft = nodes.some(({ name, state }) => name === this.#self && state === STATE.left)
    this.#start = !hasOwner ? 'together' : hasLeft ? 'replacement' : 'other'
  }

  onPrepared(hasJustBooted: boolean): void {
    this.#prepared = { hasJustBooted }
  }

  /** The node has published which addresses should not return to it yet (diagnosis/awaited-addresses.ts). */
  onPodsChecked(): void {
    this.#hasCheckedPods = true
  }

  /** Any later hold-down follows a failure. */
  onStable(): void {
    this.#start = 'other'
  }
}
