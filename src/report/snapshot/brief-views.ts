/** Completes the brief views of speakers (speaker/diagnostics/brief-view.ts) from a view with the same digest. */
import { memoize } from '../../core/memoize.ts'
import type { SpeakerView, SpeakerViewResults } from './speaker-views.ts'

/** Returns the addresses for which the views name different owners. */
export function findDisputedIps(views: readonly Pick<SpeakerView, 'owners'>[]): Set<string> {
  const firstOwners = new Map<string, string | undefined>()
  const disputed = new Set<string>()
  for (const { owners } of views) {
    for (const { ip, owner } of owners) {
      if (!firstOwners.has(ip)) firstOwners.set(ip, owner)
      else if (firstOwners.get(ip) !== owner) disputed.add(ip)
    }
  }
  return new Set(firstOwners.keys().filter((ip) => disputed.has(ip)))
}

/** A brief view gets the same `gossip` object. Of the owners, it gets only disputed ones, since reports name who says what. */
export function completeViews(results: SpeakerViewResults): SpeakerViewResults {
  const complete = results.flatMap(({ view: { value } }) => (value && !value.isBrief ? value : []))
  const byDigest = new Map(complete.map((it) => [it.digest, it]))
  let disputed: ReadonlySet<string> | undefined
  const disputedOf = memoize(({ owners }: SpeakerView) =>
    owners
      .filter(({ ip }) => (disputed ??= findDisputedIps(complete)).has(ip))
      .map((it) => ({ ...it, state: undefined, takeover: undefined })),
  )
  return results.map(({ node, view }) => {
    if (!view.value?.isBrief) return { node, view }
    const same = byDigest.get(view.value.digest)
    if (!same) return { node, view: { unavailable: 'the response is incomplete' } }
    const own = new Set(view.value.owners.map(({ service, ip }) => `${service} ${ip}`))
    const others = disputedOf(same).filter(({ service, ip }) => !own.has(`${service} ${ip}`))
    const owners = [...view.value.owners, ...others]
    return { node, view: { value: { ...view.value, gossip: same.gossip, owners } } }
  })
}
