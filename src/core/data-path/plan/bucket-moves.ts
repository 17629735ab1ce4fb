/** Gives the buckets of one address to the nodes that can serve it now (address-buckets.ts). */
import { AddressBuckets } from './address-buckets.ts'
import type { Weights } from './address-buckets.ts'
import type { AddressRecord } from './address-record.ts'
import type { NextHops } from './next-hops.ts'

export interface WeightedAddress {
  readonly ip: string
  readonly weights: Weights
  /** Nodes with ready pods whose speakers cannot take part, or have not said so yet. */
  readonly absent?: readonly string[]
  /** All connections of a client go to the same node. */
  readonly byClient: boolean
}

export interface BucketInputs {
  /** Name of this node. */
  readonly self: string
  /** The nodes that are silent or gone. */
  readonly dead: ReadonlySet<string>
  /** While this node is in hold-down, all members that are. */
  readonly returned: readonly string[]
  readonly hops: Pick<NextHops, 'isNeighbor' | 'hasFirewall'>
}

/** Without an owner, the buckets keep their nodes: clients still send to the last one. */
export function moveBuckets(
  ip: string,
  record: AddressRecord,
  address: WeightedAddress | undefined,
  inputs: BucketInputs,
  now: number,
): void {
  const { self, dead, returned, hops } = inputs
  const { owner, history, use } = record
  const weights = findWeights(address, owner, inputs)
  if (owner !== undefined && !dead.has(owner)) {
    if (use.is === 'starting') record.buckets?.startAt(owner, now)
    if (use.is === 'restored' && owner !== self)
      record.buckets?.catchUp(weights, address?.absent ?? [], now)
    if (use.is !== 'used') record.use = { is: 'used', since: now }
    if (address) record.buckets ??= new AddressBuckets(self, () => history.copy())
    // At once, also after a move: until the switch, the owner would pass new connections into the firewall.
    if (record.buckets?.serving.some((it) => it !== owner && hops.hasFirewall(ip, it)))
      record.buckets.startAt(owner, now)
  }
  if (owner !== undefined) record.buckets?.assign(owner, weights, { dead, returned }, now)
  if (record.buckets && address) record.buckets.byClient = address.byClient
  record.buckets?.advance(now)
}

/**
 * Leaves out the nodes to which an owner cannot pass packets. With a firewall before any node, the owner serves alone: that node
 * finds it on the way to all others, so only this rule gives all speakers the same buckets.
 */
function findWeights(
  address: WeightedAddress | undefined,
  owner: string | undefined,
  { dead, hops }: BucketInputs,
): Weights {
  if (!address) return new Map()
  const { ip, weights } = address
  const usable = [...weights].filter(([it]) => !dead.has(it) && hops.isNeighbor(ip, it))
  // The owner may have no pod.
  const involved = usable.map(([it]) => it).concat(owner ?? [])
  const behindFirewall = involved.filter((it) => hops.hasFirewall(ip, it))
  return new Map(behindFirewall.length > 0 ? [] : usable)
}
