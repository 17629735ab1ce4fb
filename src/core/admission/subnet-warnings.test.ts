import assert from 'node:assert/strict'
import { test } from 'node:test'
import { advertisement, pool } from '../../../test/fakes/snapshot.ts'
import { admit } from './admit.ts'
import type { ClusterObjects, ValidatedKind } from './cluster-objects.ts'

const CLUSTER: ClusterObjects = {
  IPAddressPool: [],
  L2Advertisement: [advertisement('all')],
  BGPAdvertisement: [],
  BGPPeer: [],
  BFDProfile: [],
  Community: [],
  nodes: [],
  serviceCidrs: [],
  nodeAddresses: ['172.18.0.3'],
  nodeSubnets: ['172.18.0.0/16', '172.19.0.0/24', 'fd00:18::/64'],
}
const OUTSIDE = pool('p', ['10.99.0.0/24'])

function create(kind: ValidatedKind, object: unknown, changes: Partial<ClusterObjects> = {}) {
  const request = { kind, operation: 'CREATE', name: 'p', namespace: 'n', object } as const
  return admit(request, { ...CLUSTER, ...changes }, 'n').warnings.join()
}

test('admission/subnet-warnings: a pool for layer 2 outside all subnets, in either order', () => {
  const expected = /of IPAddressPool p is not in the network of the nodes/
  assert.match(create('IPAddressPool', OUTSIDE), expected)
  assert.match(create('IPAddressPool', pool('p', ['fd00:99::/120'])), expected)
  assert.match(
    create('L2Advertisement', advertisement('p'), { IPAddressPool: [OUTSIDE] }),
    expected,
  )
})

test('admission/subnet-warnings: none for a second network, for BGP, or without facts', () => {
  assert.equal(create('IPAddressPool', pool('p', ['172.19.0.16/28'])), '')
  for (const changes of [{ L2Advertisement: [] }, { BGPPeer: [{}] }, { nodeSubnets: [] }]) {
    assert.equal(create('IPAddressPool', OUTSIDE, changes), '')
  }
})
