/**
 * Results of a node's checks, in its metadata (node-metadata.ts). They are no input of the election, only evidence for other
 * nodes (core/diagnosis/peer-evidence.ts).
 *
 *     lists as in serving-state.ts, after its own: `forwarded`, `missing` | 1 byte `proxyAnswers` | 1 byte `api` | `answered`
 */
import { formatIp, parseIps } from '../net/ip.ts'
import { encodeAddresses, readLists } from './serving-state.ts'

/**
 * The position is the code (core/diagnosis/api-access.ts).
 * - `lost`: the watches of the speaker fail. Other speakers should try the API server.
 * - `answers`: it has answered such a request.
 * - `outdated`: the watches have gone on failing while it answered others.
 */
const API_STATES = [undefined, 'lost', 'answers', 'outdated'] as const
export type ApiState = NonNullable<(typeof API_STATES)[number]>

export interface CheckResults {
  readonly api?: ApiState | undefined
  /** kube-proxy has answered the last request. */
  readonly proxyAnswers: boolean
  /** Own addresses for which the node finds no rules, and awaited ones that fail there. Other nodes should check them. */
  readonly missing: readonly string[]
  /** Those of other nodes for which the last check of this node has found rules. */
  readonly forwarded: readonly string[]
  /** Own addresses that another node lists as `missing`, and whose pods answer this node. Absent: none. */
  readonly answered?: readonly string[] | undefined
}

export const NO_CHECK_RESULTS: CheckResults = { proxyAnswers: false, missing: [], forwarded: [] }

const EMPTY_LIST_BYTES = 2

/** Leaves out the addresses that exceed `maxBytes`. */
export function encodeCheckResults(results: CheckResults, maxBytes: number): number[] {
  const free = maxBytes - 2
  if (free < 2 * EMPTY_LIST_BYTES) return []
  const forwarded = encodeAddresses(parseIps(results.forwarded), free - EMPTY_LIST_BYTES)
  const missing = encodeAddresses(parseIps(results.missing), free - forwarded.length)
  const bytes = [
    ...forwarded,
    ...missing,
    Number(results.proxyAnswers),
    API_STATES.indexOf(results.api),
  ]
  if (!results.answered?.length) return bytes
  return [...bytes, ...encodeAddresses(parseIps(results.answered), maxBytes - bytes.length)]
}

/** `bytes`: from the start of the serving state. */
export function decodeCheckResults(bytes: Uint8Array): CheckResults | undefined {
  const read = readLists(bytes, 5)
  if (!read) return undefined
  // `readLists` skips one byte: that of `api`.
  const last = readLists(bytes.subarray(read.end + 1), 1)?.lists ?? []
  const [forwarded = [], missing = [], answered] = [...read.lists.slice(3), ...last].map((list) =>
    list.map(({ prefix }) => formatIp(prefix)),
  )
  const api = API_STATES[bytes[read.end + 1] ?? 0]
  return {
    proxyAnswers: bytes[read.end] === 1,
    missing,
    forwarded,
    ...(api && { api }),
    ...(answered && { answered }),
  }
}
