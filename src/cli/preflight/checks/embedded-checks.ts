/** Checks the requests in values of charts and in objects of operators. Their Services are unknown, so all findings are warnings. */
import {
  describeAnnotationProblem,
  findUnknownKeys,
  findWrongValues,
} from '../../../core/config/annotation-problems.ts'
import { formatIp, parseIp } from '../../../core/net/ip.ts'
import type { EmbeddedRequest, FileFinding, FileResults } from './file-findings.ts'
import { hasAddress, poolOf } from './file-pools.ts'
import type { FilePools } from './file-pools.ts'
import { findPlaceholders } from './placeholders.ts'
import { suggest } from './written-object.ts'

const OF_ADDRESSES = /(?:^|\/)loadBalancerIPs?$/
const OF_POOL = /\/address-pool$/
/** A chart may give its own meaning to a word, such as `auto`. */
const LIKE_ADDRESS = /^\d+\.|:.*:/

export type Claim = Pick<EmbeddedRequest, 'file' | 'line' | 'owner' | 'value' | 'sharingKey'>

export function checkEmbeddedRequests(
  all: readonly EmbeddedRequest[],
  pools: FilePools,
  ofServices: readonly Claim[],
): FileResults {
  const claims = [...ofServices]
  const results = all.map((request) => ({ ...request, ...check(request, pools, claims) }))
  return {
    findings: results.flatMap(({ file, line, key, problems }) =>
      problems.map((it): FileFinding => ({ status: 'warning', text: `${key}: ${it}`, file, line })),
    ),
    skipped: results.flatMap(({ file, line, reason }) => (reason ? { file, line, reason } : [])),
  }
}

/** `reason`: what is not checked. Adds the request to `claims`. */
function check(
  request: EmbeddedRequest,
  pools: FilePools,
  claims: Claim[],
): { problems: string[]; reason?: string } {
  const { key, value, isAnnotation, isActive, wrongKind } = request
  if (wrongKind)
    return {
      problems: [
        `it has no effect on this ${wrongKind}: move it to the Service of type LoadBalancer`,
      ],
    }
  if (!isActive)
    return { problems: [], reason: `${key} of a Service that is disabled, or no LoadBalancer` }
  const annotations = isAnnotation ? { [key]: value } : {}
  const wrongKeys = findUnknownKeys('Service', annotations).map(describeAnnotationProblem)
  if (wrongKeys.length > 0) return { problems: wrongKeys }
  if (hasPlaceholder(key, value)) return { problems: [], reason: `a placeholder in ${key}` }
  const wrongValues = findWrongValues('Service', annotations).map(({ message }) => message)
  if (wrongValues.length > 0) return { problems: wrongValues }
  if (!OF_ADDRESSES.test(key) && !OF_POOL.test(key)) return { problems: [] }
  const problems = OF_POOL.test(key) ? checkPoolName(value, pools) : checkAddresses(request, pools)
  const hasClusters = (pools.hasVariants ?? pools.clusters.length > 1) && OF_ADDRESSES.test(key)
  if (OF_ADDRESSES.test(key) && !hasClusters) problems.push(...findConflicts(request, claims))
  claims.push(request)
  const rest = hasClusters && 'not compared with other Services, which may be in another cluster'
  const reason = pools.obstacle ?? rest
  return { problems, ...(reason && { reason: `${key} is ${reason}` }) }
}

const listAddresses = ({ value }: Claim): string[] =>
  value
    .split(',')
    .flatMap((it) => parseIp(it.trim()) ?? [])
    .map(formatIp)

/** One chart may repeat an address, and a Service beside a file with values may be its output. */
const isPartOf = (claim: Claim, { owner }: Claim): boolean =>
  claim.owner === owner || claim.file.replace(/[\\/][^\\/]*$/, '') === owner

const findConflicts = (request: Claim, claims: readonly Claim[]): string[] =>
  listAddresses(request).flatMap((ip) => {
    const other = claims
      .filter(
        (it) => !isPartOf(it, request) && !isPartOf(request, it) && listAddresses(it).includes(ip),
      )
      .find((it) => it.sharingKey === '' || it.sharingKey !== request.sharingKey)
    if (!other) return []
    return `${other.file}:${other.line} requests ${ip}, too: choose another address, or give both the same metallb.io/allow-shared-ip`
  })

const hasPlaceholder = (key: string, value: string): boolean =>
  findPlaceholders(value, [key]).length > 0

function checkPoolName(name: string, { clusters }: FilePools): string[] {
  const names = clusters.flat().flatMap((it) => poolOf(it)?.name ?? [])
  if (clusters.length === 0 || names.includes(name)) return []
  return [`these files have no IPAddressPool "${name}"${suggest(name, names)}`]
}

function checkAddresses({ value, pool }: EmbeddedRequest, { clusters }: FilePools): string[] {
  const all = clusters.flat().map((it) => poolOf(it))
  const named = all.filter((it) => it?.name === pool)
  const [pools, place] =
    named.length > 0 ? [named, `IPAddressPool/${pool}`] : [all, 'the pools in these files']
  return value.split(',').flatMap((part) => {
    const text = part.trim()
    const ip = parseIp(text)
    if (!ip) return LIKE_ADDRESS.test(text) ? `expected an IP address, got "${text}"` : []
    if (pools.length === 0 || pools.some((it) => hasAddress(it, ip))) return []
    return `expected an address of ${place}, got ${text}`
  })
}
