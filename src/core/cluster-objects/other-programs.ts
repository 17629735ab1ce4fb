/** Other programs that matter to Bellwether: network plugins, BGP daemons and load balancers. Each has one entry. */
import type { Remedy } from '../reasons/advice.ts'

/** A DaemonSet, a Deployment or a static pod, with the settings of all its containers. */
interface Workload {
  readonly namespace: string
  readonly name: string
  readonly images: readonly string[]
  readonly command: readonly string[]
  readonly env: Readonly<Record<string, string>>
}

/** A cluster-scoped kind in each API version that a release of its program serves. The first one that is served counts. */
const kindIn = (apiVersions: readonly string[], kind: string, plural: string) =>
  apiVersions.map((apiVersion) => {
    const [group = '', version = ''] = apiVersion.split('/')
    return { group, version, kind, plural, namespaced: false }
  })

export type ProgramKind = Readonly<ReturnType<typeof kindIn>>

export interface OtherProgram {
  readonly name: string
  readonly matches: (workload: Workload) => boolean
  readonly isNetworkPlugin?: true
  /** Returns true if it may have BGP sessions. `ciliumConfig` is undefined if that ConfigMap was not read. */
  readonly speaksBgp?: (workload: Workload, ciliumConfig: Workload['env'] | undefined) => boolean
  /** The kinds that name its routers (core/bgp/plugin-peers.ts). Without them, the routers are not known. */
  readonly peerKinds?: readonly ProgramKind[]
  /** The kinds whose objects can make it assign or announce the addresses of Services. */
  readonly serviceKinds?: readonly ProgramKind[]
  /** Present if its workload can be a load balancer. */
  readonly loadBalancer?: {
    /** Default: always. */
    readonly isOn?: (workload: Workload) => boolean
    /** Returns true if it serves the same Services as the Bellwether in this namespace. Default: always. */
    readonly conflicts?: (workload: Workload, namespace: string) => boolean
    readonly remedy: Remedy
  }
}

export const isMetallbImage = (image: string): boolean =>
  /\bmetallb(\/|-)(controller|speaker)\b/.test(image)

const hasImage = ({ images }: Workload, pattern: RegExp): boolean =>
  images.some((image) => pattern.test(image))

const byImage = (pattern: RegExp) => (workload: Workload) => hasImage(workload, pattern)

/** Returns true for `--flag` and `--flag=true`, with one dash or two. */
const hasFlag = ({ command }: Workload, flag: string): boolean =>
  command.some((argument) => new RegExp(`^--?${flag}(=true)?$`).test(argument))

const hasCalicoBgp = ({ env }: Workload): boolean =>
  env['CLUSTER_TYPE']?.split(',').includes('bgp') === true

/** Where the first group exists, the second one belongs to an aggregated server, which can be down. */
const CALICO_API = ['crd.projectcalico.org/v1', 'projectcalico.org/v3']
const CILIUM_API = ['cilium.io/v2', 'cilium.io/v2alpha1']

/** RKE2 and k0s call the image `calico-node`. */
export const isCalico = (it: Workload): boolean =>
  hasImage(it, /calico[/-]node(:|@|$)/) || hasCalicoBgp(it)

/** By the name of its DaemonSet: the images of OpenShift have only digests. */
export const isOvnKubernetes = ({ name }: Workload): boolean => name === 'ovnkube-node'

export const isCilium = byImage(/\bcilium[/-]cilium(:|@|$)|\/cilium:/)

