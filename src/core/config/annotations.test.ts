import assert from 'node:assert/strict'
import { test } from 'node:test'
import { findUnknownKeys } from './annotation-problems.ts'
import { ALLOW_SHARED_IP, readAnnotation } from './annotations.ts'

test('config/annotations: ignores white space around a value', () => {
  for (const prefix of ['metallb.io', 'metallb.universe.tf']) {
    assert.equal(
      readAnnotation({ [`${prefix}/allow-shared-ip`]: ' a b\r\n' }, ALLOW_SHARED_IP),
      'a b',
    )
  }
})

for (const [key, closest] of [
  ['metallb.io/loadbalancerIPs', 'metallb.io/loadBalancerIPs'],
  ['metallb.io/loadBalancerIP', 'metallb.io/loadBalancerIPs'],
  ['metallb.io/load-balancer-ips', 'metallb.io/loadBalancerIPs'],
  ['metallb.io/ips', 'metallb.io/loadBalancerIPs'],
  ['metallb.universe.tf/loadbalancerips', 'metallb.io/loadBalancerIPs'],
  ['metallb.io/allow-shared', 'metallb.io/allow-shared-ip'],
  ['metallb.io/shared-ip', 'metallb.io/allow-shared-ip'],
  ['metallb.io/address_pool', 'metallb.io/address-pool'],
  ['metallb.io/pool', 'metallb.io/address-pool'],
  ['bellwether.io/address-pool', 'metallb.io/address-pool'],
  ['address-pool', 'metallb.io/address-pool'],
  ['metallb/loadbalancerIPs', 'metallb.io/loadBalancerIPs'],
  ['lbipam.cilium.io/ips', 'metallb.io/loadBalancerIPs'],
  ['io.cilium/lb-ipam-ips', 'metallb.io/loadBalancerIPs'],
  ['lbipam.cilium.io/sharing-key', 'metallb.io/allow-shared-ip'],
  ['kube-vip.io/loadbalancerIPs', 'metallb.io/loadBalancerIPs'],
] as const) {
  test(`config/annotations: ${key} is unknown, and closest to ${closest}`, () => {
    const message = `unknown annotation, did you mean ${closest}?`
    assert.deepEqual(findUnknownKeys('Service', { [key]: 'x' }), [
      { key, message, suggestion: closest },
    ])
  })
}

test('config/annotations: knows its own annotations, and ignores those of others', () => {
  const keys = [
    'metallb.io/address-pool',
    'metallb.universe.tf/allow-shared-ip',
    'metallb.io/ip-allocated-from-pool',
    'bellwether.io/previous-addresses',
    'bellwether.io/home-node',
    'example.com/loadbalancerIPs',
    'pool',
  ]
  assert.deepEqual(
    findUnknownKeys('Service', Object.fromEntries(keys.map((key) => [key, 'x']))),
    [],
  )
})
