import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isDeepStrictEqual } from 'node:util'
import { candidateChanges } from '../../../test/fakes/address-candidates.ts'
import { FakeClock } from '../../../test/fakes/clock.ts'
import type { AddressCandidates } from '../../core/election/candidates/eligibility.ts'
import type { ServingState } from '../../core/memberlist/serving-state.ts'
import { formatIp, parseIps } from '../../core/net/ip.ts'
import { formatPrefix, parsePrefix } from '../../core/wire/bgp/prefix.ts'
import { NodeStatePublisher } from './node-state-publisher.ts'

const listing = (...interfaces: string[]): AddressCandidates => ({
  service: 'default/nginx',
  ip: '10.0.0.1',
  nodes: ['w1'],
  interfaces,
})

function setUp() {
  const clock = new FakeClock()
  const published: Record<string, string>[] = []
  const serving: ServingState[] = []
  const publisher = new NodeStatePublisher({
    clock,
    preemptDelayMs: 30_000,
    publish({ interfaceStates, servingState }) {
      const states = Object.fromEntries(interfaceStates)
      if (!isDeepStrictEqual(states, published.at(-1) ?? {})) published.push(states)
      serving.push(servingState)
    },
  })
  return { clock, published, serving, publisher }
}

test('speaker/node-state-publisher: publishes changes, and that an interface is up after the hold-down', async () => {
  const { clock, published, publisher } = setUp()
  publisher.setCandidates(candidateChanges([listing('eth1')]))
  assert.deepEqual(published, [], 'interfaces are not known yet')
  publisher.setInterfaces(['eth0', 'eth1'], [])
  assert.deepEqual(published, [], 'all interfaces are up')
  publisher.setInterfaces(['eth0'], [])
  publisher.setCandidates(candidateChanges([listing('eth1'), listing('eth1')]))
  publisher.setInterfaces(['eth0', 'eth1'], [])
  await clock.advance(29_999)
  assert.deepEqual(published, [{ eth1: 'down' }, { eth1: 'holdDown' }])
  await clock.advance(1)
  assert.deepEqual(published.at(-1), {})
})

test('speaker/node-state-publisher: without kube-proxy, all interfaces count as down', async () => {
  const { clock, published, publisher } = setUp()
  publisher.setCandidates(candidateChanges([listing('eth1')]))
  publisher.setInterfaces(['eth0', 'eth1'], [])
  publisher.setServing({ problem: 'kubeProxy', unforwarded: [] })
  assert.deepEqual(published, [{ '*': 'down', eth1: 'down' }])
  publisher.setServing({ problem: undefined, unforwarded: [] })
  await clock.advance(30_000)
  assert.deepEqual(published.at(-1), {})
})

test('speaker/node-state-publisher: a network that is back counts after the hold-down', async () => {
  const { clock, serving, publisher } = setUp()
  const [lan, vlan] = ['172.18.0.0/16', '10.147.0.0/24']
  const setNetworks = (...texts: string[]) =>
    publisher.setInterfaces(
      ['eth0'],
      texts.flatMap((it) => parsePrefix(it) ?? []),
    )
  setNetworks(lan, vlan)
  setNetworks(lan)
  setNetworks(lan, vlan)
  await clock.advance(29_999)
  const published = () => serving.map(({ networks }) => networks.map(formatPrefix))
  assert.deepEqual(published().at(-1), [lan])
  await clock.advance(1)
  assert.deepEqual(published(), [[lan, vlan], [lan], [lan, vlan]])
  // The interfaces are in hold-down, and so not their networks.
  publisher.setServing({ problem: 'kubeProxy', unforwarded: [] })
  publisher.setServing({ problem: undefined, unforwarded: [] })
  assert.deepEqual(published().slice(-2), [[], [lan, vlan]])
  publisher.setServing({ problem: 'removal', unforwarded: parseIps(['172.18.0.10']) })
  const last = serving.at(-1)
  assert.deepEqual([last?.problem, last?.unforwarded.map(formatIp)], ['removal', ['172.18.0.10']])
})

test('speaker/node-state-publisher: publishes nothing after close', async () => {
  const { clock, published, publisher } = setUp()
  publisher.setInterfaces([], [])
  publisher.setInterfaces(['eth0'], [])
  publisher.close()
  publisher.setCandidates(candidateChanges([listing('eth9')]))
  await clock.advance(60_000)
  assert.deepEqual(published, [{ '*': 'down' }, { '*': 'holdDown' }])
})
