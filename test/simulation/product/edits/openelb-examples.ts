/** The small cluster of examples.ts, with the objects and annotations of OpenELB in place of those of MetalLB. */
import * as keys from '../../../../src/core/config/annotations.ts'
import { SERVED_BY_CNI } from '../../../../src/core/openelb/labels.ts'
import type { Resource } from '../../../../src/ports/cluster.ts'
import * as kinds from '../../../../src/ports/resources.ts'
import { CLUSTER, service } from './examples.ts'
import type { Example } from './examples.ts'
import type { Values } from './single-edits.ts'

const IS_DEFAULT = 'eip.openelb.kubesphere.io/is-default-eip'
const PROTOCOL = 'protocol.openelb.kubesphere.io/v1alpha1'

const config = (resource: Resource, name: string, spec: object, metadata = {}): Example => ({
  resource,
  object: { metadata: { name, ...metadata }, spec },
})

const request = (annotations: Readonly<Record<string, string>>) => ({
  annotations: { [keys.OPENELB]: 'openelb', ...annotations },
})

export const OPENELB_EXAMPLES: readonly Example[] = [
  ...CLUSTER,
  ...[kinds.EIPS, kinds.OPENELB_BGP_CONFS, kinds.OPENELB_BGP_PEERS].map(({ plural, group }) =>
    config(kinds.CUSTOM_RESOURCE_DEFINITIONS, `${plural}.${group}`, {}),
  ),
  config(kinds.EIPS, 'lan', {
    address: '10.0.0.32-10.0.0.39',
    protocol: 'layer2',
    interface: 'eth0',
    namespaces: ['red'],
  }),
  config(
    kinds.EIPS,
    'routed',
    { address: '192.0.2.64/28' },
    { annotations: { [IS_DEFAULT]: 'true' } },
  ),
  config(kinds.OPENELB_BGP_CONFS, 'default', { as: 64_500 }),
  config(kinds.OPENELB_BGP_PEERS, 'router', {
    conf: { neighborAddress: '10.0.0.254', peerAs: 64_510 },
  }),

  ...service('named', ['10.0.0.34'], request({ [keys.EIP_NAME]: 'lan', [PROTOCOL]: 'layer2' })),
  ...service('unnamed', ['10.0.0.33'], request({})),
  ...service('exact', ['192.0.2.70'], request({ [keys.EIP_ADDRESS]: '192.0.2.70' })),
  ...service('default', ['192.0.2.66'], { ...request({}), namespace: 'blue' }),
]

const one = (value: unknown): Values => ({ values: [value] })

/** As in values.ts. */
export const OPENELB_VALUES: Readonly<Record<string, Values>> = {
  'Eip metadata.labels': one({ [SERVED_BY_CNI]: 'calico' }),
  'Eip spec.address': { values: ['10.0.0.35-10.0.0.39', '10.0.0.96/28', '192.0.2.64/28'] },
  'Eip spec.interface': { values: ['eth7', undefined] },
  'Eip spec.namespaces': { values: [['blue'], undefined] },
  'Eip spec.namespaceSelector': one({ tier: 'b' }),
  [`Eip ${IS_DEFAULT}`]: { of: 'routed', values: ['false'] },

  'BgpConf spec.asPerRack': one({ a: 64_501 }),
  'BgpPeer metadata.labels': one({ [SERVED_BY_CNI]: 'calico' }),
  'BgpPeer spec.conf.neighborAddress': { values: ['10.0.0.252', 'fd00::254'] },
  'BgpPeer spec.conf.neighborInterface': one('eth0'),
  'BgpPeer spec.conf.authPassword': one('plain'),
  'BgpPeer spec.conf.vrf': one('red'),
  'BgpPeer spec.timers.config.holdTime': one('30'),
  'BgpPeer spec.timers.config.keepaliveInterval': one('10'),
  'BgpPeer spec.timers.config.connectRetry': one('5'),
  'BgpPeer spec.afiSafis.0.config.family.afi': one('AFI_IP6'),
  'BgpPeer spec.afiSafis.0.config.family.safi': one('SAFI_MULTICAST'),

  [`Service ${keys.OPENELB}`]: { values: ['porter', undefined] },
  [`Service ${keys.EIP_NAME}`]: { values: ['routed', 'missing', undefined] },
  [`Service ${keys.EIP_ADDRESS}`]: { values: ['10.0.0.36', '10.0.0.33'] },
  [`Service ${PROTOCOL}`]: one('bgp'),
  [`Service ${keys.NODE_PROXY}`]: one('deployment'),
}
