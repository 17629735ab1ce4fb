import assert from 'node:assert/strict'
import { test } from 'node:test'
import { healthy, pool, service } from '../../../../test/fakes/snapshot.ts'
import type { Obj } from '../../../../test/fakes/snapshot.ts'
import { findAffectedServices } from './affected-services.ts'

const OPENELB = { 'lb.kubesphere.io/v1alpha1': 'openelb' }
const EIP = 'eip.openelb.kubesphere.io/v1alpha2'
const ADDRESS = 'eip.openelb.kubesphere.io/v1alpha1'

const lb = (name: string, ip: string | undefined, annotations: Obj = {}, spec: Obj = {}): Obj =>
  service(name, spec, {
    ips: ip === undefined ? [] : [ip],
    annotations: { ...OPENELB, ...annotations },
  })

const affected = (services: readonly Obj[], spec: Obj = { autoAssign: false }): string[] =>
  findAffectedServices(healthy({ services, pools: [pool('office', ['10.0.0.0/28'], spec)] })).map(
    ({ service, change, command }) =>
      [service.replace('default/', ''), change, command?.replace('kubectl ', '')]
        .filter(Boolean)
        .join(' '),
  )

const PORT_443 = { ports: [{ protocol: 'TCP', port: 443 }] }
const annotate = 'annotate service --namespace default'

for (const [what, services, expected, poolSpec] of [
  ['a Service that only has an address', [lb('a', '10.0.0.1')], []],
  ['an address of another load balancer', [lb('a', '192.0.2.1')], []],
  [
    'the Eip and the address that a Service requests',
    [
      lb('a', '10.0.0.1', { [EIP]: 'office' }),
      lb('b', '10.0.0.2', { [ADDRESS]: '10.0.0.2' }),
      lb('c', '10.0.0.3', { 'eip.porter.kubesphere.io/v1alpha2': 'office' }),
    ],
    [
      `a requests ${annotate} a metallb.io/address-pool=office`,
      `b requests ${annotate} b metallb.io/loadBalancerIPs=10.0.0.2`,
      `c requests ${annotate} c metallb.io/address-pool=office`,
    ],
  ],
  [
    'a requested address that the Service does not have',
    [lb('a', '10.0.0.1', { [ADDRESS]: '10.0.0.2' })],
    [],
  ],
  [
    'a request that spec.loadBalancerIP and annotations of metallb.io already contain',
    [
      lb('a', '10.0.0.1', { [ADDRESS]: '10.0.0.1' }, { loadBalancerIP: '10.0.0.1' }),
      lb('b', '10.0.0.2', { [EIP]: 'office', 'metallb.io/address-pool': 'office' }),
    ],
    [],
  ],
  [
    'a shared address',
    [lb('a', '10.0.0.1'), lb('b', '10.0.0.1', {}, PORT_443)],
    ['a', 'b'].map(
      (name) => `${name} shares ${annotate} ${name} metallb.io/allow-shared-ip=openelb-10.0.0.1`,
    ),
  ],
  [
    'a shared address, and one of the Services has a key',
    [
      lb('a', '10.0.0.1', { 'metallb.io/allow-shared-ip': "it's" }),
      lb('b', '10.0.0.1', { 'metallb.io/allow-shared-ip': '' }, PORT_443),
    ],
    [`b shares ${annotate} b --overwrite 'metallb.io/allow-shared-ip=it'\\''s'`],
  ],
  [
    'two Services with the same address and port: the older one keeps it',
    [lb('a', '10.0.0.1'), lb('b', '10.0.0.1')],
    [
      `a shares ${annotate} a metallb.io/allow-shared-ip=openelb-10.0.0.1`,
      `b shares ${annotate} b metallb.io/allow-shared-ip=openelb-10.0.0.1`,
      'b loses',
    ],
  ],
  [
    'a class that OpenELB ignores',
    [lb('a', '10.0.0.1', {}, { loadBalancerClass: 'other' })],
    ['a loses'],
  ],
  [
    'an address that differs from spec.loadBalancerIP',
    [lb('a', '10.0.0.1', { [ADDRESS]: '10.0.0.1' }, { loadBalancerIP: '10.0.0.2' })],
    [
      `a loses patch service --namespace default a --patch '{"spec":{"loadBalancerIP":"10.0.0.1"}}'`,
    ],
  ],
  [
    'node-proxy',
    [lb('a', '172.18.0.2', { 'node-proxy.openelb.kubesphere.io/type': 'daemonset' })],
    ['a loses'],
  ],
  [
    'a Service without an address, and the default Eip',
    [lb('a', undefined)],
    [`a gains patch service --namespace default a --patch '{"spec":{"type":"NodePort"}}'`],
    {},
  ],
  ['a Service without an address, and a plain Eip', [lb('a', undefined)], []],
  [
    'a Service of a namespace that the pool excludes',
    [lb('a', '10.0.0.1', { 'metallb.io/ip-allocated-from-pool': 'office' })],
    [],
    { serviceAllocation: { namespaces: ['other'] } },
  ],
] as readonly (readonly [string, readonly Obj[], readonly string[], Obj?])[]) {
  test(`openelb/services: ${what}`, () => {
    assert.deepEqual(affected(services, poolSpec), expected)
  })
}