export const OTHER_PROGRAMS: readonly OtherProgram[] = [
  {
    name: 'Calico',
    matches: isCalico,
    isNetworkPlugin: true,
    speaksBgp: hasCalicoBgp,
    peerKinds: [kindIn(CALICO_API, 'BGPPeer', 'bgppeers')],
    serviceKinds: [
      kindIn(CALICO_API, 'IPPool', 'ippools'),
      kindIn(CALICO_API, 'BGPConfiguration', 'bgpconfigurations'),
    ],
  },
  {
    name: 'Cilium',
    matches: isCilium,
    isNetworkPlugin: true,
    speaksBgp: (_, config) => !config || config['enable-bgp-control-plane'] === 'true',
    peerKinds: [
      kindIn(CILIUM_API, 'CiliumBGPClusterConfig', 'ciliumbgpclusterconfigs'),
      kindIn(['cilium.io/v2alpha1'], 'CiliumBGPPeeringPolicy', 'ciliumbgppeeringpolicies'),
    ],
    serviceKinds: [
      kindIn(CILIUM_API, 'CiliumLoadBalancerIPPool', 'ciliumloadbalancerippools'),
      kindIn(CILIUM_API, 'CiliumL2AnnouncementPolicy', 'ciliuml2announcementpolicies'),
    ],
  },
  { name: 'Flannel', matches: byImage(/\bflannel\b/), isNetworkPlugin: true },
  {
    name: 'kube-router',
    matches: byImage(/\bkube-router\b/),
    isNetworkPlugin: true,
    speaksBgp: () => true,
    loadBalancer: {
      isOn: (it) => hasFlag(it, 'advertise-loadbalancer-ip'),
      remedy: 'start kube-router with --advertise-loadbalancer-ip=false',
    },
  },
  { name: 'Weave Net', matches: byImage(/\bweave-kube\b/), isNetworkPlugin: true },
  { name: 'Antrea', matches: byImage(/\bantrea-agent|antrea-ubuntu\b/), isNetworkPlugin: true },
  { name: 'Kube-OVN', matches: byImage(/\bkube-ovn\b/), isNetworkPlugin: true },
  { name: 'OVN-Kubernetes', matches: isOvnKubernetes, isNetworkPlugin: true },
  { name: 'Multus', matches: byImage(/\bmultus-cni\b/), isNetworkPlugin: true },
  { name: 'FRR', matches: byImage(/\bfrr-k8s\b|\bfrrouting\/frr\b/), speaksBgp: () => true },
  {
    name: 'kube-vip',
    matches: byImage(/\bkube-vip(:|@|$)/),
    speaksBgp: (it) => it.env['bgp_enable'] === 'true' || hasFlag(it, 'bgp'),
    loadBalancer: {
      isOn: (it) => it.env['svc_enable'] === 'true' || hasFlag(it, 'services'),
      remedy: 'set svc_enable to false, so that kube-vip serves only the control plane',
    },
  },
  {
    name: 'MetalLB',
    matches: ({ images }) => images.some(isMetallbImage),
    loadBalancer: {
      conflicts: (it, namespace) => it.namespace !== namespace,
      remedy: 'remove MetalLB or Bellwether: both use the objects of metallb.io',
    },
  },
  {
    name: 'OpenELB',
    matches: byImage(/\bopenelb\b|kubesphere\/porter\b/),
    loadBalancer: { remedy: 'move its Eips to Bellwether (docs/openelb.md), then remove OpenELB' },
  },
  {
    name: 'PureLB',
    matches: byImage(/\bpurelb\//),
    loadBalancer: { remedy: 'remove PureLB, or use a loadBalancerClass for one of the two' },
  },
  {
    name: 'k3s ServiceLB',
    matches: (it) => it.name.startsWith('svclb-') || hasImage(it, /\bklipper-lb\b/),
    loadBalancer: { remedy: 'start k3s with --disable=servicelb' },
  },
  {
    name: 'cloud controller manager',
    matches: (it) =>
      it.name.includes('cloud-controller-manager') ||
      hasImage(it, /cloud-controller-manager|cloud-provider/),
    loadBalancer: {
      conflicts: () => false,
      remedy: 'disable its service controller (--controllers=*,-service)',
    },
  },
]

export const PEER_KINDS = OTHER_PROGRAMS.flatMap(({ peerKinds = [] }) => peerKinds)
export const SERVICE_KINDS = OTHER_PROGRAMS.flatMap(({ serviceKinds = [] }) => serviceKinds)
