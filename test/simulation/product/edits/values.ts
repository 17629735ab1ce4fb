/** Valid values with an effect on the examples, for the fields whose schemas suggest none. */
import { EXCLUDE_LABEL } from '../../../../src/core/election/candidates/eligibility.ts'
import type { Field } from './fields.ts'
import type { Values } from './single-edits.ts'

const one = (value: unknown): Values => ({ values: [value] })
/** Each edit adds one label, by which examples.ts or Kubernetes select. */
const labels = (...keys: readonly string[]): Values => ({
  values: keys.map((key) => ({ tier: 'a', [key]: '' })),
})

export const VALUES: Readonly<Record<string, Values>> = {
  'IPAddressPool metadata.labels': labels('no-layer2', 'no-bgp'),
  'IPAddressPool spec.addresses': {
    values: [
      ['10.0.0.32/27', 'fd00::100/124'],
      ['10.0.0.96/28', 'fd00::200/124'],
    ],
  },
  'IPAddressPool spec.serviceAllocation.namespaces': { of: 'other', values: [['blue'], ['red']] },
  'IPAddressPool bellwether.io/reserved-addresses': one('10.0.0.32/29'),
  'IPAddressPool bellwether.io/retain-addresses': one('1h'),
  'IPAddressPool bellwether.io/release-addresses': one('10.0.0.32'),
  'IPAddressPool bellwether.io/warn-at-usage': one('10'),
  'IPAddressPool bellwether.io/announce-classes': { of: 'other', values: [undefined] },
  'IPAddressPool bellwether.io/prefix-from': { of: 'suffix', values: ['eth0'] },
  'IPAddressPool bellwether.io/max-address-count': one('1'),

  'L2Advertisement spec.ipAddressPools': { of: 'other', values: [['main']] },
  'L2Advertisement spec.interfaces': { values: [['eth0'], ['eth7']] },

  'BGPAdvertisement spec.aggregationLength': { of: 'other', values: [28] },
  'BGPAdvertisement spec.aggregationLengthV6': { of: 'other', values: [124] },
  'BGPAdvertisement spec.communities': one(['64500:2', 'large:1:2:3']),
  'BGPAdvertisement spec.ipAddressPools': { of: 'other', values: [['suffix']] },
  'BGPAdvertisement spec.peers': one(['internal']),

  'BGPPeer spec.sourceAddress': one('10.0.0.1'),
  'BGPPeer spec.holdTime': one('30s'),
  'BGPPeer spec.keepaliveTime': one('10s'),
  'BGPPeer spec.routerID': one('10.0.0.1'),
  'BGPPeer spec.bfdProfile': one('main'),
  'BGPPeer spec.dynamicASN': { of: 'internal' },
  'BGPPeer spec.peerAddress': { values: ['10.0.0.252', 'fd00::254'] },
  'BGPPeer spec.connectTime': one('5s'),
  'BGPPeer spec.password': one('plain'),
  'BGPPeer spec.passwordSecret.name': one('password'),
  'BGPPeer spec.passwordSecret.namespace': one('red'),
  'BGPPeer spec.vrf': one('red'),

  'Community spec.communities.0.name': { of: 'unused', values: ['other'] },
  'Community spec.communities.0.value': one('64500:3'),

  'Service metadata.labels': labels(
    'no-address',
    'no-bgp',
    'service.kubernetes.io/service-proxy-name',
  ),
  'Service metadata.finalizers': one(['example.com/wait']),
  'Service metadata.deletionTimestamp': one('2026-01-01T00:00:00Z'),
  'Service spec.type': one('ClusterIP'),
  'Service spec.loadBalancerIP': { of: 'last', values: ['10.0.0.45'] },
  'Service spec.clusterIPs': one(['10.96.0.1']),
  'Service spec.externalIPs': { of: 'waiting', values: [['10.0.0.45']] },
  'Service spec.ipFamilies': one(['IPv4']),
  'Service spec.sessionAffinity': { of: 'spread' },
  'Service spec.selector': { of: 'sender', values: [undefined] },
  'Service spec.externalTrafficPolicy': { of: 'sender' },
  'Service bellwether.io/egress': { of: 'sender' },
  'Service spec.loadBalancerSourceRanges': one(['192.0.2.0/24']),
  'Service spec.ports.0.name': one('other'),
  'Service spec.ports.0.protocol': { of: 'shared', values: ['UDP'] },
  'Service spec.ports.0.port': { of: 'shared', values: [82, 81] },
  'Service spec.ports.0.targetPort': one(8081),
  'Service status.conditions': { of: 'shared', values: [[]] },
  'Service status.loadBalancer.ingress.0.ip': { of: 'gateway', values: ['10.0.0.71'] },
  'Service status.loadBalancer.ingress.0.hostname': { of: 'gateway', values: ['example.com'] },
  'Service status.loadBalancer.ingress.0.ipMode': { of: 'gateway', values: ['Proxy'] },
  'Service metallb.io/address-pool': { of: 'last', values: ['other'] },
  'Service metallb.io/loadBalancerIPs': one('10.0.0.45,fd00::105'),
  'Service metallb.io/allow-shared-ip': { of: 'shared', values: ['other'] },
  'Service bellwether.io/all-nodes': { of: 'spread' },
  'Service bellwether.io/node-affinity': { of: 'last', values: ['service-endpoints'] },
  'Service bellwether.io/address-count': { of: 'last', values: ['2'] },
  'Service metallb.io/ip-allocated-from-pool': one('other'),
  'Service bellwether.io/home-node': { values: ['w2', 'w9'] },
  'Service bellwether.io/previous-addresses': one('{"service":"red/web","former":["10.0.0.45"]}'),

  'EndpointSlice metadata.labels.kubernetes.io/service-name': one('last'),
  'EndpointSlice metadata.labels.endpointslice.kubernetes.io/managed-by': {
    of: 'sender-4',
    values: ['other'],
  },
  'EndpointSlice metadata.labels.service.kubernetes.io/headless': one(''),
  'EndpointSlice metadata.labels.service.kubernetes.io/service-proxy-name': one('other'),
  'EndpointSlice ports.0.name': one('other'),
  'EndpointSlice ports.0.protocol': one('UDP'),
  'EndpointSlice endpoints.0.addresses': { of: 'sender-4', values: [['10.244.1.99']] },
  'EndpointSlice endpoints.0.nodeName': one('w2'),
  'EndpointSlice endpoints.0.targetRef.kind': one('Pod'),
  'EndpointSlice endpoints.0.targetRef.name': one('web'),
  'EndpointSlice endpoints.0.targetRef.uid': one('1'),

  'Node metadata.labels': labels(
    'no-layer2',
    'not-preferred',
    'no-bgp',
    'no-session',
    EXCLUDE_LABEL,
  ),
  'Node spec.taints.0.key': one('ToBeDeletedByClusterAutoscaler'),
  'Node spec.podCIDRs': one(['10.244.0.0/23']),
  'Node status.conditions': one([{ type: 'NetworkUnavailable', status: 'True' }]),
  'Node status.addresses.0.type': one('Hostname'),
  'Node status.addresses.0.address': one('10.0.0.33'),
  'Node bellwether.io/drained-at': one('2026-01-01T00:00:00Z'),
  'Namespace metadata.labels': labels('no-address'),
}

