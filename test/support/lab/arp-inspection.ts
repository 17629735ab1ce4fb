/** The first segment as a managed switch: it counts the ARP frames that each node sends, also replies and those of the kernel. */
import { findPeak } from '../../fakes/frame-rate.ts'
import type { Lab } from './lab.ts'
import { Running } from './running.ts'
import { inHost } from './topology.ts'
import { until } from './until.ts'

/** Default of `ip arp inspection limit` on a Catalyst. */
export const INSPECTION_LIMIT = 15
const CHECK_MS = 100

export interface ArpInspection {
  /** Nodes whose port has exceeded the limit. */
  listDisabled(): string[]
  /** Returns the Unix times in ms of the frames of a node. */
  timesOf(node: string): number[]
  /** Enables all ports again, and returns the capture. */
  stop(): Promise<string>
}

/** Disables a port that receives more than `limit` frames in any second. */
export async function inspectArp(lab: Lab, limit = INSPECTION_LIMIT): Promise<ArpInspection> {
  // A capture on one port would end when its cable is cut.
  const tcpdump = 'tcpdump -i any -y LINUX_SLL2 -Q in -s 128 -lntt --immediate-mode arp'.split(' ')
  const capture = new Running(inHost(lab.prefix, 'fabric', tcpdump))
  await until('the capture', () => capture.stderr.includes('listening on'))
  const timesOf = (node: string) =>
    [...capture.stdout.matchAll(new RegExp(String.raw`^([\d.]+) v-${node} `, 'gm'))]
      .map(([, seconds]) => Number(seconds) * 1000)
      .sort((a, b) => a - b)
  const listDisabled = () => lab.nodes.filter((node) => findPeak(timesOf(node)) > limit)
  const cuts = new Map<string, Promise<void>>()
  const timer = setInterval(() => {
    for (const node of listDisabled()) if (!cuts.has(node)) cuts.set(node, lab.cut(node))
  }, CHECK_MS)
  return {
    listDisabled,
    timesOf,
    async stop() {
      clearInterval(timer)
      const frames = await capture.stop()
      await Promise.all(cuts.values())
      for (const node of cuts.keys()) await lab.heal(node)
      return frames
    },
  }
}
