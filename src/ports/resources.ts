/** API resources that Bellwether reads or writes. */
import type { ListOptions, Resource } from './cluster.ts'

/** The plural is that of Kubernetes (UnsafeGuessKindToResource of apimachinery). */
const namespaced = (group: string, kind: string, version = 'v1'): Resource => ({
  group,
  version,
  kind,
  plural: kind.toLowerCase().replace(/s$/, 'se').replace(/y$/, 'ie') + 's',
  namespaced: true,
})

const clusterScoped = (...resource: Parameters<typeof namespaced>): Resource => ({
  ...namespaced(...resource),
  namespaced: false,
})

export const SERVICES = namespaced('', 'Service')
export const NODES = clusterScoped('', 'Node')
export const NAMESPACES = clusterScoped('', 'Namespace')
export const PODS = namespaced('', 'Pod')
export const SECRETS = namespaced('', 'Secret')
export const EVENTS = namespaced('', 'Event')
export const CONFIG_MAPS = namespaced('', 'ConfigMap')
export const DEPLOYMENTS = namespaced('apps', 'Deployment')
export const DAEMON_SETS = namespaced('apps', 'DaemonSet')
export const ENDPOINT_SLICES = namespaced('discovery.k8s.io', 'EndpointSlice')
export const NETWORK_POLICIES = namespaced('networking.k8s.io', 'NetworkPolicy')
export const LEASES = namespaced('coordination.k8s.io', 'Lease')

/** From Kubernetes 1.33 on. */
export const SERVICE_CIDRS = clusterScoped('networking.k8s.io', 'ServiceCIDR')

/** Not stored: the response to `create` contains the result as its status. */
export const TOKEN_REVIEWS = clusterScoped('authentication.k8s.io', 'TokenReview')
export const SUBJECT_ACCESS_REVIEWS = clusterScoped('authorization.k8s.io', 'SubjectAccessReview')

export const VALIDATING_WEBHOOK_CONFIGURATIONS = clusterScoped(
  'admissionregistration.k8s.io',
  'ValidatingWebhookConfiguration',
)
export const MUTATING_WEBHOOK_CONFIGURATIONS = clusterScoped(
  'admissionregistration.k8s.io',
  'MutatingWebhookConfiguration',
)
export const CUSTOM_RESOURCE_DEFINITIONS = clusterScoped(
  'apiextensions.k8s.io',
  'CustomResourceDefinition',
)

const metallb = (kind: string, version = 'v1beta1'): Resource =>
  namespaced('metallb.io', kind, version)

export const IP_ADDRESS_POOLS = metallb('IPAddressPool')
export const L2_ADVERTISEMENTS = metallb('L2Advertisement')
export const SERVICE_L2_STATUSES = metallb('ServiceL2Status')
export const SERVICE_BGP_STATUSES = metallb('ServiceBGPStatus')
export const BGP_PEERS = metallb('BGPPeer', 'v1beta2')
export const BGP_ADVERTISEMENTS = metallb('BGPAdvertisement')
export const BFD_PROFILES = metallb('BFDProfile')
export const COMMUNITIES = metallb('Community')
/** Of MetalLB 0.13, only to convert it. */
export const ADDRESS_POOLS = metallb('AddressPool')
export const CONFIGURATION_STATES = metallb('ConfigurationState')

const openElb = (kind: string): Resource => clusterScoped('network.kubesphere.io', kind, 'v1alpha2')

/** Kinds of OpenELB. */
export const EIPS = openElb('Eip')
export const OPENELB_BGP_CONFS = openElb('BgpConf')
export const OPENELB_BGP_PEERS = openElb('BgpPeer')

const frrK8s = (kind: string): Resource => namespaced('frrk8s.metallb.io', kind, 'v1beta1')

/** Kinds of frr-k8s. */
export const FRR_CONFIGURATIONS = frrK8s('FRRConfiguration')
export const BGP_SESSION_STATES = frrK8s('BGPSessionState')
export const FRR_NODE_STATES = clusterScoped('frrk8s.metallb.io', 'FRRNodeState', 'v1beta1')

/** Of Flux, newest version first. */
export const HELM_RELEASES = ['v2', 'v2beta2', 'v2beta1'].map((version) =>
  namespaced('helm.toolkit.fluxcd.io', 'HelmRelease', version),
)

/** Of k3s and RKE2. */
export const HELM_CHARTS = namespaced('helm.cattle.io', 'HelmChart', 'v1')
export const K0S_CHARTS = namespaced('helm.k0sproject.io', 'Chart', 'v1beta1')

/** Kinds on which users get reports, by part of the snapshot (report/snapshot/snapshot.ts). */
export const SNAPSHOT_RESOURCES = {
  services: SERVICES,
  endpointSlices: ENDPOINT_SLICES,
  nodes: NODES,
  namespaces: NAMESPACES,
  pods: PODS,
  pools: IP_ADDRESS_POOLS,
  l2Advertisements: L2_ADVERTISEMENTS,
  l2Statuses: SERVICE_L2_STATUSES,
  bgpPeers: BGP_PEERS,
  bgpAdvertisements: BGP_ADVERTISEMENTS,
  communities: COMMUNITIES,
  bgpStatuses: SERVICE_BGP_STATUSES,
  configurationStates: CONFIGURATION_STATES,
  events: EVENTS,
  nodeEvents: EVENTS,
} as const

/** `namespace`: that of Bellwether. Other objects are in all namespaces. */
export const scopeOf = (resource: Resource, namespace: string): ListOptions =>
  resource.group === 'metallb.io' || resource === PODS ? { namespace } : {}
