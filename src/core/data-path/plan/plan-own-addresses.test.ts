import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseIp } from '../../net/ip.ts'
import { parseRange } from '../../net/ip-range.ts'
import { buildOwnAddresses, ownAddresses } from '../rules/own-addresses.ts'
import { planOwnAddresses } from './plan-own-addresses.ts'

const ip = (text: string) => parseIp(text) ?? assert.fail(text)
const link = (name: string, text: string) => {
  const subnet = parseRange(text)
  const [address = ''] = text.split('/')
  return subnet.ok ? { name, address: ip(address), subnet: subnet.value } : assert.fail(text)
}
const route = (text: string) => {
  const [prefix = '', length] = text.split('/')
  return { prefix: ip(prefix), length: Number(length) }
}
const announced = (text: string) =>
  ({ service: 'a/web', ip: text, parsed: ip(text), interfaces: 'all' }) as const

const INPUT = {
  announced: [
    ['172.18.0.10', 'fd00::10'].map(announced),
    ['172.18.0.10', '172.19.0.10'].map(announced),
  ],
  aggregates: ['192.0.2.64/26', '192.0.2.0/25', '192.0.2.0/24', 'fd01::/64', '192.0.2.0/24'].map(
    route,
  ),
  nodeAddresses: [ip('203.0.113.7'), ip('172.18.0.3'), ip('fd00::3')],
  interfaces: [
    link('eth0', '172.18.0.3/16'),
    link('eth0', 'fd00::3/64'),
    link('eth1', '172.19.0.3/16'),
    link('antrea-gw0', '10.244.1.1/24'),
  ],
  egress: [],
  cluster: ['172.18.0.3', '172.18.0.4', 'fd00::3', '10.244.1.0/24', '10.244.2.0/24'],
}

test('data-path/plan-own-addresses: addresses, prefixes, and the interfaces to the network', () => {
  assert.deepEqual(planOwnAddresses(INPUT), {
    addresses: ['172.18.0.10', '172.19.0.10', 'fd00::10'],
    prefixes: ['192.0.2.0/24', 'fd01::/64'],
    node: ['172.18.0.3', 'fd00::3'],
    interfaces: ['eth0', 'eth1'],
    egress: [],
    cluster: [],
  })
})

test('data-path/plan-own-addresses: an interface counts if its subnet has an address, also at its ends', () => {
  const find = (text: string) =>
    planOwnAddresses({
      ...INPUT,
      announced: [['10.0.0.1', text, 'fd00::10'].map(announced)],
    }).interfaces.join()
  assert.deepEqual(['172.18.255.255', '172.19.0.0', '172.19.255.255', '172.20.0.0'].map(find), [
    'eth0',
    'eth0,eth1',
    'eth0,eth1',
    'eth0',
  ])
})

test('data-path/plan-own-addresses: the message becomes a script', () => {
  const script = buildOwnAddresses(ownAddresses.parse(planOwnAddresses(INPUT)))
  for (const line of [
    'add element ip bellwether own-addresses { 172.18.0.10 timeout 180s, 172.19.0.10 timeout 180s }',
    'add element ip bellwether own-prefixes { 192.0.2.0-192.0.2.255 timeout 180s }',
    'add element ip6 bellwether own-addresses { fd00::10 timeout 180s }',
  ]) {
    assert.ok(script.includes(`${line}\n`), line)
  }
  assert.match(script, /dnat to fd00::3 /)
  const injected = { ...planOwnAddresses(INPUT), prefixes: ['10.0.0.0/8 }; flush ruleset'] }
  assert.equal(ownAddresses.safeParse(injected).success, false)
})

test('data-path/plan-own-addresses: each pod has one source, and the nodes keep their own', () => {
  const egress = [
    { pod: '10.244.1.7', address: '172.18.0.11' },
    { pod: '10.244.1.7', address: '172.18.0.10' },
    { pod: 'fd00:1::7', address: 'fd00::10' },
    // With `hostNetwork`.
    { pod: '172.18.0.3', address: '172.18.0.10' },
    // Forged: a gateway of pods, and another node.
    { pod: '10.244.1.1', address: '172.18.0.10' },
    { pod: '172.18.0.4', address: '172.18.0.10' },
  ].map((it) => ({ ...it, interfaces: ['eth0'] }))
  const scripts = [egress, egress.toReversed()].map((egress) =>
    buildOwnAddresses(ownAddresses.parse(planOwnAddresses({ ...INPUT, egress }))),
  )
  assert.equal(scripts[0], scripts[1])
  for (const line of [
    'add element ip bellwether egress { 10.244.1.7 timeout 180s : 172.18.0.11 }',
    'add element ip6 bellwether egress { fd00:1::7 timeout 180s : fd00::10 }',
    'add element ip bellwether cluster { 172.18.0.3-172.18.0.3, 172.18.0.4-172.18.0.4, 10.244.1.0-10.244.1.255, 10.244.2.0-10.244.2.255 }',
  ]) {
    assert.ok(scripts[0]?.includes(`${line}\n`), line)
  }
})
