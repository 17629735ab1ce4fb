/** Runs one trace: starts it on the speakers, connects or waits, and collects what they have seen. */
import { networkInterfaces } from 'node:os'
import { setTimeout as delay } from 'node:timers/promises'
import type * as z from 'zod'
import { MAX_CLIENT_PORTS, TRACE_PATHS, nodeTrace, traceHandle } from '../../core/trace/messages.ts'
import type { ReadResult } from '../../report/snapshot/read-result.ts'
import { findNodeByIp, isConnected, isInRanges, listPackets } from './checks/observations.ts'
import type { Client, Observations, TraceTarget } from './checks/observations.ts'
import { attempt, findFreePorts, findSourceAddress } from './attempts.ts'
import type { AttemptTimes } from './attempts.ts'

/** A kernel gives up ARP after 3 s, and repeats a SYN-ACK after 1 s. */
const TIMES: AttemptTimes = { timeoutMs: 3600, holdMs: 1500 }
/** For the answers to the last connections. */
const SETTLE_MS = 2000
/** For starting and stopping all speakers. */
const SPARE_S = 25
/** Nodes and routers choose at random: with this many connections for each pod, a fault of one seldom stays unseen. */
const ATTEMPTS_PER_CHOICE = 5

export interface Speakers {
  readonly nodes: readonly string[]
  /** Returns the JSON that the speaker serves at `path`. */
  fetch(node: string, path: string): Promise<ReadResult<unknown>>
}

/** Resolves when all speakers watch or have failed. */
async function startTrace(
  target: TraceTarget,
  speakers: Speakers,
  clientPorts: readonly number[],
  durationMs: number,
) {
  const fetch = async <T>(
    node: string,
    path: string,
    query: Record<string, string>,
    schema: z.ZodType<T>,
  ): Promise<ReadResult<T>> => {
    const result = await speakers.fetch(node, `${path}?${new URLSearchParams(query).toString()}`)
    if (result.unavailable !== undefined) return result
    const { data: value } = schema.safeParse(result.value)
    return value
      ? { value }
      : { unavailable: 'the plugin does not understand the speaker: use the same release' }
  }
  const { service, ip, protocol, port } = target
  const seconds = `${durationMs / 1000 + SPARE_S}`
  const query = { service, ip, protocol, port: `${port}`, clientPorts: clientPorts.join(), seconds }
  const handles = await Promise.all(
    speakers.nodes.map(
      async (node) => [node, await fetch(node, TRACE_PATHS.start, query, traceHandle)] as const,
    ),
  )
  const startedAt = performance.now()
  return {
    isWatched: handles.some(([, { value }]) => value),
    async stop(minAgeMs: number): Promise<Omit<Observations, 'client'>> {
      let maxAgeMs = 0
      const stopping = handles.map(async ([node, handle]) => {
        if (handle.unavailable !== undefined) return [node, handle] as const
        const trace = await fetch(node, TRACE_PATHS.stop, handle.value, nodeTrace)
        if (trace.value) maxAgeMs = performance.now() - startedAt
        return [node, trace] as const
      })
      const traces: Observations['traces'] = new Map(await Promise.all(stopping))
      return { target, traces, window: { minAgeMs, maxAgeMs } }
    },
  }
}

/** `wait`: runs while the speakers watch, for at most `durationMs`; not at all if none does. */
export async function observeOthers(
  targets: readonly TraceTarget[],
  speakers: Speakers,
  durationMs: number,
  wait: () => Promise<unknown>,
): Promise<Observations[]> {
  const traces = await Promise.all(
    targets.map((it) => startTrace(it, speakers, [], durationMs + SETTLE_MS)),
  )
  if (traces.some(({ isWatched }) => isWatched)) await wait().then(() => delay(SETTLE_MS))
  return Promise.all(
    traces.map(async (it) => ({ ...(await it.stop(SETTLE_MS / 2)), client: undefined })),
  )
}

export async function observeOwn(
  target: TraceTarget,
  speakers: Speakers,
  times = TIMES,
): Promise<Observations> {
  const seen = await connectAndObserve(target, speakers, times)
  return mayHaveMissedRequests(seen) ? connectAndObserve(target, speakers, times) : seen
}

/**
 * Returns whether the kernel may have sent its ARP requests before the trace began, for example for a `curl` that has just failed.
 * A new connection then only waits for the same answer, and fails with it. The next one gets new requests.
 */
function mayHaveMissedRequests(seen: Observations): boolean {
  const { client, traces } = seen
  if (!client?.isOnLink || !traces.values().some(({ value }) => value)) return false
  const own = listPackets(seen).filter(({ source }) => source === client.ip)
  return (
    client.attempts.every(({ outcome }) => outcome === 'unreachable') &&
    own.every(({ kind, count }) => kind === 'neighborRequest' && count < 2)
  )
}

async function connectAndObserve(
  target: TraceTarget,
  speakers: Speakers,
  times: AttemptTimes,
): Promise<Observations> {
  const machine = await describeMachine(target)
  if (machine.ip === undefined || machine.node !== undefined) {
    const window = { minAgeMs: 0, maxAgeMs: 0 }
    return { target, client: { ...machine, attempts: [] }, traces: new Map(), window }
  }
  const ports = await findFreePorts(countAttempts(target))
  const trace = await startTrace(target, speakers, ports, times.timeoutMs + times.holdMs)
  const attempts = await Promise.all(
    ports.map(async (port) => ({ port, outcome: await attempt(target, port, times) })),
  )
  const isAnswered = attempts.some(({ outcome }) => isConnected(outcome))
  const [seen, nodePort] = await Promise.all([
    trace.stop(0),
    isAnswered ? undefined : tryNodePort(target, times),
  ])
  return { ...seen, client: { ...machine, attempts, ...(nodePort && { nodePort }) } }
}

function countAttempts({ pods = [], nodes }: TraceTarget): number {
  const entries = nodes.filter(({ announces }) => announces.length > 0)
  const choices = Math.max(pods.filter(({ serving }) => serving).length, entries.length)
  return choices <= 1 ? 1 : Math.min(choices * ATTEMPTS_PER_CHOICE, MAX_CLIENT_PORTS)
}

async function describeMachine(target: TraceTarget): Promise<Omit<Client, 'attempts'>> {
  const ip = await findSourceAddress(target)
  const own = Object.values(networkInterfaces()).flatMap((addresses = []) => addresses)
  const node = target.nodes.find(({ addresses }) =>
    own.some((it) => addresses.includes(it.address)),
  )
  const subnets = own.flatMap(({ address, cidr }) => (address === ip && cidr) || [])
  return {
    ip,
    isOnLink: isInRanges(target.ip, subnets),
    node: node?.name ?? findNodeByIp(target, ip ?? ''),
  }
}

/** Tries a node that announces the address: with the policy `Local`, others may have no pod. */
async function tryNodePort(
  target: TraceTarget,
  { timeoutMs }: AttemptTimes,
): Promise<Client['nodePort']> {
  const { nodePort: port, protocol } = target
  const node = target.nodes.find(({ announces }) => announces.length > 0)
  const ip = node?.addresses.find((it) => it.includes(':') === target.ip.includes(':'))
  if (!node || ip === undefined || port === undefined) return undefined
  return {
    node: node.name,
    ip,
    outcome: await attempt({ ip, port, protocol }, 0, { timeoutMs, holdMs: 0 }),
  }
}
