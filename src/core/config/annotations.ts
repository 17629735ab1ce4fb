/**
 * Table of all annotations. Parsing, warnings, events, suggestions, reports and docs/reference/annotations.md come from it.
 * To add one, add a row, call `readAnnotation` in the rule that uses it, and run `make generate`.
 */
import * as values from './annotation-values.ts'
import type { ValueType } from './annotation-values.ts'
import type { Labels } from './label-selector.ts'

export type AnnotatedKind =
  | 'Service'
  | 'IPAddressPool'
  | 'L2Advertisement'
  | 'BGPAdvertisement'
  | 'BGPPeer'
  | 'Eip'
  | 'Node'
  | 'Namespace'
  | 'Pod'
  | 'Event'
  | 'ConfigurationState'

export interface Annotation<T = unknown> {
  readonly kinds: readonly AnnotatedKind[]
  readonly value: ValueType<T>
  /** For the reference. */
  readonly meaning: string
  /** Counts if the key is absent. */
  readonly formerKey?: string
  /** Bellwether writes it, so no message suggests it. */
  readonly isWritten?: true
}

// Short names. A row needs none: the compiler checks a key as text, too.
export const ADDRESS_POOL = 'metallb.io/address-pool'
export const LOAD_BALANCER_IPS = 'metallb.io/loadBalancerIPs'
export const ALLOW_SHARED_IP = 'metallb.io/allow-shared-ip'
export const ALL_NODES = 'bellwether.io/all-nodes'
export const NODE_AFFINITY = 'bellwether.io/node-affinity'
export const ADDRESS_COUNT = 'bellwether.io/address-count'
export const EGRESS = 'bellwether.io/egress'
export const UDP_FORWARDING = 'bellwether.io/udp-forwarding'
export const RESERVED_ADDRESSES = 'bellwether.io/reserved-addresses'
export const RELEASE_ADDRESSES = 'bellwether.io/release-addresses'
export const PREFIX_FROM = 'bellwether.io/prefix-from'
export const MAX_COUNT = 'bellwether.io/max-address-count'
export const ALLOW_EGRESS = 'bellwether.io/allow-egress'
export const ALLOW_ALL_NODES = 'bellwether.io/allow-all-nodes'
export const TTL_SECURITY = 'bellwether.io/ttl-security'
export const DEAD_NODES = 'bellwether.io/dead-nodes'
export const ALLOCATED_FROM_POOL = 'metallb.io/ip-allocated-from-pool'
export const DEPRECATED_ALLOCATED_FROM_POOL = 'metallb.universe.tf/ip-allocated-from-pool'
export const PREVIOUS_ADDRESSES = 'bellwether.io/previous-addresses'
export const HOME_NODE = 'bellwether.io/home-node'
export const DRAINED_AT = 'bellwether.io/drained-at'
export const USABLE_INTERFACES = 'bellwether.io/usable-interfaces'
export const TAKEOVER = 'bellwether.io/takeover'
export const NODE_FAILURE = 'bellwether.io/node-failure'
export const DEAD_NODE_REPORT = 'bellwether.io/dead-node-report'
export const SUBNETS = 'bellwether.io/subnets'
export const OPENELB = 'lb.kubesphere.io/v1alpha1'
export const EIP_NAME = 'eip.openelb.kubesphere.io/v1alpha2'
export const EIP_ADDRESS = 'eip.openelb.kubesphere.io/v1alpha1'
export const NODE_PROXY = 'node-proxy.openelb.kubesphere.io/type'

/** Of Talos Linux, on a Node: JSON list of the labels that come from the machine configuration. */
export const TALOS_LABELS = 'talos.dev/owned-labels'

