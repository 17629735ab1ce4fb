/** ConfigurationState: whether a component accepts the configuration (metallb.io/v1beta1). */
import * as z from 'zod'
import { toObjectName } from '../fit-name.ts'
import type { CustomResource } from './schema.ts'
import { conditions, flag, optionalList, text, time } from './schema.ts'

/** Label of a ConfigurationState: `controller` or `speaker`. */
export const COMPONENT_LABEL = 'metallb.io/component-type'
/** Label of a ConfigurationState: node of the speaker. Long names are shortened. */
export const NODE_NAME_LABEL = 'metallb.io/node-name'
/** Prefix of the name of a speaker's object. The name of the node follows. */
export const SPEAKER_STATE_PREFIX = 'speaker-'

/** Label of a ConfigurationState: `true` for a speaker that announces Services with addresses from two pools. */
export const COMBINES_POOLS_LABEL = 'bellwether.io/combines-pools'

interface Metadata {
  readonly name: string
  readonly labels?: Readonly<Record<string, string>>
}

/** Returns the name of the speaker's node; undefined for the object of the controller. */
export const nodeOfState = (metadata: Metadata): string | undefined =>
  metadata.labels?.[NODE_NAME_LABEL] === undefined
    ? undefined
    : metadata.name.replace(SPEAKER_STATE_PREFIX, '')

/**
 * Returns true if all speakers announce Services with addresses from two pools. `states`: all objects; `nodes`: those with
 * a speaker, as far as they are known.
 */
export function canCombinePools(
  states: readonly Metadata[],
  nodes: Iterable<string> = [],
): boolean {
  const speakers = states.filter((state) => nodeOfState(state) !== undefined)
  const isCapable = ({ labels }: Metadata) => labels?.[COMBINES_POOLS_LABEL] === 'true'
  const names = new Set(speakers.map(({ name }) => name))
  return (
    speakers.length > 0 &&
    speakers.every(isCapable) &&
    [...nodes].every((node) => names.has(toObjectName(SPEAKER_STATE_PREFIX + node)))
  )
}

const bgpSession = z.object({
  peer: z.string().describe('Name of the BGPPeer.'),
  established: z.boolean().describe('Whether the session is established.'),
  since: time(
    'Time at which the session was established or ended, or at which the speaker started.',
  ),
  error: text('Why the session is not established, or why it does not carry some of the routes.'),
  bfdUp: flag('Whether the BFD session with the peer is up. Absent without a BFDProfile.'),
  holdTimeSeconds: z
    .int()
    .optional()
    .describe('Negotiated hold time of an established session; 0: none. Absent with frr-k8s.'),
  outdated: flag(
    'Whether the session has the settings from before an edit, and waits for its turn.',
  ),
})

const networkProblem = z.object({
  reason: z.string().describe('Reason of the event on the pod of the speaker.'),
  message: z.string().describe('What is wrong, and what to do.'),
  subjects: z
    .array(z.string())
    .describe('Affected peers, at most 10, each as the name of its node and its address.'),
})

const usedAddress = z.object({
  ip: z.string().describe('The address.'),
  mac: text('MAC address of the host that uses it. Absent for a default gateway of the node.'),
})

const interfaceAddress = z.object({
  ip: z.string().describe('The address.'),
  interface: z.string().describe('Name of the interface.'),
})

export type InterfaceAddress = z.infer<typeof interfaceAddress>

const prefix = z.object({
  interface: z.string().describe('Name of the interface.'),
  prefix: z.string().describe('Its newest global prefix, for example 2001:db8:1:2::/64.'),
  outdatedNodes: z
    .array(z.string())
    .optional()
    .describe(
      'Other nodes whose speakers have lost the API server, and so cannot report a new prefix.',
    ),
})

const refusedPort = z.object({
  ip: z.string().describe('Address of a Service that the node announces.'),
  port: z.int().describe('TCP port of the Service that its pods refuse.'),
})

export const MAX_WARNED_SERVICES = 50

const serviceWarning = z.object({
  reason: z.string().describe('Reason of the event on the Services.'),
  message: z.string().describe('What is wrong, and what to do.'),
  services: z.array(z.string()).describe('Affected Services, at most 50, each as namespace/name.'),
})

export const configurationStateStatus = z.object({
  result: z
    .enum(['Valid', 'Invalid', 'Unknown'])
    .optional()
    .describe(
      'Valid: the component uses the current configuration. Invalid: it has errors, and the last valid one stays in use. If pools only overlap, the current one is in use, without the common addresses.',
    ),
  errorSummary: text('First configuration error. The message of the condition lists all of them.'),
  conditions: conditions('Result of each part of the component that reads the configuration.'),
  bgpSessions: optionalList(
    'BGP sessions of the node, one for each BGPPeer. Bellwether extension.',
    bgpSession,
  ),
  networkProblems: optionalList(
    'Current problems that the speaker detects in the network. Bellwether extension.',
    networkProblem,
  ),
  usedAddresses: optionalList(
    'Addresses of pools that something outside the cluster used before a Service: no Service gets them. Bellwether extension.',
    usedAddress,
  ),
  interfaceAddresses: optionalList(
    'Addresses on the announcing interfaces that the Node object does not list, at most 64. They count as addresses of the node. Bellwether extension.',
    interfaceAddress,
  ),
  prefixes: optionalList(
    'IPv6 prefixes of the interfaces that annotations bellwether.io/prefix-from name. Bellwether extension.',
    prefix,
  ),
  refusedPorts: optionalList(
    'Addresses whose connections the pods refuse, at most 100. Bellwether extension.',
    refusedPort,
  ),
  serviceWarnings: optionalList(
    'Current warnings of the speaker about Services that are announced, at most 20. Bellwether extension.',
    serviceWarning,
  ),
})

export type InterfacePrefix = z.infer<typeof prefix>
export type UsedAddress = z.infer<typeof usedAddress>
export type BgpSessionState = z.infer<typeof bgpSession>
export type ServiceWarning = z.infer<typeof serviceWarning>
export type NetworkProblem = z.infer<typeof networkProblem>

export const CONFIGURATION_STATE: CustomResource = {
  kind: 'ConfigurationState',
  plural: 'configurationstates',
  version: 'v1beta1',
  description:
    'Reports whether the controller, or the speaker of one node, accepts the configuration.',
  columns: [
    { name: 'Result', type: 'string', jsonPath: '.status.result' },
    { name: 'ErrorSummary', type: 'string', jsonPath: '.status.errorSummary' },
    { name: 'Age', type: 'date', jsonPath: '.metadata.creationTimestamp' },
  ],
  status: configurationStateStatus,
}
