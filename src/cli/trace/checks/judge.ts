/** Judges a trace: finds the connections of the user among all that the nodes have seen, and follows each one. */
import { countOf, formatList } from '../../../core/format-list.ts'
import type { NamedFinding } from '../../../report/findings.ts'
import { findFlows } from './flows.ts'
import type { Flow } from './flows.ts'
import { follow } from './follow.ts'
import { describeReplies } from './neighbor-steps.ts'
import { explainNotArrived } from './not-arrived.ts'
import { findNodeByIp, isConnected } from './observations.ts'
import type { Client, Observations, Outcome } from './observations.ts'
import { findPath } from './path.ts'
import type { Path } from './path.ts'
import { recognize } from './recognize.ts'
import { passed, stopped, undecided } from './verdict.ts'
import type { Verdict } from './verdict.ts'

const MAX_CLIENTS = 5
/** Of other clients, on a busy Service. */
const MAX_FLOWS = 500

export interface ClientVerdict extends Verdict {
  /** Its address. Absent: there was no client. */
  readonly client?: string
}

interface Followed extends Verdict {
  readonly path?: Path | undefined
}

/** Returns one verdict for each client, failures first. */
export function judgeTrace(seen: Observations): ClientVerdict[] {
  const { client } = seen
  const verdicts = client
    ? [{ ...(client.ip && { client: client.ip }), ...judgeOwn(seen, client) }]
    : judgeOthers(seen)
  if (client && client.attempts.length === 0) return verdicts
  return verdicts.map((it) => ({ ...it, steps: [...describeUnwatched(seen), ...it.steps] }))
}

function describeUnwatched({ traces }: Observations): NamedFinding[] {
  if (traces.size === 0)
    return [
      undecided(
        'speakers',
        'no node was watched: that needs speakers, and the Roles viewer and speaker-viewer',
      ),
    ]
  return [...Map.groupBy(traces, ([, { unavailable }]) => unavailable)].flatMap(([reason, its]) =>
    reason === undefined
      ? []
      : undecided('speakers', `${formatList(its.map(([node]) => node))} not watched: ${reason}`),
  )
}

function followFlow(seen: Observations, flow: Flow | undefined, outcome?: Outcome): Followed {
  const path = flow && findPath(seen, flow, outcome)
  return path ? { ...follow(path), path } : explainNotArrived(seen, outcome, flow)
}

/** Leaves out connections at the edges of the trace. Those without an ACK come first. */
function selectFlows({ window }: Observations, flows: readonly Flow[]): Flow[] {
  return flows
    .filter(({ front }) =>
      front.requests.some(
        ({ direction, firstAgeMs, lastAgeMs }) =>
          direction !== 'out' &&
          (front.acks.length > 0 ||
            (firstAgeMs >= window.minAgeMs && lastAgeMs <= window.maxAgeMs)),
      ),
    )
    .sort((a, b) => a.front.acks.length - b.front.acks.length)
    .slice(0, MAX_FLOWS)
}

function judgeOthers(seen: Observations): ClientVerdict[] {
  const all = findFlows(seen)
  const outside = selectFlows(seen, all).filter(({ ip }) => !findNodeByIp(seen.target, ip))
  const byClient = Map.groupBy(outside, ({ ip }) => ip)
  const skipped = [...new Set(all.map(({ ip }) => ip))]
  if (skipped.length === 0) return [explainNotArrived(seen)]
  const clients = [...byClient]
    .map(([client, flows]) => ({ client, followed: flows.map((it) => followFlow(seen, it)) }))
    .sort((a, b) => Math.min(...a.followed.map(rank)) - Math.min(...b.followed.map(rank)))
  const rest = clients.slice(MAX_CLIENTS).map(({ client }) => client)
  const isBusy = [...seen.traces.values()].some(({ value }) =>
    value?.incomplete.includes('handshakes'),
  )
  const notes = [
    ...(clients.length === 0
      ? [
          `${formatList(skipped)} connected from inside the cluster, or at the very start or end of the trace: that proves nothing`,
        ]
      : []),
    ...(rest.length > 0 ? [`not shown: ${formatList(rest, 20)}`] : []),
    ...(isBusy || all.length > MAX_FLOWS
      ? ['some are missing: there were more packets than a trace records']
      : []),
  ]
  return [
    ...clients
      .slice(0, MAX_CLIENTS)
      .map(({ client, followed }) => ({ client, ...summarize(seen, followed) })),
    ...(notes.length > 0 ? [{ steps: notes.map((text) => undecided('clients', text)) }] : []),
  ]
}

