/**
 * Addresses of the nodes whose MACs are no foreign hosts. The pods alone are not enough: a speaker can be a member before its pod
 * has an address, and it can answer after its pod is deleted.
 */
import { sendChanges } from '../../adapters/process/send-changes.ts'
import type { Clock } from '../../ports/clock.ts'

/** A node still counts for this time after its speaker is gone: the next one may have to pull its image. */
export const REPLACEMENT_MS = 300_000

interface Sources {
  readonly pods: readonly string[]
  readonly members: readonly string[]
}

/** Returns a function that takes the current addresses of one source. */
export function trackSpeakerAddresses(
  clock: Clock,
  publish: (addresses: readonly string[]) => void,
): (changes: Partial<Sources>) => void {
  let sources: Sources = { pods: [], members: [] }
  let current = new Set<string>()
  /** Timers of the addresses that no source has any more. */
  const former = new Map<string, { cancel(): void }>()
  const send = sendChanges(publish)
  const sendAll = () => send([...current.union(former)].sort())
  const forget = (address: string) => {
    former.delete(address)
    sendAll()
  }
  return (changes) => {
    const before = current
    sources = { ...sources, ...changes }
    current = new Set([...sources.pods, ...sources.members])
    for (const address of before.difference(current)) {
      former.get(address)?.cancel()
      former.set(
        address,
        clock.after(REPLACEMENT_MS, () => forget(address)),
      )
    }
    sendAll()
  }
}

export const hostOf = ({ address }: { readonly address: string }): string =>
  address.slice(0, address.lastIndexOf(':'))
