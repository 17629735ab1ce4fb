/** Gossip members as takeovers and texts need them. */
import type { Member } from '../../memberlist/members.ts'
import type { FailureCause } from '../../memberlist/counters.ts'
import { describeCause } from '../../reasons/takeover-causes.ts'

/** Returns why a member is not usable. */
export function describeMember(member: Member | undefined): string {
  if (!member) return 'no speaker'
  const { state, deathCause = '' } = member
  if (state !== 'dead') return state
  const cause = toFailureCause(deathCause)
  return cause ? describeCause(cause) : `dead: ${deathCause}`
}

const FAILURE_CAUSES: readonly FailureCause[] = ['speakerGone', 'nodeGone', 'speakerSilent']

export const toFailureCause = (text: string | undefined): FailureCause | undefined =>
  FAILURE_CAUSES.find((cause) => cause === text)
