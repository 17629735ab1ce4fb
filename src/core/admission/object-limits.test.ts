import assert from 'node:assert/strict'
import { test } from 'node:test'
import { admitOpenElb } from '../openelb/admit.ts'
import { admit } from './admit.ts'
import type { Operation } from './admit.ts'
import { OBJECT_LIMITS } from './object-limits.ts'

const KINDS = [...OBJECT_LIMITS.keys(), 'BFDProfile', 'Community', 'BgpConf']
const NONE = Object.fromEntries(
  [...KINDS, 'nodes', 'nodeAddresses', 'serviceCidrs'].map((kind) => [kind, []]),
)

for (const [kind, spec] of [
  ['IPAddressPool', { addresses: ['10.0.0.0/24'] }],
  ['L2Advertisement', {}],
  ['BGPAdvertisement', {}],
  ['BGPPeer', { myASN: 1, peerASN: 2, peerAddress: '10.0.0.1' }],
  ['Eip', { address: '10.0.0.0/24' }],
  ['BgpPeer', {}],
] as const) {
  test(`object-limits: deny only the creation of a further ${kind}`, () => {
    const { max } = OBJECT_LIMITS.get(kind) ?? assert.fail()
    const stored = Array.from({ length: max + 1 }, (_, i) => ({ metadata: { name: `o${i}` } }))
    const review = (operation: Operation, name: string, count: number) => {
      const request = { operation, name, namespace: 'n', object: { metadata: { name }, spec } }
      const existing = { ...NONE, [kind]: stored.slice(0, count) } as never
      return kind === 'Eip' || kind === 'BgpPeer'
        ? admitOpenElb({ ...request, kind }, existing)
        : admit({ ...request, kind }, existing, 'n')
    }
    assert.ok(review('CREATE', 'new', max - 1).allowed)
    const { allowed, message } = review('CREATE', 'new', max)
    assert.equal(allowed, false)
    assert.match(message, new RegExp(`^there are ${max} ${kind}s, and the limit is ${max}: delete`))
    for (const operation of ['CREATE', 'UPDATE', 'DELETE'] as const) {
      assert.ok(review(operation, 'o1', max + 1).allowed, operation)
    }
  })
}
