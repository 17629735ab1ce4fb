import assert from 'node:assert/strict'
import { test } from 'node:test'
import { service } from '../../../test/fakes/services.ts'
import { parseNodeBgp } from '../../core/bgp/node-config.ts'
import type { Endpoint } from '../../core/config/model.ts'
import { parseConfig } from '../../core/config/parse/config.ts'
import { AnnouncedServices } from './announced-services.ts'

const objects = (spec: object) => [{ metadata: { name: 'a' }, spec }]
const parsed = parseConfig({ pools: objects({ addresses: ['10.0.0.0/24'] }), l2Advertisements: [] })
assert.ok(parsed.ok)
const bgp = {
  bgpPeers: objects({ myASN: 1, peerASN: 2, peerAddress: '10.9.0.1' }),
  bgpAdvertisements: objects({}),
}
const node = (name: string) => ({ name, labels: {}, addresses: [], networkUnavailable: false })
const INPUT = {
  ...parseNodeBgp(bgp, [...parsed.config.pools.values()], {}).config,
  config: parsed.config,
  nodes: new Map(['w1', 'w2', 'w3', 'w4'].map((name) => [name, node(name)])),
  self: 'w1',
  speakers: undefined,
  ignoreExcludeLabel: false,
}
const WEB = service('web', { ingress: ['10.0.0.1'], externalTrafficPolicy: 'Local' })

const pod = (nodeName: string, terminating = false): Endpoint => ({
  nodeName,
  family: 4,
  ready: !terminating,
  serving: true,
  terminating,
})

test('speaker/announced-services: a node with a terminating pod waits for a node that is new, but not for later ones', () => {
  const services = new AnnouncedServices('w1')
  const announces = (now: number, ...endpoints: Endpoint[]) => {
    services.setChanged(['web'])
    Array.from(services.update(INPUT, () => ({ service: WEB, endpoints }), now))
    return services.all.has('web')
  }
  assert.ok(announces(0, pod('w1'), pod('w2')))
  const rollout = [pod('w1', true), pod('w2'), pod('w3')]
  assert.ok(announces(10_000, ...rollout))
  assert.ok(announces(11_900, ...rollout, pod('w4')))
  assert.equal(services.nextDeadline, 12_000)
  assert.ok(!announces(12_000, ...rollout, pod('w4')))
})