export const ANNOTATIONS = {
  [ADDRESS_POOL]: {
    kinds: ['Service'],
    value: values.TEXT,
    meaning: 'the pool from which the Service gets its address',
    formerKey: 'metallb.universe.tf/address-pool',
  },
  [LOAD_BALANCER_IPS]: {
    kinds: ['Service'],
    value: values.ADDRESS_OF_EACH_FAMILY,
    meaning: 'the static IP of the Service. Separate an IPv4 and an IPv6 address by a comma',
    formerKey: 'metallb.universe.tf/loadBalancerIPs',
  },
  [ALLOW_SHARED_IP]: {
    kinds: ['Service'],
    value: values.TEXT,
    meaning: 'sharing key. Services with equal keys may share an address',
    formerKey: 'metallb.universe.tf/allow-shared-ip',
  },
  [ALL_NODES]: {
    kinds: ['Service', 'L2Advertisement'],
    value: values.SWITCH,
    meaning:
      '`true`: all nodes with ready pods serve its addresses together. If both a Service and its L2Advertisement have the annotation, that of the Service applies',
  },
  [NODE_AFFINITY]: {
    kinds: ['Service'],
    value: values.keyword('service-endpoints'),
    meaning:
      '`service-endpoints`: a new address, or one that moves anyway, goes to a node with a ready pod if there is one',
  },
  [ADDRESS_COUNT]: {
    kinds: ['Service'],
    value: values.COUNT,
    meaning:
      'how many addresses of each IP family the Service gets, from 1 to 16. Different nodes announce them, if there are enough nodes',
  },
  [EGRESS]: {
    kinds: ['Service'],
    value: values.SWITCH,
    meaning:
      '`true`: the pods of the Service connect to hosts outside the cluster from its external IP. This applies only to pods on the node that announces the address (docs/egress.md)',
  },
  [UDP_FORWARDING]: {
    kinds: ['Service'],
    value: values.SWITCH,
    meaning:
      '`false`: after a move, the new owner serves all UDP flows itself, and asks no other node (docs/open-connections.md)',
  },

  [RESERVED_ADDRESSES]: {
    kinds: ['IPAddressPool'],
    value: values.RANGES,
    meaning: 'addresses and ranges of the pool that a Service gets only if it requests them',
  },
  'bellwether.io/share-within-namespace': {
    kinds: ['IPAddressPool'],
    value: values.SHARING_GUARD,
    meaning: '`true`: only Services of the same namespace share an address',
  },
  'bellwether.io/retain-addresses': {
    kinds: ['IPAddressPool'],
    value: values.RETENTION,
    meaning:
      'how long the pool keeps the addresses of a deleted Service for a new Service of the same name, such as `10min`, `12h` or `2d`',
    formerKey: 'bellwether.io/keep-addresses',
  },
  [RELEASE_ADDRESSES]: {
    kinds: ['IPAddressPool'],
    value: values.RANGES,
    meaning: 'addresses and ranges that the pool does not retain, also if it has done so until now',
  },
  'bellwether.io/warn-at-usage': {
    kinds: ['IPAddressPool'],
    value: values.PERCENTAGES,
    meaning:
      'the pool gets a warning when its usage reaches one of these percentages, such as `75,90`',
  },
  'bellwether.io/list-holders': {
    kinds: ['IPAddressPool'],
    value: values.SWITCH,
    meaning: '`true`: the status of the pool lists the assigned addresses and their Services',
  },
  'bellwether.io/announce-classes': {
    kinds: ['IPAddressPool'],
    value: values.CLASSES,
    meaning:
      'values of `loadBalancerClass`, separated by commas. Other controllers assign the addresses of these Services, and the speakers announce the addresses that are in this pool',
  },
  [PREFIX_FROM]: {
    kinds: ['IPAddressPool'],
    value: values.INTERFACE,
    meaning:
      'an interface of the nodes. Its global IPv6 prefix completes the addresses of the pool that begin with `::`',
  },
  [MAX_COUNT]: {
    kinds: ['IPAddressPool'],
    value: values.COUNT,
    meaning:
      'highest `address-count` of a Service in this pool, 1 to 16. Without it, no Service gets additional addresses',
  },
  [ALLOW_EGRESS]: {
    kinds: ['IPAddressPool'],
    value: values.SWITCH,
    meaning: '`false`: `bellwether.io/egress` has no effect on the addresses of this pool',
  },
  [ALLOW_ALL_NODES]: {
    kinds: ['IPAddressPool'],
    value: values.SWITCH,
    meaning: '`false`: `bellwether.io/all-nodes` has no effect on the addresses of this pool',
  },

  'bellwether.io/link-bandwidth': {
    kinds: ['BGPAdvertisement'],
    value: values.SWITCH,
    meaning:
      '`true`: routers send each node traffic in proportion to its pods (docs/bgp-options.md#fair-shares)',
  },
  [TTL_SECURITY]: {
    kinds: ['BGPPeer'],
    value: values.GUARD,
    meaning:
      '`true`: the nodes accept only BGP packets that no other router has forwarded (docs/bgp-options.md#ttl-security)',
  },
  [DEAD_NODES]: {
    kinds: ['Pod', 'Namespace'],
    value: values.IGNORE,
    meaning: '`ignore`: the pods stay ready after a node failure (docs/node-failure.md)',
  },

  // Of OpenELB (pkg/constant/constants.go).
  [OPENELB]: {
    kinds: ['Service'],
    value: values.oneOf('openelb', 'porter'),
    meaning: '`openelb` requests an address. Old releases use `porter`',
  },
  [EIP_NAME]: { kinds: ['Service'], value: values.TEXT, meaning: 'name of the Eip' },
  [EIP_ADDRESS]: { kinds: ['Service'], value: values.ADDRESS, meaning: 'requested address' },
  'protocol.openelb.kubesphere.io/v1alpha1': {
    kinds: ['Service'],
    value: values.oneOf('bgp', 'layer2', 'vip'),
    meaning: '`bgp`, `layer2` or `vip`',
  },
  [NODE_PROXY]: {
    kinds: ['Service'],
    value: values.TEXT,
    meaning: 'no effect. In OpenELB, pods forward the traffic of node addresses',
  },
  'eip.openelb.kubesphere.io/is-default-eip': {
    kinds: ['Eip'],
    value: values.OPENELB_SWITCH,
    meaning: '`true` makes the Eip the default of all Services',
  },

  [ALLOCATED_FROM_POOL]: {
    ...written('Service', 'pool of its first address'),
    formerKey: DEPRECATED_ALLOCATED_FROM_POOL,
  },
  [HOME_NODE]: {
    kinds: ['Service'],
    value: values.NAMES,
    meaning:
      'the home node, which announces the addresses as long as it can. You may change it. A Service with several addresses of one family has a list of nodes, separated by commas',
    isWritten: true,
  },
  [PREVIOUS_ADDRESSES]: written(
    'Service',
    'its present and former addresses, which it gets again when it needs one, also after a restore',
  ),
  [DRAINED_AT]: written('Node', 'when `kubectl bellwether drain` excluded it'),
  [USABLE_INTERFACES]: written(
    'Event',
    'interfaces on which the node can announce addresses, separated by a comma',
  ),
  [TAKEOVER]: written('Event', 'details of a takeover as JSON, for the dashboard'),
  [NODE_FAILURE]: written(
    'Event',
    'action after a node failure as JSON, for the status command and the dashboard',
  ),
  [SUBNETS]: written('ConfigurationState', 'subnets of the node, for the warnings of the webhook'),
  [DEAD_NODE_REPORT]: written('ConfigurationState', 'failed nodes that the speaker monitors'),
} satisfies Record<string, Annotation>

