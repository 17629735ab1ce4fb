/** Queries speakers for their views, each through a port-forward. take-snapshot.ts lists their pods. */
import { NoResponseError } from '../adapters/kubernetes/pod-http-client.ts'
import { isMetallbImage } from '../core/cluster-objects/other-programs.ts'
import type { Service } from '../core/config/model.ts'
import { storedHomesOf } from '../core/election/candidates/service-addresses.ts'
import { ApiError } from '../ports/cluster.ts'
import { PODS } from '../ports/resources.ts'
import type { L2Status } from '../core/cluster-objects/objects.ts'
import type { PodObject } from '../core/cluster-objects/pods.ts'
import { completeViews } from '../report/snapshot/brief-views.ts'
import type { ReadResult } from '../report/snapshot/read-result.ts'
import { findServices } from '../report/snapshot/services.ts'
import { parseSpeakerView } from '../report/snapshot/speaker-views.ts'
import type { SpeakerView, SpeakerViewResults } from '../report/snapshot/speaker-views.ts'
import { describePermission, explainError } from './api-reads.ts'
import type { Connection } from './connection.ts'

/** The speaker listens on the loopback address of its node. */
const HTTP_PORT = 17472
const VIEW_PATH = '/debug/view'
const NO_VIEW = "MetalLB's speakers cannot be queried"
/** A speaker answers within milliseconds, a failed node never. */
const RESPONSE_TIMEOUT_MS = 5000
/** Each one is a connection through the API server, and a view can have megabytes. */
const MAX_PARALLEL = 20
/** Enough speakers to see whether they agree. */
const MAX_SAMPLE = 20
/** Speakers in the sample that are not ready: they often know why. */
const MAX_NOT_READY = 5
/** Digests in one request. Only the latest matter while the cluster changes. */
const MAX_KNOWN = 20

/** Returns all speakers of a small cluster; of a large one, those of the `relevant` nodes and some others. */
export function selectSpeakers(
  speakers: readonly PodObject[],
  relevant: ReadonlySet<string>,
): readonly PodObject[] {
  if (speakers.length <= MAX_SAMPLE) return speakers
  const notReady = speakers.filter(({ ready }) => !ready).slice(0, MAX_NOT_READY)
  const ready = speakers.filter((it) => it.ready)
  const first = speakers.filter(({ node }) => relevant.has(node))
  return [...new Set([...first, ...notReady, ...ready])].slice(0, MAX_SAMPLE)
}

/** Returns the nodes that a query is about: `node/w1`, or those that announce the Service. */
export function findRelevantNodes(
  query: string,
  namespace: string | undefined,
  services: readonly Service[],
  statuses: readonly L2Status[],
): ReadonlySet<string> {
  const found = query === '' ? [] : findServices({ services }, query, namespace)
  const keys = new Set(found.map(({ key }) => key))
  return new Set([
    query.replace(/^(?:no|nodes?)\//, ''),
    ...statuses.flatMap(({ service, node }) => (keys.has(service) ? [node] : [])),
    ...found.flatMap(storedHomesOf),
  ])
}

/** Queries a few speakers at a time. One that agrees with an earlier one sends a brief view. */
export async function readSpeakerViews(
  connection: Connection,
  speakers: readonly PodObject[],
): Promise<SpeakerViewResults> {
  const views: SpeakerViewResults[number][] = []
  const digests = new Set<string>()
  const entries = speakers.entries()
  const work = async () => {
    // All workers share the iterator.
    for (const [i, pod] of entries) {
      const view = await readSpeakerView(connection, pod, [...digests].slice(-MAX_KNOWN))
      if (view.value && !view.value.isBrief) digests.add(view.value.digest)
      views[i] = { node: pod.node || pod.name, view }
    }
  }
  await Promise.all(Array.from({ length: MAX_PARALLEL }, work))
  return completeViews(views)
}

async function readSpeakerView(
  connection: Connection,
  { name, images }: PodObject,
  known: readonly string[],
): Promise<ReadResult<SpeakerView>> {
  const query = new URLSearchParams(known.map((it): [string, string] => ['known', it]))
  const path = known.length > 0 ? `${VIEW_PATH}?${query.toString()}` : VIEW_PATH
  const result = await fetchFromSpeaker(connection, name, path, {
    // An image from a mirror can have any name.
    explainStatus: (status) =>
      status === 404 ? `the pod is gone, or it is not Bellwether's: ${NO_VIEW}` : undefined,
  })
  if (result.unavailable !== undefined && images.some(isMetallbImage))
    return { ...result, unavailable: NO_VIEW }
  return result.unavailable === undefined ? parseSpeakerView(result.value) : result
}

interface FetchOptions {
  readonly method?: 'POST'
  /** Replaces the usual text of an error. */
  readonly explainStatus?: (status: number, message: string) => string | undefined
}

/** Returns the JSON that a speaker serves at `path`. */
export async function fetchFromSpeaker(
  { podClient, metallbNamespace: namespace, requestTimeoutMs }: Connection,
  name: string,
  path: string,
  { method, explainStatus }: FetchOptions = {},
): Promise<ReadResult<unknown>> {
  const signal = AbortSignal.timeout(Math.min(RESPONSE_TIMEOUT_MS, requestTimeoutMs))
  try {
    const body = await podClient.fetch({ namespace, name }, HTTP_PORT, path, signal, method)
    return { value: JSON.parse(body) }
  } catch (error) {
    if (error instanceof NoResponseError) return { unavailable: error.message, kind: error.kind }
    // Other speakers can still be reachable.
    if (error instanceof ApiError && error.status === 0) return { unavailable: error.message }
    if (error instanceof SyntaxError) return { unavailable: `invalid JSON: ${error.message}` }
    // The speaker itself has refused, so a permission for the port-forward would not help.
    if (error instanceof ApiError && error.status === 403 && typeof error.cause === 'string')
      return { unavailable: error.message }
    const explained = error instanceof ApiError && explainStatus?.(error.status, error.message)
    if (explained) return { unavailable: explained }
    const portForward = { ...PODS, plural: 'pods/portforward' }
    return explainError(error, describePermission('create', portForward, namespace))
  }
}
