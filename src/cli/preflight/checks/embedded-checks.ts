/** Checks the requests in values of charts and in objects of operators. Their Services are unknown, so all findings are warnings. */
import {
  describeAnnotationProblem,
  findUnknownKeys,
  findWrongValues,
} from '../../../core/config/annotation-problems.ts'
import { formatIp, parseIp } from '../../../core/net/ip.ts'
import type { EmbeddedRequest, FileFinding, FileResults } from './file-findings.ts'
import { indexClusters, poolOf } from './file-pools.ts'
import type { FilePools } from './file-pools.ts'
import { findPlaceholders } from './placeholders.ts'
import { suggest } from './written-object.ts'

const OF_ADDRESSES = /(?:^|\/)loadBalancerIPs?$/
const OF_POOL = /\/address-pool$/
/** A chart may give its own meaning to a word, such as `auto`. */
const LIKE_ADDRESS = /^\d+\.|:.*:/

export type Claim = Pick<EmbeddedRequest, 'file' | 'line' | 'owner' | 'value' | 'sharingKey'>
/** By address. */
type Claims = Map<string, Claim[]>

export function checkEmbeddedRequests(
  all: readonly EmbeddedRequest[],
  pools: FilePools,
  ofServices: readonly Claim[],
): FileResults {
  const claims: Claims = new Map()
  for (const claim of ofServices) addClaim(claims, claim)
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
  claims: Claims,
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
  addClaim(claims, request)
  const rest = hasClusters && 'not compared with other Services, which may be in another cluster'
  const reason = pools.obstacle ?? rest
  return { problems, ...(reason && { reason: `${key} is ${reason}` }) }
}

const listAddresses = ({ value }: Claim): string[] =>
  value
    .split(',')
    .flatMap((it) => parseIp(it.trim()) ?? [])
    .map(formatIp)

function addClaim(claims: Claims, claim: Claim): void {
  for (const ip of listAddresses(claim)) if (!claims.get(ip)?.push(claim)) claims.set(ip, [claim])
}

/** One chart may repeat an address, and a Service beside a file with values may be its output. */
const isPartOf = (claim: Claim, { owner }: Claim): boolean =>
  claim.owner === owner || claim.file.replace(/[\\/][^\\/]*$/, '') === owner

const findConflicts = (request: Claim, claims: Claims): string[] =>
  listAddresses(request).flatMap((ip) => {
    const mayShare = ({ sharingKey }: Claim) =>
      sharingKey !== '' && sharingKey === request.sharingKey
    const other = claims
      .get(ip)
      ?.find((it) => !mayShare(it) && !isPartOf(it, request) && !isPartOf(request, it))
    if (!other) return []
    return `${other.file}:${other.line} requests ${ip}, too: choose another address, or give both the same metallb.io/allow-shared-ip`
  })

const hasPlaceholder = (key: string, value: string): boolean =>
  findPlaceholders(value, [key]).length > 0

function checkPoolName(name: string, { clusters }: FilePools): string[] {
  const { byName } = indexClusters(clusters)
  if (clusters.length === 0 || byName.has(name)) return []
  return [`these files have no IPAddressPool "${name}"${suggest(name, [...byName.keys()])}`]
}

function checkAddresses({ value, pool }: EmbeddedRequest, { clusters }: FilePools): string[] {
  const { at, byName } = indexClusters(clusters)
  const isNamed = byName.has(pool)
  const place = isNamed ? `IPAddressPool/${pool}` : 'the pools in these files'
  return value.split(',').flatMap((part) => {
    const text = part.trim()
    const ip = parseIp(text)
    if (!ip) return LIKE_ADDRESS.test(text) ? `expected an IP address, got "${text}"` : []
    if (clusters.length === 0 || at(ip).some((it) => !isNamed || poolOf(it)?.name === pool))
      return []
    return `expected an address of ${place}, got ${text}`
  })
}