/** The file that writes such a value has its format. */
function written(kind: AnnotatedKind, meaning: string): Annotation<string> {
  return { kinds: [kind], value: values.TEXT, meaning, isWritten: true }
}

export type AnnotationKey = keyof typeof ANNOTATIONS
type ValueOf<K extends AnnotationKey> =
  (typeof ANNOTATIONS)[K]['value'] extends ValueType<infer T> ? T : never

export const ANNOTATION_ROWS = Object.entries(ANNOTATIONS) as readonly (readonly [
  AnnotationKey,
  Annotation,
])[]

export const isOfOpenElb = (key: string): boolean => key.includes('.kubesphere.io/')

/** Returns the key if the object has it, even with an empty value, else the former key. */
export function findKeyInUse(annotations: Labels, key: AnnotationKey): string {
  const { formerKey = key }: Annotation = ANNOTATIONS[key]
  return annotations[key] === undefined ? formerKey : key
}

/** Returns the value as text, without white space around it: values of YAML blocks end in a line feed. */
export const readAnnotationText = (annotations: Labels, key: AnnotationKey): string | undefined =>
  annotations[findKeyInUse(annotations, key)]?.trim()

/** Returns the value, or what counts in place of a wrong one. Undefined: absent. */
export function readAnnotation<K extends AnnotationKey>(
  annotations: Labels,
  key: K,
): ValueOf<K> | undefined {
  const text = readAnnotationText(annotations, key)
  if (text === undefined) return undefined
  const { schema, ifWrong }: ValueType<unknown> = ANNOTATIONS[key].value
  // `read` returns the same for a valid value, and builds no messages.
  return (ifWrong ? ifWrong.read(text) : schema.parse(text)) as ValueOf<K>
}

/** Returns "expected …, got …" for the value, or for each wrong entry of a list. Empty: valid or absent. */
export function checkAnnotation(
  annotations: Labels,
  key: AnnotationKey,
  isStrict = false,
): readonly string[] {
  const text = readAnnotationText(annotations, key)
  if (text === undefined) return []
  const { schema, strictSchema = schema }: ValueType<unknown> = ANNOTATIONS[key].value
  const { error } = (isStrict ? strictSchema : schema).safeParse(text)
  return error?.issues.map(({ message }) => message) ?? []
}
