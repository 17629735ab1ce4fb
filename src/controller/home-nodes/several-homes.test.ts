/** Home nodes of a Service with several addresses. The API server is in memory. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startWithNodes } from '../../../test/fakes/home-nodes.ts'
import { PODS, SERVICES } from '../../ports/resources.ts'

for (const restarts of [false, true]) {
  test(`several-homes: a new address gets its own home node when all others are back${restarts ? ', after a restart' : ''}`, async () => {
    const it = await startWithNodes()
    const homes = async () => {
      await it.clock.advance(20_000)
      await it.waitUntilIdle()
      return (await it.homeNode('s'))?.split(',') ?? []
    }
    const request = async (count: number) => {
      const annotations = { 'bellwether.io/address-count': `${count}` }
      await it.cluster.patch(SERVICES, { namespace: 'd', name: 's' }, { metadata: { annotations } })
      return homes()
    }
    await it.service('s')
    await it.announceOn('s', await homes())
    const [first = '', second = ''] = await request(2)
    const third = ['w1', 'w2', 'w3'].find((node) => node !== first && node !== second) ?? ''
    await it.announceOn('s', [first, third])
    assert.deepEqual(await request(3), [first, second, second])
    if (restarts) {
      it.kill()
      it.start()
    }
    assert.deepEqual(await homes(), [first, second, second])
    await it.announceOn('s', [])
    assert.deepEqual(await homes(), [first, second, second], 'while all speakers restart')
    await it.announceOn('s', [first, second])
    assert.deepEqual(await homes(), [first, second, third])
  })
}

test('several-homes: a home node stays while the pod of its speaker is replaced', async () => {
  const it = await startWithNodes()
  await it.service('s', {}, { annotations: { 'bellwether.io/address-count': '2' } })
  await it.waitUntilIdle()
  const homes = await it.homeNode('s')
  const name = `speaker-${homes?.split(',')[0]}`
  await it.cluster.delete(PODS, { namespace: 'metallb-system', name })
  await it.waitUntilIdle()
  assert.equal(await it.homeNode('s'), homes)
})

test('several-homes: the only home node of a user gets a second one when an advertisement appears', async () => {
  const it = await startWithNodes(() => Promise.resolve())
  const annotations = { 'bellwether.io/address-count': '2', 'bellwether.io/home-node': 'w1' }
  await it.service('s', {}, { annotations })
  await it.waitUntilIdle()
  assert.equal(await it.homeNode('s'), 'w1')
  await it.advertise()
  await it.waitUntilIdle()
  assert.match((await it.homeNode('s')) ?? '', /^w1,w[23]$/)
})
