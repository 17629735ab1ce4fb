/** Nodes that announce an address according to the speakers. Their views are ahead of the ServiceL2Statuses while it moves. */
import type { Service } from '../../core/config/model.ts'
import type { Elections } from './elections.ts'
import { isAnswered, isForeignHost } from './speaker-views.ts'
import type { SpeakerViews } from './speaker-views.ts'

interface Sources {
  readonly speakerViews: SpeakerViews
  readonly elections: Elections
}

/** Returns the owner if all speakers agree on it, and if it or the previous owner answers for the address. */
export function findAnnouncingNode(
  { speakerViews, elections }: Sources,
  service: Service,
  ip: string,
): string | undefined {
  const { candidates: all = [], advertisements = [] } = elections.of(service) ?? {}
  const candidates = all.find((it) => it.ip === ip)
  const reports = speakerViews.owners(ip)
  const owner = reports[0]?.owner
  if (!candidates || owner === undefined || reports.some((it) => it.owner !== owner))
    return undefined
  // A shared address can be on a node that does not serve this Service.
  if (!candidates.nodes.includes(owner)) return undefined
  if (speakerViews.conflicts(ip).some(isForeignHost)) return undefined
  const isAllowed = (name: string) =>
    advertisements.some(({ interfaces }) => interfaces.length === 0 || interfaces.includes(name))
  const usable = speakerViews.available.get(owner)?.interfaces ?? []
  if (!usable.some(({ name }) => isAllowed(name))) return undefined
  return reports.some(isAnswered) ? owner : undefined
}

/** Returns the nodes of all addresses of the Service that layer 2 can announce; none if one of them is in doubt. */
export function findAnnouncingNodes(sources: Sources, service: Service): readonly string[] {
  const { candidates = [] } = sources.elections.of(service) ?? {}
  const nodes = candidates.flatMap(({ ip }) => findAnnouncingNode(sources, service, ip) ?? [])
  return nodes.length === candidates.length ? [...new Set(nodes)] : []
}
