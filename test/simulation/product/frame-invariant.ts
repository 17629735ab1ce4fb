/** How many frames a node may send unsolicited (docs/platforms.md#for-the-network-team). */
import { countPerSecond } from '../../fakes/frame-rate.ts'
import { isIn, seconds, valuesIn } from './history.ts'
import type { History, TimedInvariant } from './history.ts'
import type { CountedFrame } from './port-counters.ts'

const WITHOUT_LAYER2 = 3
const WITH_FEW_ADDRESSES = 12
const PER_ADDRESS = 2
/** An address is on a node that announces or probes it within this time. */
const AROUND_MS = 2500

function countAddresses(history: History, node: string, at: number): number {
  const near = history.frames.get(node)?.filter((it) => Math.abs(it.at - at) < AROUND_MS) ?? []
  return [...history.samples].filter(
    ([ip, samples]) =>
      near.some((it) => it.ip === ip) ||
      valuesIn(samples, at - AROUND_MS, at).some((it) => it.answering.includes(node)),
  ).length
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
      yield index >= 0 && `${node}: ${counts[index]} frames at ${seconds(frames[index]?.at ?? 0)}`
    }
  },
} satisfies Record<string, TimedInvariant>
