/**
 * Addresses that MetalLB announces, and Bellwether would not (docs/reference/differences.md). Our
 * own rules run twice: on the cluster as it is, and on a copy without all that MetalLB ignores.
 */
import * as z from 'zod'
import { listOf } from '../../../core/config/crd/schema.ts'
import type { Endpoint, Service } from '../../../core/config/model.ts'
import { findCandidates } from '../../../core/election/candidates/eligibility.ts'
import { canServe } from '../../../core/election/candidates/shared-address.ts'
import { formatIp } from '../../../core/net/ip.ts'
import type { Ip } from '../../../core/net/ip.ts'
import type { Advice } from '../../../core/reasons/advice.ts'
import { ok, unknown, warning } from '../../../report/findings.ts'
import type { Findings } from '../../../report/findings.ts'
import { explainNoRoute } from '../../../report/snapshot/bgp-announcements.ts'
import { toEligibilityInput } from '../../../report/snapshot/elections.ts'
import type { ReadResult } from '../../../report/snapshot/read-result.ts'
import { isManaged } from '../../../report/snapshot/services.ts'
import type { Snapshot } from '../../../report/snapshot/snapshot.ts'

const RULES = {
  otherFamily: {
    text: 'the pods have no address of this family',
    remedy: 'give the pods such addresses, or remove the family from spec.ipFamilies',
  },
  noPorts: {
    text: 'the EndpointSlices have no ports',
    remedy: 'correct spec.ports[].targetPort; without a selector, add ports to the EndpointSlices',
  },
  notReady: {
    text: 'the endpoints are serving, but neither ready nor terminating',
    remedy: 'set conditions.ready in the EndpointSlices',
  },
  hostNames: {
    text: 'the EndpointSlices have host names instead of addresses',
    remedy: 'create an EndpointSlice with addresses',
  },
  nodeAddress: {
    text: 'it is the address of a node that is not eligible, and no other node answers for it',
    remedy: 'see kubectl bellwether explain ADDRESS, and make that node eligible',
  },
  asPathPrepend: {
    text: 'BGPAdvertisements have different asPathPrepend for the same route',
    remedy: 'use the same asPathPrepend in all BGPAdvertisements that select the Service',
  },
  sessionFamily: {
    text: 'no BGP session would carry this family',
    remedy:
      'add a BGPPeer with an address of this family, or see docs/migration.md#metallb-with-frr',
  },
} as const satisfies Readonly<Record<string, Advice>>

type Rule = keyof typeof RULES

export interface MetallbFacts {
  /** Unparsed: the snapshot lacks some of those that MetalLB counts. */
  readonly endpointSlices: ReadResult<readonly unknown[]>
  /** Each BGP session carries the routes of both families. */
  readonly carriesBothFamilies: boolean
}

export function checkAnnouncements(snapshot: Snapshot, facts: MetallbFacts): Findings {
  const { value: slices, unavailable } = facts.endpointSlices
  if (!slices) return unknown(unavailable)
  const accepted = Map.groupBy(slices.flatMap(listAccepted), ({ service }) => service)
  const stages = relaxRules(snapshot, accepted, facts)
  const silenced = snapshot.services
    .filter((service) => isManaged(snapshot, service))
    .flatMap((service) =>
      service.ips.flatMap((ip) => {
        const [stage] = [isInLayer2, isInBgp].flatMap((isAnnounced) =>
          isAnnounced(snapshot, service, ip)
            ? []
            : (stages.find(([, it]) => isAnnounced(it, service, ip))?.[0] ?? []),
        )
        if (!stage) return []
        const rule = stage === 'endpoints' ? findRule(accepted.get(service.key) ?? [], ip) : stage
        return { rule, name: `${service.key} (${formatIp(ip)})` }
      }),
    )
  if (silenced.length === 0) return ok('each address that MetalLB announces stays announced')
  return [...Map.groupBy(silenced, ({ rule }) => rule)].map(([rule, its]) => {
    const names = its.map(({ name }) => name).join(', ')
    return warning(`no node would announce ${names}: ${RULES[rule].text}`, RULES[rule].remedy)
  })
}

function isInLayer2(snapshot: Snapshot, service: Service, ip: Ip): boolean {
  const { candidates } = findCandidates(toEligibilityInput(snapshot, service))
  const own = candidates.find((it) => it.ip === formatIp(ip))
  return own !== undefined && own.nodes.some((node) => canServe(own, node))
}

