import assert from 'node:assert/strict'
import { test } from 'node:test'
import { config } from '../../../test/fakes/candidate-table.ts'
import { FakeClock } from '../../../test/fakes/clock.ts'
import { service } from '../../../test/fakes/services.ts'
import { parseEndpointSlice } from '../../core/config/endpoint-slice.ts'
import { addressesOf } from '../../core/election/service-addresses.ts'
import { EgressServices } from './egress-services.ts'

const KEY = 'default/mail'

function start(hasForwarding = true) {
  const state = { value: 'true', pods: ['w1'], owned: ['10.0.0.1'] }
  const events: string[] = []
  let changes = 0
  const clock = new FakeClock()
  const findService = () =>
    service('mail', { ingress: ['10.0.0.1'], annotations: { 'bellwether.io/egress': state.value } })
  const services = new EgressServices({
    clock,
    self: 'w1',
    table: {
      addressesOf: () => addressesOf(findService(), config('10.0.0.0/24')),
      find() {
        const slice = {
          metadata: { namespace: 'default', labels: { 'kubernetes.io/service-name': 'mail' } },
          addressType: 'IPv4',
          endpoints: state.pods.map((nodeName, i) => ({ nodeName, addresses: [`10.244.0.${i}`] })),
        }
        const endpoints = parseEndpointSlice(slice, 'w1')?.endpoints ?? []
        return { service: findService(), endpoints }
      },
    },
    owners: { ofService: () => state.owned.map(() => ({ owner: 'w1' })) },
    findAnnounced: () => state.owned.map((ip) => ({ service: KEY, ip })),
    hasForwarding,
    onChange: () => changes++,
    onInactive: (service, reason) => events.push(`${service}: ${reason}`),
  })
  const change = async (values: Partial<typeof state>) => {
    Object.assign(state, values)
    services.setChanged([KEY])
    await clock.advance(30_000)
    return services.sources
  }
  return { change, events, changes: () => changes }
}

test('speaker/egress-services: the pods on the owner have the address, and an event names the other nodes', async () => {
  const { change, events } = start()
  const source = { pod: '10.244.0.0', address: '10.0.0.1' }
  assert.deepEqual(await change({}), [source])
  assert.deepEqual(events, [])
  assert.deepEqual(await change({ pods: ['w1', 'w3', 'w2', 'w3'] }), [source])
  assert.equal(events.length, 1)
  assert.match(events[0] ?? '', /^default\/mail: .* on w2, w3 have .* Run one replica/)
  await change({})
  assert.equal(events.length, 1, 'once')
})

test('speaker/egress-services: another node announces the address, or the annotation is gone', async () => {
  const { change, events, changes } = start()
  assert.deepEqual(await change({ pods: ['w2'], owned: [] }), [])
  assert.deepEqual(await change({ pods: ['w1'], owned: ['fd00::1'] }), [], 'of another family')
  assert.equal(changes(), 2)
  assert.deepEqual(await change({ value: 'false', owned: ['10.0.0.1'] }), [])
  assert.equal(changes(), 3)
  await change({})
  assert.equal(changes(), 3)
  assert.deepEqual(events, [])
})

test('speaker/egress-services: an event has the reason why it does not work', async () => {
  const { change, events } = start(false)
  assert.deepEqual(await change({}), [])
  assert.deepEqual(events, [
    `${KEY}: connection forwarding is off. Install manifests/bellwether-full.yaml, or set connectionForwarding in the chart`,
  ])
})