/** By the names of the fields. */
const LEFT_OUT: readonly (readonly [RegExp, reason: string])[] = [
  [/ metadata\.(name|namespace|creationTimestamp)$/, 'the API server refuses a change'],
  [/^Service spec\.(loadBalancerClass|clusterIP)$|^EndpointSlice addressType$/, 'the same'],
  [/^(Service(L2|BGP)Status|ConfigurationState|Event) /, 'only the programs write these objects'],
  [
    /^(\w+Advertisement|BGPPeer|BFDProfile|Community|BgpConf) metadata\.labels$/,
    'no selector reads them',
  ],
  [/^BGPPeer spec\.interface$/, 'it is valid only together with an edit of peerAddress'],
  [/^BgpConf spec\.gracefulRestart\./, 'that of the BgpPeer counts'],
  [/ bellwether\.io\/dead-nodes$/, 'the programs run without --dead-nodes'],
]

export const isEditable = ({ name }: Field): boolean => !LEFT_OUT.some(([it]) => it.test(name))

/** Their edits change nothing that behavior.ts reads. A fresh start must agree with that. */
const WITHOUT_EFFECT: readonly (readonly [RegExp, reason: string])[] = [
  [/\.priority$|\/share-within-namespace$/, 'it applies to the next address'],
  [
    /^Service (spec\.(loadBalancerSourceRanges|ports\.0\.name)|bellwether\.io\/udp-forwarding)$/,
    'it applies when an address is new, or moves',
  ],
  [/^EndpointSlice (ports\.|.*\/(headless|service-proxy-name)$)/, 'the same'],
  [
    /^Service (metadata\.(deletionTimestamp|finalizers)|spec\.ipFamil\w+)$|\.serving$/,
    'it needs an edit of a second field',
  ],
  [
    /^Service (status\.conditions|.*\/(ip-allocated-from-pool|previous-addresses))$/,
    'the controller writes it again',
  ],
  [/\/release-addresses$/, 'it needs a retained address'],
  [
    /\.(targetPort|publishNotReadyAddresses)$|\.targetRef\.|\/drained-at$/,
    'only reports and --dead-nodes read it',
  ],
  [/^Community spec\.communities\.0\.name$/, 'an alias that is in use must keep its name'],
]

export const mustHaveEffect = ({ name }: Field): boolean =>
  !WITHOUT_EFFECT.some(([it]) => it.test(name))
