import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  healthy,
  l2Status,
  node,
  pod,
  service,
  severalAddresses,
  slice,
} from '../../test/fakes/snapshot.ts'
import { planDrain } from './drain.ts'

test('drain: a Service that BGP announces is movable if another node can announce it', () => {
  const names = ['any', 'local']
  const snapshot = healthy({
    services: names.map((name, i) => {
      const spec = name === 'local' ? { externalTrafficPolicy: 'Local' } : {}
      return service(name, spec, { ips: [`10.0.0.${i + 1}`] })
    }),
    endpointSlices: names.map((name) => slice(name, [{ node: 'w1' }])),
    l2Statuses: [],
    bgpPeers: [
      { metadata: { name: 'p' }, spec: { myASN: 1, peerASN: 2, peerAddress: '172.18.0.1' } },
    ],
    bgpAdvertisements: [{ metadata: { name: 'ad' }, spec: {} }],
    bgpStatuses: names.map((serviceName) => ({
      status: { node: 'w1', serviceName, serviceNamespace: 'default', peers: ['p'] },
    })),
  })
  const { movable, unmovable } = planDrain(snapshot, 'w1')
  assert.deepEqual(
    [movable, unmovable].map((list) => list.map((it) => it.service)),
    [['default/any'], ['default/local']],
  )
})

test('drain: a Service is movable if another node is eligible', () => {
  const names = ['any', 'local', 'elsewhere']
  const snapshot = healthy({
    services: names.map((name, i) => {
      const spec = name === 'local' ? { externalTrafficPolicy: 'Local' } : {}
      return service(name, spec, { ips: [`10.0.0.${i + 1}`] })
    }),
    endpointSlices: names.map((name) => slice(name, [{ node: 'w1' }])),
    l2Statuses: names.map((name) => l2Status(name, name === 'elsewhere' ? 'w2' : 'w1')),
  })
  assert.deepEqual(planDrain(snapshot, 'w1'), {
    movable: [{ service: 'default/any', addresses: ['10.0.0.1'] }],
    unmovable: [
      {
        service: 'default/local',
        addresses: ['10.0.0.2'],
        reason: 'noEligibleNode',
        nodeReasons: ['noLocalEndpoints'],
      },
    ],
  })
})

test('drain: a node without a ready speaker takes no Service over', () => {
  const pods = [pod('controller', 'w1'), pod('speaker', 'w1'), pod('speaker', 'w2', false)]
  const snapshot = healthy({ pods, l2Statuses: [l2Status('web', 'w1')] })
  assert.deepEqual(planDrain(snapshot, 'w1').movable, [])
})

test('drain: moves nothing to nodes without network, unless the drained node has none either', () => {
  const conditions = [{ type: 'NetworkUnavailable', status: 'True' }]
  const offline = (name: string) => ({ ...node(name), status: { conditions } })
  const plan = (...nodes: ReturnType<typeof node>[]) =>
    planDrain(healthy({ nodes, l2Statuses: [l2Status('web', 'w1')] }), 'w1')
  const { unmovable } = plan(node('w1'), offline('w2'), offline('w3'))
  assert.deepEqual(unmovable[0]?.nodeReasons, ['nodeNetworkUnavailable'])
  assert.equal(plan(offline('w1'), offline('w2'), offline('w3')).movable.length, 1)
  assert.equal(plan(node('w1'), offline('w2'), node('w3')).movable.length, 1)
})

test('drain: lists only those of several addresses that the node announces', () => {
  for (const [i, name] of ['w1', 'w2', 'w3'].entries()) {
    const addresses = [`10.0.0.${i + 1}`]
    const { movable } = planDrain(healthy(severalAddresses()), name)
    assert.deepEqual(movable, [{ service: 'default/web', addresses }])
  }
})

test('drain: a Service counts before its ServiceL2Status is written', () => {
  const snapshot = healthy({
    services: [service('web', { externalTrafficPolicy: 'Local' }, { ips: ['10.0.0.1'] })],
    endpointSlices: [slice('web', [{ node: 'w1' }])],
    l2Statuses: [],
  })
  assert.partialDeepStrictEqual(planDrain(snapshot, 'w1').unmovable, [
    { service: 'default/web', addresses: ['10.0.0.1'] },
  ])
  assert.deepEqual(planDrain(snapshot, 'w2'), { movable: [], unmovable: [] })
})
