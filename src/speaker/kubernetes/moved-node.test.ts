/** When a speaker restarts to use the new address of its node. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ip } from '../../../test/fakes/services.ts'
import { watchNodeAddress } from './moved-node.ts'

for (const [what, reported, local, expected] of [
  ['keeps its address', ['10.0.0.1'], ['10.0.0.1'], undefined],
  ['has another address', ['fd00::2', '10.0.0.2'], ['10.0.0.2', 'fd00::2'], '10.0.0.2'],
  ['has an additional address', ['10.0.0.2'], ['10.0.0.1', '10.0.0.2'], undefined],
  ['has lost its cable, and with it the address', ['10.0.0.1'], ['10.244.0.1'], undefined],
  ['has an address that is not on an interface', ['10.0.0.2'], ['10.244.0.1'], undefined],
  ['is not known yet', [], ['10.0.0.2'], undefined],
] as const) {
  test(`speaker/moved-node: the node ${what}`, () => {
    let addresses: readonly string[] = ['10.0.0.1']
    const findNewAddress = watchNodeAddress('10.0.0.1', () => new Set(addresses))
    addresses = local
    const node = { addresses: reported.map(ip) }
    assert.equal(findNewAddress(node), expected)
    assert.equal(findNewAddress(node), undefined, 'only once')
  })
}

test('speaker/moved-node: ignores an address that no interface had at the start', () => {
  const findNewAddress = watchNodeAddress('127.1.2.3', () => new Set(['10.0.0.2']))
  assert.equal(findNewAddress({ addresses: [ip('10.0.0.2')] }), undefined)
})
