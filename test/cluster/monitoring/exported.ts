/** Metrics that both programs export, with type, labels and help, read from their registries. */
import { CONTROLLER_FAMILIES } from '../../../src/controller/metric-families.ts'
import { ControllerMetrics } from '../../../src/controller/metrics.ts'
import { METRIC_FAMILIES } from '../../../src/speaker/diagnostics/metric-families.ts'
import { SpeakerMetrics } from '../../../src/speaker/diagnostics/metrics.ts'
import { newCounters } from '../../../src/core/memberlist/counters.ts'
import { packetCounters } from '../../fakes/packet-counters.ts'

export interface ExportedMetric {
  readonly type: string
  readonly help: string
  /** Process metrics have none. */
  readonly labels: readonly string[]
}

interface Labeled {
  readonly name: string
  readonly labels: readonly string[]
}

/** Parses the HELP and TYPE lines of the exposition format. */
function parseExposition(
  text: string,
  families: readonly Labeled[],
): ReadonlyMap<string, ExportedMetric> {
  const pairs = text.matchAll(/^# HELP (\S+) (.*)\n# TYPE \S+ (\S+)$/gm)
  return new Map(
    [...pairs].map(([, name = '', help = '', type = '']) => {
      const labels = families.find((family) => family.name === name)?.labels ?? []
      return [name, { type, help, labels }]
    }),
  )
}

export async function exportedByController(): Promise<ReadonlyMap<string, ExportedMetric>> {
  const metrics = new ControllerMetrics()
  return parseExposition((await metrics.response()).body, [
    ...CONTROLLER_FAMILIES,
    ...metrics.counted,
  ])
}

export async function exportedBySpeaker(): Promise<ReadonlyMap<string, ExportedMetric>> {
  const counters = newCounters()
  const handovers = { released: 0, taken: 0, yielded: 0, expired: 0 }
  const gossip = {
    name: 'w1',
    incarnation: 1,
    healthScore: 0,
    members: [],
    faults: [],
    ownershipLeaseValid: true,
  }
  const text = await new SpeakerMetrics().render({
    node: 'w1',
    gossip: { ...gossip, counters, handovers },
    packet: packetCounters(),
    bgp: [],
    announced: { layer2: [], bgp: [] },
    unannouncedReasons: [],
    serviceProblems: [],
    problemReasons: [],
    config: { updates: 0, updateErrors: 0, loaded: true, stale: false },
    responding: { gossip: true, packet: true },
  })
  return parseExposition(text, [...METRIC_FAMILIES, ...new SpeakerMetrics().counted])
}

/** Returns the names of all series; a histogram has three. */
export const seriesOf = (metrics: ReadonlyMap<string, ExportedMetric>): string[] =>
  [...metrics].flatMap(([name, { type }]) =>
    type === 'histogram' ? ['bucket', 'sum', 'count'].map((end) => `${name}_${end}`) : [name],
  )
