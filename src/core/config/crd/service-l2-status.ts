/** ServiceL2Status: the node that announces a Service by ARP or NDP (metallb.io/v1beta1). */
import * as z from 'zod'
import type { CustomResource } from './schema.ts'
import { announcedService, conditions, text, time } from './schema.ts'

/** Label of a ServiceL2Status: announcing node. */
export const NODE_LABEL = 'metallb.io/node'
/** Label of a ServiceL2Status: name of the Service. */
export const SERVICE_NAME_LABEL = 'metallb.io/service-name'
/** Label of a ServiceL2Status: namespace of the Service. */
export const SERVICE_NAMESPACE_LABEL = 'metallb.io/service-namespace'

/** Returns `namespace/name` of the Service from the labels of its status object. */
export const serviceKeyFromLabels = (labels: Readonly<Record<string, string>> = {}): string =>
  `${labels[SERVICE_NAMESPACE_LABEL] ?? ''}/${labels[SERVICE_NAME_LABEL] ?? ''}`

/** Condition type. */
export const ADDRESS_CONFLICT = 'AddressConflict'

const takeover = z
  .object({
    cause: z
      .string()
      .describe(
        'first: no node announced it before. handover: the previous node released it. speakerGone: the speaker of the previous node does not run. nodeGone: the previous node does not answer. speakerSilent: its speaker hangs. left: its speaker shut down. interfaceDown: its network interface is down. dead: other speakers reported it as dead. unknown: no cause is known.',
      ),
    from: text('Name of the previous node.'),
    outageMs: z
      .int()
      .min(0)
      .optional()
      .describe('Maximum time in milliseconds during which no node answered for the address.'),
  })
  .optional()
  .describe('How this node took over the address. Bellwether extension.')

export const announcedAddresses = z.array(
  z.object({
    ip: z.string().describe('Address of the Service.'),
    homeNode: z
      .string()
      .describe(
        'Node where the address belongs: this node, or one that is expected to take it back. The controller stores it in the annotation bellwether.io/home-node.',
      ),
    previousNodes: z
      .array(z.string())
      .optional()
      .describe(
        'Nodes that had the address before this one, the latest first. They may have open connections. Only with connection forwarding.',
      ),
  }),
)

export const serviceL2StatusStatus = z.object({
  ...announcedService,
  addresses: announcedAddresses
    .optional()
    .describe('Addresses that this node announces for the Service. Bellwether extension.'),
  interfaces: z
    .array(z.object({ name: text('Name of the interface.') }))
    .optional()
    .describe(
      'Interfaces on which the node announces the Service. Empty: all suitable interfaces.',
    ),
  since: time('Time at which this node took over the address. Bellwether extension.').optional(),
  why: text(
    'Why this node announces the Service, for example "first of 3 candidates". Bellwether extension.',
  ),
  takeover,
  conditions: conditions(
    'AddressConflict: another host uses an address of the Service. Its reason is ForeignHost (not a speaker) or DuplicateAnnouncement (another speaker), its message contains the MAC address. Bellwether extension.',
  ),
})

export const SERVICE_L2_STATUS: CustomResource = {
  kind: 'ServiceL2Status',
  plural: 'servicel2statuses',
  version: 'v1beta1',
  description: 'Reports which node announces a Service on the local network by ARP or NDP.',
  columns: [
    { name: 'Allocated Node', type: 'string', jsonPath: '.status.node' },
    { name: 'Service Name', type: 'string', jsonPath: '.status.serviceName' },
    { name: 'Service Namespace', type: 'string', jsonPath: '.status.serviceNamespace' },
    { name: 'Since', type: 'date', jsonPath: '.status.since', priority: 1 },
  ],
  spec: z.object({}),
  status: serviceL2StatusStatus,
}