function judgeOwn(seen: Observations, client: Client): Verdict {
  const { target } = seen
  if (client.node !== undefined) {
    const text = `the plugin runs on node ${client.node}, whose connections do not pass the network and prove nothing: use --watch, and connect from another machine`
    return { steps: [undecided('client', text)] }
  }
  const attempts = client.attempts.filter(({ outcome }) => outcome !== 'notSent')
  if (attempts.length === 0) {
    return stopped([], 'client', {
      place: 'client',
      text: `this machine ${client.ip === undefined ? 'has no route' : 'could not send'} to ${target.ip}`,
      remedy:
        'check the routes and the firewall of this machine, or use --watch and connect from another one',
    })
  }
  const followed = recognize(seen, { ...client, attempts }).map(({ flow, outcome, by }) => {
    if (!flow || by === 'address') return followFlow(seen, flow, outcome)
    return (by === 'port' ? followTranslated : followSimilar)(seen, flow, outcome)
  })
  const verdict = summarize(seen, followed)
  const notes = verdict.place ? [] : describeDoubts(seen, client)
  return { ...verdict, steps: [...verdict.steps, ...notes] }
}

function describeDoubts({ target }: Observations, { attempts }: Client): NamedFinding[] {
  const isReset = attempts.some(({ outcome }) => outcome === 'reset')
  return [
    ...(isReset ? ['a reset followed the handshake: from the program, or from a firewall'] : []),
    ...(target.nodes.length === 0
      ? ['the nodes are unknown: if this machine is one, its connections prove nothing']
      : []),
  ].map((text) => undecided('client', text))
}

function followTranslated(seen: Observations, flow: Flow, outcome: Outcome): Followed {
  const verdict = followFlow(seen, flow, outcome)
  const note = passed('NAT', `a connection with the port of this machine came from ${flow.ip}`)
  return { ...verdict, steps: [note, ...verdict.steps] }
}

/** A NAT that changes the port leaves nothing by which to recognize a connection. So the verdict names no place. */
function followSimilar(seen: Observations, flow: Flow, outcome: Outcome): Followed {
  const { steps: own, place, path } = followFlow(seen, flow)
  const note = `no connection had the address or port of this machine. The next steps are of ${flow.ip}: this machine, if a NAT gives it that address; otherwise its packets did not arrive`
  const steps = [undecided('NAT', note), ...own]
  if (place) return { steps, path, place: 'unknown' }
  if (isConnected(outcome) || (seen.target.protocol === 'UDP' && flow.front.replies.length === 0))
    return { steps, path }
  const remedy =
    'check the routers and firewalls between this machine and the nodes, in both directions'
  return stopped(steps, 'client', { place: 'unknown', text: 'this machine got no answer', remedy })
}

const isOpen = ({ steps }: Verdict): boolean => steps.some(({ status }) => status !== 'ok')

/** A failure at a known place says the most. */
function rank({ place, steps }: Verdict): number {
  if (place) return place === 'unknown' ? 1 : 0
  return isOpen({ steps }) ? 2 : 3
}

/** Returns the steps of the worst connection of one client, and one line about all. */
function summarize(seen: Observations, all: readonly Followed[]): Verdict {
  const [worst = { steps: [] }] = all.toSorted((a, b) => rank(a) - rank(b))
  const { path, ...verdict } = worst
  const steps = [...(path ? describeReplies(seen, path.arrival.sourceMac) : []), ...verdict.steps]
  const podsOf = (some: readonly Followed[]) =>
    [
      ...new Set(
        some.flatMap(({ path }) =>
          path?.pod ? `${path.pod.name} on ${path.pod.node ?? 'no node'}` : [],
        ),
      ),
    ].sort()
  const {
    failed = [],
    open = [],
    passing = [],
  } = Object.groupBy(all, (it) => (it.place ? 'failed' : isOpen(it) ? 'open' : 'passing'))
  const without = (some: readonly Followed[], worse: readonly Followed[]) => [
    ...new Set(podsOf(some)).difference(new Set(podsOf(worse))),
  ]
  const used = new Set(all.map(({ path }) => path?.pod?.ip))
  const unused = (seen.target.pods ?? []).filter(({ ip, serving }) => serving && !used.has(ip))
  const lists = {
    'failed on the way to or from': podsOf(failed),
    'result open with': without(open, failed),
    'no fault seen with': without(passing, [...failed, ...open]),
    'no connection seen to': path?.pod ? unused.map(({ name }) => name) : [],
  }
  const details = Object.entries(lists).flatMap(([title, pods]) =>
    pods.length > 0 ? `${title} ${formatList(pods)}` : [],
  )
  if (all.length === 1 && details.length <= 1) return { ...verdict, steps }
  const inDoubt = open.length > 0 ? `, and ${open.length} had no clear result` : ''
  const text = `${countOf(all.length, 'connection')}, of which ${failed.length} failed${inDoubt}; the steps of one follow`
  const status = failed.length > 0 ? 'warning' : open.length > 0 ? 'unknown' : 'ok'
  return { ...verdict, steps: [{ name: 'tried', status, text, details }, ...steps] }
}
