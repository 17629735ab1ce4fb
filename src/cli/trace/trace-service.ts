/** `explain --connect` and `explain --watch`. */
import { setTimeout as delay } from 'node:timers/promises'
import type { Explanation } from '../../report/explain/explain.ts'
import type { Snapshot } from '../../report/snapshot/snapshot.ts'
import type { TraceTarget } from './checks/observations.ts'
import { addTraces } from './checks/traced-explanation.ts'
import type { TracedExplanation } from './checks/traced-explanation.ts'
import { withPort } from './checks/verdict.ts'
import type { CommandInput } from '../command-result.ts'
import type { Connection } from '../connection.ts'
import { CliError, EXIT_UNAVAILABLE, EXIT_USAGE } from '../exit-codes.ts'
import { fetchFromSpeaker } from '../speaker-views.ts'
import { observeOthers, observeOwn } from './observe.ts'
import type { Speakers } from './observe.ts'
import { readTargets } from './targets.ts'

/** All start at the same time, each with a connection through the API server. */
const MAX_SPEAKERS = 40

/** Returns undefined if there is no address to connect to: the explanation says why. */
export async function traceService(
  connection: Connection,
  snapshot: Snapshot,
  explanation: Explanation,
  { operand, options, reportProgress, prompt }: CommandInput,
): Promise<TracedExplanation | undefined> {
  const service = snapshot.services.find(({ key }) => key === explanation.service)
  if (!service && explanation.service.startsWith('node/')) {
    throw new CliError(EXIT_USAGE, '--connect and --watch need a Service or an address, not a node')
  }
  if (!service || service.ips.length === 0) return undefined
  const { targets, skipped } = await readTargets(connection.cluster, snapshot, service, {
    query: operand,
    port: options.port,
  })
  const speakers = chooseSpeakers(connection, snapshot, targets)
  const where = targets.map(({ ip, port, protocol }) => `${withPort(ip, port)} (${protocol})`)
  if (options.trace === 'connect') {
    reportProgress(`connecting to ${where.join(' and ')}`)
    return addTraces(
      explanation,
      await Promise.all(targets.map((it) => observeOwn(it, speakers))),
      skipped,
    )
  }
  const { timeoutMs } = options
  const observations = await observeOthers(targets, speakers, timeoutMs, () => {
    prompt(
      `Watching for ${timeoutMs / 1000} s. Open a new connection to ${where.join(' or ')} now, not from a node.`,
    )
    return delay(timeoutMs)
  })
  const traces = observations.flatMap((it) => [...it.traces.values()])
  if (traces.some(({ value }) => value)) return addTraces(explanation, observations, skipped)
  const reason = traces[0]?.unavailable ?? snapshot.unavailable.pods ?? 'there is none'
  const remedy =
    '--watch needs the Role speaker-viewer (docs/plugin.md); --connect also works without it'
  throw new CliError(EXIT_UNAVAILABLE, `no speaker can watch: ${reason}\n${remedy}`)
}

/** In a large cluster: the owner, the nodes of the pods, then those that announce by BGP. */
function chooseSpeakers(
  connection: Connection,
  { speakers }: Snapshot,
  targets: readonly TraceTarget[],
): Speakers {
  const announcing = (by: 'layer2' | 'bgp') =>
    targets.flatMap(({ nodes }) =>
      nodes.flatMap(({ name, announces }) => (announces.includes(by) ? name : [])),
    )
  const ofPods = targets.flatMap(({ pods = [] }) => pods.flatMap(({ node }) => node ?? []))
  const nodes = new Set([
    ...announcing('layer2'),
    ...ofPods,
    ...announcing('bgp'),
    ...speakers.keys(),
  ])
  return {
    nodes: [...nodes].filter((node) => node !== '' && speakers.has(node)).slice(0, MAX_SPEAKERS),
    fetch: (node, path) =>
      fetchFromSpeaker(connection, speakers.get(node)?.name ?? '', path, {
        method: 'POST',
        explainStatus,
      }),
  }
}

function explainStatus(status: number, message: string): string | undefined {
  if (status === 403) return 'no permission for a port-forward, which the Role speaker-viewer gives'
  if (status === 404) return "the speaker is MetalLB's, or its pod is gone"
  return status === 401 ? undefined : message
}
