/**
 * Brief form of `/debug/view`. Each speaker knows all members and owners, so complete views of all would grow with the square
 * of the cluster. The plugin names the digests of those that it has, and completes the others (report/snapshot/brief-views.ts).
 */
import { hash } from 'node:crypto'
import type { OwnerView } from '../../core/election/reports/owner-view.ts'
import type { MemberView } from '../../core/gossip/view.ts'

interface View {
  readonly node: string
  readonly owners: readonly Pick<OwnerView, 'service' | 'ip' | 'owner' | 'state'>[]
  readonly gossip: { readonly members: readonly object[] } | undefined
  readonly unannounced: object
}

/** Fields of a member that differ between speakers that agree. The plugin reads none of them. */
const OF_OBSERVER = {
  stateMs: undefined,
  incarnation: undefined,
  lastReceivedMs: undefined,
  monitors: undefined,
  monitoring: undefined,
  packetLoss: undefined,
} satisfies { [K in keyof MemberView]?: undefined }

function digestOf({ gossip, owners }: View): string {
  const members = gossip?.members.map((it) => ({ ...it, ...OF_OBSERVER }))
  const elected = owners.map(({ service, ip, owner = '' }) => `${service} ${ip} ${owner}`).sort()
  return hash('sha256', JSON.stringify([members, elected]), 'base64url')
}

/** Adds the digest. If it is `known`, leaves out the members, and the Services in which this node has no part. */
export function abridgeView<T extends View>(
  view: T,
  known: readonly string[],
): T & { readonly digest: string; readonly isBrief: boolean } {
  const digest = digestOf(view)
  if (!known.includes(digest)) return { ...view, digest, isBrief: false }
  const { node, owners, gossip } = view
  return {
    ...view,
    digest,
    isBrief: true,
    owners: owners.filter(({ owner, state }) => owner === node || state !== 'none'),
    gossip: gossip && { ...gossip, members: [] },
    unannounced: {},
  }
}
