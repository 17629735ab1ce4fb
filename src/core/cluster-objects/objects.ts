/**
 * Parses API objects into the fields that only reports need. The parsers return undefined for unknown
 * objects.
 */
import * as z from 'zod'
import { findObjectWarnings } from '../config/annotation-problems.ts'
import { DRAINED_AT, TALOS_LABELS } from '../config/annotations.ts'
import { findCondition } from '../config/conditions.ts'
import type { ConfigProblem } from '../config/config-problem.ts'
import { configurationStateStatus, nodeOfState } from '../config/crd/configuration-state.ts'
import { labels, optional } from '../config/crd/schema.ts'
import { ADDRESS_CONFLICT, announcedAddresses } from '../config/crd/service-l2-status.ts'
import { mergeRetained } from '../config/former-retained.ts'
import { parseNode } from '../config/kubernetes-objects.ts'
import type { Node } from '../config/model.ts'
import { EXCLUDE_LABEL } from '../election/candidates/selected-nodes.ts'
import { parsePoolStatus } from '../ipam/stored/stored-pool-status.ts'
import { parseTaints } from './placement.ts'
import type { Taint } from './placement.ts'
import { parseReport } from '../node-failure/report.ts'

export interface NodeObject extends Node {
  /** False if the condition Ready is not True; true without that condition. */
  readonly ready: boolean
  /** When `kubectl bellwether drain` excluded it (RFC 3339). */
  readonly drainedAt: string | undefined
  /** Talos Linux has set the label that excludes it, and restores it after `kubectl label`. */
  readonly isExcludedByTalos: boolean
  readonly taints: readonly Taint[]
  readonly annotationProblems: readonly ConfigProblem[]
}

const withAnnotations = z.object({ metadata: z.object({ annotations: labels }) })

export function parseNodeObject(object: unknown): NodeObject | undefined {
  const node = parseNode(object)
  if (!node) return undefined
  const annotations = withAnnotations.safeParse(object).data?.metadata.annotations
  return {
    ...node,
    ready: findCondition(object, 'Ready')?.isTrue !== false,
    drainedAt: annotations?.[DRAINED_AT],
    isExcludedByTalos: annotations?.[TALOS_LABELS]?.includes(`"${EXCLUDE_LABEL}"`) === true,
    taints: parseTaints(object),
    annotationProblems: findObjectWarnings('Node', object),
  }
}

const namespaceSchema = z.object({ metadata: z.object({ name: z.string(), labels }) })

export function parseNamespace(object: unknown) {
  const metadata = namespaceSchema.safeParse(object).data?.metadata
  return metadata && { ...metadata, annotationProblems: findObjectWarnings('Namespace', object) }
}

/** Returns a condition while it is True. */
function findTrue(object: unknown, type: string) {
  const condition = findCondition(object, type)
  return condition?.isTrue ? condition : undefined
}

const poolSchema = z.object({
  metadata: z.object({ name: z.string(), annotations: labels }),
  status: z.unknown().optional(),
})

export type PoolObject = NonNullable<ReturnType<typeof parsePoolObject>>

export function parsePoolObject(object: unknown) {
  const pool = poolSchema.safeParse(object).data
  if (!pool) return undefined
  const status = parsePoolStatus(pool.status)
  return {
    ...pool.metadata,
    status,
    /** Addresses retained for deleted Services. */
    retained: mergeRetained(status).map(({ service, addresses, until }) => {
      return { service, addresses, until }
    }),
    /** Message of the condition UsageHigh (bellwether.io/warn-at-usage), while it is True. */
    usageHigh: findTrue(object, 'UsageHigh')?.message,
  }
}

const serviceStatus = z.object({
  node: z.string(),
  serviceName: z.string(),
  serviceNamespace: z.string(),
})
const bgpStatusSchema = z.object({
  /** `peers`: names of the BGPPeers. */
  status: serviceStatus.extend({ peers: z.array(z.string()).default([]) }),
})

/** A ServiceBGPStatus, written by each node that announces the Service. */
export type BgpStatus = NonNullable<ReturnType<typeof parseBgpStatus>>

export function parseBgpStatus(object: unknown) {
  const status = bgpStatusSchema.safeParse(object).data?.status
  return status && { service: keyOf(status), node: status.node, peers: status.peers }
}

/** Returns `namespace/name`. */
const keyOf = ({ serviceNamespace, serviceName }: z.infer<typeof serviceStatus>): string =>
  `${serviceNamespace}/${serviceName}`

const l2StatusSchema = z.object({
  metadata: z.object({ creationTimestamp: z.string().default('') }).prefault({}),
  status: serviceStatus.extend({
    interfaces: z.array(z.object({ name: z.string().default('') })).nullish(),
    addresses: optional(announcedAddresses).catch(undefined),
    /** RFC 3339. */
    since: optional(z.string()).catch(undefined),
    why: optional(z.string()).catch(undefined),
    /** `outageMs`: maximum outage. */
    takeover: optional(
      z.object({
        cause: z.string(),
        from: optional(z.string()),
        outageMs: optional(z.number()),
      }),
    ).catch(undefined),
  }),
})

/** A ServiceL2Status, written by the node that announces the Service. MetalLB omits some fields. */
export type L2Status = NonNullable<ReturnType<typeof parseL2Status>>

export function parseL2Status(object: unknown) {
  const parsed = l2StatusSchema.safeParse(object).data
  if (!parsed) return undefined
  const { node, addresses, interfaces, since, why, takeover } = parsed.status
  return {
    service: keyOf(parsed.status),
    node,
    /** Undefined: the speaker or the CustomResourceDefinition is older than this field. */
    addresses,
    since,
    why,
    takeover,
    /** Empty: all suitable interfaces. */
    interfaces: (interfaces ?? []).map(({ name }) => name).filter((name) => name !== ''),
    /** Creation time of the object (RFC 3339), or ''. */
    created: parsed.metadata.creationTimestamp,
    conflict: findTrue(object, ADDRESS_CONFLICT),
  }
}

const configurationStateSchema = z.object({
  metadata: z.object({ name: z.string(), labels, annotations: labels }),
  status: configurationStateStatus.prefault({}),
})

export type ConfigurationState = NonNullable<ReturnType<typeof parseConfigurationState>>

export function parseConfigurationState(object: unknown) {
  const parsed = configurationStateSchema.safeParse(object).data
  if (!parsed) return undefined
  const { metadata, status } = parsed
  // The summary has only the first error, as in MetalLB. The lines with all of them begin with the object.
  const errors = (status.conditions ?? [])
    .flatMap(({ message }) => message.split('\n'))
    .filter((line) => /^[A-Z]\w+\//.test(line))
  return {
    /** `controller`, `speaker-<node>`. */
    name: metadata.name,
    labels: metadata.labels,
    /** '' for the controller. */
    node: nodeOfState(metadata) ?? '',
    result: status.result ?? 'Unknown',
    /** One error per line. */
    errorSummary: errors.length > 0 ? errors.join('\n') : (status.errorSummary ?? ''),
    bgpSessions: status.bgpSessions ?? [],
    networkProblems: status.networkProblems ?? [],
    interfaceAddresses: status.interfaceAddresses ?? [],
    usedAddresses: status.usedAddresses ?? [],
    refusedPorts: status.refusedPorts ?? [],
    prefixes: status.prefixes ?? [],
    serviceWarnings: status.serviceWarnings ?? [],
    deadNodeReport: parseReport(metadata.annotations),
  }
}
