import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ip, service } from '../../../test/fakes/services.ts'
import type { Endpoint } from '../config/model.ts'
import { parseConfig } from '../config/parse/config.ts'
import { addressesOf } from '../election/candidates/service-addresses.ts'
import { explainNoNeighbors, explainUnanswered } from './path-warnings.ts'

const LAN = { family: 4, first: ip('10.0.0.0').value, last: ip('10.0.0.255').value } as const

function explainAddress(address: string, l2Advertisements: readonly object[]) {
  const pools = [{ metadata: { name: 'lan' }, spec: { addresses: ['10.0.0.0/16'] } }]
  const parsed = parseConfig({ pools, l2Advertisements })
  assert.ok(parsed.ok)
  const addresses = addressesOf(service('web', { ingress: [address] }), parsed.config)
  return explainNoNeighbors(addresses, [LAN])
}

test('diagnosis/path-warnings: an address in the subnet of the nodes needs layer 2', () => {
  assert.match(explainAddress('10.0.0.9', [])?.remedy ?? '', /L2Advertisement .*\[lan\]/)
  assert.equal(explainAddress('10.0.1.9', []), undefined)
  assert.equal(explainAddress('10.0.0.9', [{ metadata: { name: 'all' }, spec: {} }]), undefined)
})

test('diagnosis/path-warnings: missing answers show the pod network only if clients take the same way', () => {
  const on = (nodeName: string): Endpoint[] => [
    { nodeName, family: 4, ready: true, serving: true, terminating: false },
  ]
  const advice = explainUnanswered('w1', service('web'), on('w2'))
  assert.match(advice?.text ?? '', /^node w1 .* does not reach the pods on w2/)
  assert.match(advice?.remedy ?? '', /NetworkPolicy.*flannel\.1.*remote-node.*every client.*Local/)
  assert.equal(explainUnanswered('w1', service('web'), on('w1')), undefined)
  const local = service('web', { externalTrafficPolicy: 'Local' })
  assert.equal(explainUnanswered('w1', local, on('w2')), undefined)
})
