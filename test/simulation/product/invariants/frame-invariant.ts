/** How many frames a node may send unsolicited (docs/platforms.md#for-the-network-team). */
import { countPerSecond } from '../../../fakes/frame-rate.ts'
import type { Cause } from './causes.ts'
import { isIn, seconds, valueAt, valuesIn } from './history.ts'
import type { History, Period, TimedInvariant } from './history.ts'
import type { CountedFrame } from '../world/port-counters.ts'

const WITHOUT_LAYER2 = 3
const WITH_FEW_ADDRESSES = 12
const PER_ADDRESS = 2
/** A node at its rate limit waits until its oldest frame is this old. */
const BUDGET_WINDOW_MS = 1100
/** From a deadline until the frame has reached the client. */
const WAKE_UP_MS = 3
/** An address is on a node that has answered, announced or probed for it in this time. A conflict has a probe every 10 s. */
const BEFORE_MS = 11_000
/** Or whose first frame for it still waits. */
const AFTER_MS = 2500
/** Speakers that start together agree on the owners within this time. */
const START_MS = 6000

function countAddresses(history: History, node: string, at: number): number {
  const period = { at: at - BEFORE_MS, until: at + AFTER_MS }
  const near = history.frames.get(node)?.filter((it) => isIn(period, it)) ?? []
  return [...history.samples].filter(
    ([ip, samples]) =>
      near.some((it) => it.ip === ip) ||
      valuesIn(samples, period.at, at).some((it) => it.answering.includes(node)),
  ).length
}

const windowBefore = (at: number): Period => ({
  at: at - BUDGET_WINDOW_MS - WAKE_UP_MS,
  until: at - WAKE_UP_MS,
})

/** Returns whether a frame at this time has left a full port at the first moment that the limit allows. */
export function hasWaited({ frames }: History, node: string, at: number): boolean {
  const sent = frames.get(node)?.filter((it) => isIn(windowBefore(at), it)) ?? []
  return sent.length >= WITH_FEW_ADDRESSES && sent.some((it) => it.at <= at - BUDGET_WINDOW_MS)
}

/** Returns the announcements of new owners that have waited for the rate limit. */
export const findFullPorts = (history: History, ip: string): Cause[] =>
  history.announcements.flatMap(({ at, node, ip: announced }, i, announcements) => {
    const previous = () => announcements.findLast((it, j) => j < i && it.ip === ip)
    if (announced !== ip || previous()?.node === node) return []
    return hasWaited(history, node, at)
      ? { kind: 'portFull', at: windowBefore(at).at, until: at, nodes: [node] }
      : []
  })

/** Returns a remark if the speaker has just started, and the addresses that still lack an owner explain its frames (../cases/open-cases.ts). */
function describeStart(history: History, node: string, at: number, frames: number): string {
  const hasStarted = !valueAt(history.nodes, at - START_MS).working.includes(node)
  const waiting = [...history.samples.values()].filter(
    (it) =>
      valueAt(it, at).answering.length === 0 && valueAt(it, at + AFTER_MS).answering.length > 0,
  )
  const limit = PER_ADDRESS * (countAddresses(history, node, at) + waiting.length)
  const isExplained = frames <= Math.min(limit, history.installation.announceRate ?? Infinity)
  return hasStarted && isExplained ? ', as it starts beside addresses without an owner' : ''
}

export const FRAME_INVARIANT = {
  *'no port sends more ARP and neighbor discovery than a switch allows'({ history, round }) {
    const { announceRate = Infinity, dropsTcpProbes } = history.installation
    const isOfService = ({ ip }: CountedFrame) => history.samples.has(ip)
    const usesLayer2 = [...history.frames.values()].some((it) => it.some(isOfService))
    const least = usesLayer2 || dropsTcpProbes ? WITH_FEW_ADDRESSES : WITHOUT_LAYER2
    for (const [node, frames] of history.frames) {
      const counts = countPerSecond(frames.map(({ at }) => at))
      const isTooMuch = (frame: CountedFrame, i: number) => {
        const count = counts[i] ?? 0
        // The next frame has a higher count.
        if (!isIn(round, frame) || (counts[i + 1] ?? 0) > count) return false
        if (count > announceRate) return true
        return count > least && count > PER_ADDRESS * countAddresses(history, node, frame.at)
      }
      const index = frames.findIndex(isTooMuch)
      const at = frames[index]?.at ?? 0
      yield (
        index >= 0 &&
        `${node}: ${counts[index]} frames at ${seconds(at)}${describeStart(history, node, at, counts[index] ?? 0)}`
      )
    }
  },
} satisfies Record<string, TimedInvariant>