function isInBgp(snapshot: Snapshot, service: Service, ip: Ip): boolean {
  if (snapshot.bgp.advertisements.length === 0) return false
  const withEndpoints = new Set(snapshot.endpoints.get(service.key)?.map((it) => it.nodeName))
  if (withEndpoints.size === 0) return false
  const nodes =
    service.externalTrafficPolicy === 'Cluster'
      ? snapshot.nodes
      : snapshot.nodes.filter(({ name }) => withEndpoints.has(name))
  const alone = { ...service, ips: [ip] }
  return nodes.some((node) => !explainNoRoute(snapshot, alone, node))
}

/** Returns copies of the snapshot. Each escapes one more of our rules, and the last one all. */
function relaxRules(
  snapshot: Snapshot,
  accepted: ReadonlyMap<string, readonly Accepted[]>,
  { carriesBothFamilies }: MetallbFacts,
): readonly (readonly [Rule | 'endpoints', Snapshot])[] {
  const { nodes, bgp } = snapshot
  const endpoints = new Map([...accepted].map(([key, its]) => [key, its.flatMap(inBothFamilies)]))
  const anyEndpoint = { ...snapshot, endpoints }
  const anyNode = { ...anyEndpoint, nodes: nodes.map((it) => ({ ...it, addresses: [] })) }
  const advertisements = bgp.advertisements.map(
    ({ spec: { asPathPrepend: _, ...spec }, ...it }) => ({ ...it, spec }),
  )
  const anyPath = { ...anyNode, bgp: { ...bgp, advertisements } }
  const peers = bgp.peers.map((it) =>
    carriesBothFamilies ? { ...it, spec: { ...it.spec, dualStackAddressFamily: true } } : it,
  )
  return [
    ['endpoints', anyEndpoint],
    ['nodeAddress', anyNode],
    ['asPathPrepend', anyPath],
    ['sessionFamily', { ...anyPath, bgp: { ...anyPath.bgp, peers } }],
  ]
}

const inBothFamilies = ({ nodeName }: Accepted): Endpoint[] =>
  ([4, 6] as const).map((family) => ({
    ...(nodeName && { nodeName }),
    family,
    ready: true,
    serving: true,
    terminating: false,
  }))

/** Prefers the endpoints that are meant for the address. */
const findRule = (endpoints: readonly Accepted[], { family }: Ip): Rule =>
  (endpoints.find((it) => it.rule && it.addressType === `IPv${family}`) ?? endpoints[0])?.rule ??
  'otherFamily'

const condition = z.boolean().nullish()
const sliceSchema = z.object({
  metadata: z.object({
    namespace: z.string(),
    labels: z.object({ 'kubernetes.io/service-name': z.string() }),
  }),
  addressType: z.string(),
  ports: z.array(z.unknown()).nullish(),
  endpoints: listOf(
    z.object({
      nodeName: z.string().nullish(),
      conditions: z
        .object({ ready: condition, serving: condition, terminating: condition })
        .prefault({}),
    }),
  ),
})

/** An endpoint for which MetalLB announces all addresses of the Service. */
interface Accepted {
  readonly service: string
  readonly nodeName: string | null | undefined
  readonly addressType: string
  /** Why it counts for no address in Bellwether. */
  readonly rule: Rule | undefined
}

/** MetalLB looks only at the conditions `ready` and `serving` (internal/k8s/epslices). */
function listAccepted(object: unknown): Accepted[] {
  const slice = sliceSchema.safeParse(object).data
  if (!slice) return []
  const { metadata, addressType, ports, endpoints } = slice
  const service = `${metadata.namespace}/${metadata.labels['kubernetes.io/service-name']}`
  const lacksPorts = ports === null || ports?.length === 0
  const ofSlice = addressType === 'FQDN' ? 'hostNames' : lacksPorts ? 'noPorts' : undefined
  return endpoints.flatMap(({ nodeName, conditions: { ready, serving, terminating } }) => {
    if (ready === false && !serving) return []
    const rule = ofSlice ?? (ready === false && !terminating ? 'notReady' : undefined)
    return { service, nodeName, addressType, rule }
  })
}
