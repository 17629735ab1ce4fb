/** Routes of a speaker on w1 that has lost the link to the other nodes. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ready, setUp } from '../../../test/fakes/bgp-announcer.ts'
import { MemoryLog } from '../../../test/fakes/memory-log.ts'
import { ip } from '../../../test/fakes/segment.ts'
import { NEW_ADDRESS_MS } from '../../core/election/candidates/new-addresses.ts'
import { ENDPOINT_SLICES } from '../../ports/resources.ts'
import { StepBack } from './step-back.ts'

const SECOND_LINK = {
  names: ['eth1'],
  addresses: [{ index: 3, ip: ip('10.8.0.3'), prefixLength: 24, flags: 0 }],
}

/** The peer `first` is on the link that fails, and `second` on another one. `web` has a pod on each node. */
async function twoLinks({ advertisement = {}, peerAddress = '10.8.0.1', routedBy = 2 } = {}) {
  const it = await setUp()
  await it.addPeer('first', { holdTime: '90s' })
  await it.addPeer('second', { peerAddress })
  await it.addAdvertisement('ad', advertisement)
  const spread = (name: string) =>
    it.patch(ENDPOINT_SLICES, name, { endpoints: [ready('w1'), ready('w2')] }, 'default')
  await spread('web')
  const deps = { clock: it.clock, log: new MemoryLog(), findInterface: () => routedBy }
  const link = new StepBack(deps, (isCutOff) => it.announcer.setCutOff(isCutOff))
  link.setPeers(it.last.peers ?? [])
  /** Returns for each route, in the order of the addresses, whether it is worse after this time. */
  const worseAfter = async (ms: number) => {
    await it.clock.advance(ms)
    return it.last.routes?.get('second')?.map(({ isLeaving }) => isLeaving === true)
  }
  return { ...it, link, spread, worseAfter }
}

test('speaker/step-back: only routes that need other nodes become worse, until the carrier returns', async () => {
  const it = await twoLinks()
  await it.addService('alone', '10.0.0.2')
  await it.addService('local', '10.0.0.3', { externalTrafficPolicy: 'Local' })
  await it.spread('local')
  await it.clock.advance(NEW_ADDRESS_MS)
  it.link.setCarrier(SECOND_LINK)
  assert.deepEqual(await it.worseAfter(999), [false, false, false])
  assert.deepEqual(await it.worseAfter(1), [true, false, false])
  await it.spread('alone')
  assert.deepEqual(await it.worseAfter(0), [true, true, false])
  it.link.setCarrier(undefined)
  assert.deepEqual(await it.worseAfter(0), [false, false, false])
})

test('speaker/step-back: a shared prefix becomes worse if one of its Services needs other nodes', async () => {
  const it = await twoLinks({ advertisement: { aggregationLength: 24 } })
  await it.addService('alone', '10.0.0.2')
  await it.clock.advance(NEW_ADDRESS_MS)
  it.link.setCarrier(SECOND_LINK)
  assert.deepEqual(await it.worseAfter(1000), [true])
})

test('speaker/step-back: the loopback address of a router counts if its route uses a remaining link', async () => {
  for (const routedBy of [2, 3]) {
    const it = await twoLinks({ peerAddress: '10.7.0.1', routedBy })
    it.link.setCarrier(SECOND_LINK)
    assert.deepEqual(await it.worseAfter(1000), [routedBy === 3])
  }
})

test('speaker/step-back: a session that survives the loss of its only link sees no change', async () => {
  const it = await twoLinks()
  const before = it.counts.routes
  it.link.setCarrier({ names: [], addresses: [] })
  await it.clock.advance(50_000)
  it.link.setCarrier(undefined)
  await it.clock.advance(100_000)
  assert.equal(it.counts.routes, before)
})
