/** A wrong value of an annotation is reported, and takes no address away, also after a restart of the controller. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { startController } from '../../../test/fakes/controller.ts'
import type { FakeController } from '../../../test/fakes/controller.ts'
import { parseYaml } from '../../adapters/yaml.ts'
import { ANNOTATION_ROWS } from '../../core/config/annotations.ts'
import type { Labels } from '../../core/config/label-selector.ts'
import { parsePool } from '../../core/config/parse/pool.ts'
import { IP_ADDRESS_POOLS } from '../../ports/resources.ts'
import { ANY_COUNT } from '../../../test/fakes/services.ts'

const POOL = { addresses: ['10.0.0.0/29'] }
const THREE = ['10.0.0.0', '10.0.0.1', '10.0.0.2']
const COUNT = { 'bellwether.io/address-count': '3' }
const RETAIN = 'bellwether.io/retain-addresses'

const readInput = (file: string) =>
  parseYaml(
    readFileSync(new URL(`../../../test/support/inputs/objects/${file}`, import.meta.url)),
  ) as {
    metadata: { annotations: Labels }
  }

async function apply(it: FakeController, name: string, annotations: Labels): Promise<void> {
  await it.service(name, {}, { annotations })
  await it.waitUntilIdle()
}

async function restart(it: FakeController): Promise<void> {
  it.kill()
  it.start()
  await it.waitUntilIdle()
}

const eventsOf = (it: FakeController, reason: string) =>
  it.events.filter((text) => text.includes(` ${reason} `))

for (const [key, { kinds, value, formerKey = key }] of ANNOTATION_ROWS) {
  const isOfPool = kinds.includes('IPAddressPool')
  if (!value.ifWrong || !(isOfPool || kinds.includes('Service'))) continue
  for (const written of new Set([key, formerKey])) {
    test(`wrong-annotations: ${written} causes an event, and no Service loses an address`, async () => {
      const it = await startController({ p: [POOL, ANY_COUNT] })
      await apply(it, 'web', COUNT)
      const wrong = { [written]: '?!' }
      if (isOfPool) await it.pool('p', POOL, { ...ANY_COUNT, ...wrong })
      await apply(it, 'web', { ...COUNT, ...(!isOfPool && wrong) })
      assert.deepEqual(await it.addresses(), { web: THREE })
      assert.match(it.events.join('\n'), /expected .*, got "\?!"/)
      await restart(it)
      assert.deepEqual(await it.addresses(), { web: THREE })
    })
  }
}

test('wrong-annotations: count.yaml keeps its addresses with count.next.yaml, until the number is valid', async () => {
  const it = await startController({ p: [POOL, ANY_COUNT] })
  const { annotations } = readInput('count.next.yaml').metadata
  await apply(it, 'web', readInput('count.yaml').metadata.annotations)
  await apply(it, 'web', annotations)
  assert.match(eventsOf(it, 'invalidAnnotation').join(), /from 1 to 16, got "20"\. Services keep/)
  await restart(it)
  await apply(it, 'new', annotations)
  assert.deepEqual(await it.addresses(), { new: ['10.0.0.3'], web: THREE })
  await apply(it, 'web', { 'bellwether.io/address-count': '2' })
  await it.waitUntilIdle()
  assert.deepEqual((await it.addresses())['web'], THREE.slice(0, 2))
})

test('wrong-annotations: switches.yaml gets an event only for the unknown word', async () => {
  const it = await startController({ p: [POOL, ANY_COUNT] })
  await apply(it, 'web', readInput('switches.yaml').metadata.annotations)
  assert.deepEqual(
    eventsOf(it, 'invalidAnnotation').map((text) => text.split('. ')[0]),
    [
      'web invalidAnnotation bellwether.io/node-affinity: expected "service-endpoints", got "service-endpoint"',
    ],
  )
})

test('wrong-annotations: misspelt-key.yaml gets the right key', async () => {
  const it = await startController({ p: [POOL, ANY_COUNT] })
  await apply(it, 'web', readInput('misspelt-key.yaml').metadata.annotations)
  assert.match(
    eventsOf(it, 'unknownAnnotation').join(),
    /did you mean bellwether.io\/address-count\?/,
  )
})

test('wrong-annotations: both classes of two-classes.yaml count', () => {
  const pool = parsePool(readInput('two-classes.yaml'), [])
  assert.deepEqual(pool?.announceClasses, ['example.com/a', 'example.com/b'])
})

test('wrong-annotations: retain-addresses of two days releases nothing, and a lower value shortens the time', async () => {
  const it = await startController({ p: [POOL, { [RETAIN]: '24h' }] })
  for (const name of ['before', 'meanwhile']) await apply(it, name, {})
  await it.deleteService('before')
  await it.pool('p', POOL, { [RETAIN]: '2d' })
  await it.waitUntilIdle()
  await it.deleteService('meanwhile')
  await restart(it)
  await apply(it, 'other', {})
  await apply(it, 'before', {})
  assert.deepEqual(await it.addresses(), { before: ['10.0.0.0'], other: ['10.0.0.2'] })
  await it.pool('p', POOL, { [RETAIN]: '1m' })
  await it.waitUntilIdle()
  await it.clock.advance(61_000)
  assert.deepEqual((await it.poolStatus('p'))['retained'], [])
})

test('wrong-annotations: with a wrong retain-addresses, retained addresses stay until they expire, and no others join', async () => {
  const it = await startController({ p: [POOL, { [RETAIN]: '1h' }] })
  for (const name of ['back', 'gone', 'meanwhile', 'unseen']) await apply(it, name, {})
  for (const name of ['back', 'gone']) await it.deleteService(name)
  await it.waitUntilIdle()
  await it.pool('p', POOL, { [RETAIN]: 'a while' })
  await it.waitUntilIdle()
  await it.deleteService('meanwhile')
  await it.waitUntilIdle()
  it.kill()
  await it.deleteService('unseen')
  await restart(it)
  const retained = (await it.poolStatus('p'))['retained'] as { service: string }[]
  assert.deepEqual(
    retained.map(({ service }) => service),
    ['d/back', 'd/gone'],
  )
  for (const name of ['a', 'back']) await apply(it, name, {})
  assert.deepEqual(await it.addresses(), { a: ['10.0.0.3'], back: ['10.0.0.0'] })
  await it.clock.advance(3_600_000)
  assert.deepEqual((await it.poolStatus('p'))['retained'], [])
})

test('wrong-annotations: an address in a wrong entry of reserved-addresses stays reserved', async () => {
  const key = 'bellwether.io/reserved-addresses'
  const it = await startController({ p: [POOL, { [key]: '10.0.0.0' }] })
  await it.pool('p', POOL, { [key]: '10.0.0.O, 10.0.0.1' })
  await apply(it, 'a', {})
  await it.pool('p', POOL, { [key]: '10.0.0.1' })
  await it.waitUntilIdle()
  await apply(it, 'b', {})
  assert.deepEqual(await it.addresses(), { a: ['10.0.0.2'], b: ['10.0.0.0'] })
})

test('wrong-annotations: with a wrong prefix-from, the pool keeps its prefix', async () => {
  const key = 'bellwether.io/prefix-from'
  const spec = { addresses: ['::10:0-::10:ff'] }
  const it = await startController({ p: [spec, { [key]: 'eth0' }] })
  it.kill()
  const ref = { namespace: 'metallb-system', name: 'p' }
  const status = { prefix: '2001:db8::/64' }
  await it.cluster.patch(IP_ADDRESS_POOLS, ref, { status }, { subresource: 'status' })
  await it.service('web', { clusterIPs: ['fd00:96::7'], ipFamilies: ['IPv6'] })
  await restart(it)
  await it.pool('p', spec, { [key]: 'eth0 eth1' })
  await it.waitUntilIdle()
  await restart(it)
  assert.deepEqual(await it.addresses(), { web: ['2001:db8::10:0'] })
})
