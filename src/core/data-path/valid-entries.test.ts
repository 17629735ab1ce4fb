import assert from 'node:assert/strict'
import { test } from 'node:test'
import { forwardingTable } from './forwarding-table.ts'
import { ownAddresses } from './rules/own-addresses.ts'
import { parseValidEntries } from './valid-entries.ts'

const BAD = '010.244.1.9'
const source = { pod: '10.244.1.7', address: '10.0.0.100', interfaces: ['eth0'] }
const OWN = {
  addresses: ['10.0.0.100'],
  prefixes: [],
  node: ['10.0.0.1'],
  interfaces: ['eth0'],
  egress: [source],
  cluster: ['10.244.0.0-10.244.0.255'],
}

test('data-path/valid-entries: own addresses lose only their invalid entries', () => {
  const { message, skipped } = parseValidEntries(ownAddresses, {
    addresses: [BAD, ...OWN.addresses],
    prefixes: [`${BAD}/24`],
    node: [...OWN.node, BAD],
    interfaces: ['eth*', 'eth0'],
    egress: [{ ...source, pod: BAD }, source, { ...source, pod: 'fd00::7' }],
    cluster: [`${BAD}/24`, ...OWN.cluster],
  })
  assert.deepEqual(message, OWN)
  assert.equal(skipped.length, 7)
  assert.equal(skipped[0], `addresses.0: expected an IP address, got "${BAD}"`)
})

test('data-path/valid-entries: a forwarding table loses only its invalid entries', () => {
  const route = { ip: '10.0.0.100', nodes: ['10.0.0.2'], udp: 1 }
  const sender = { mac: '02:00:00:00:00:02', addresses: ['10.0.0.2'] }
  const table = { interfaces: ['eth0'], nodes: [sender], routes: [route], allNodes: [] }
  const { message } = parseValidEntries(forwardingTable, {
    ...table,
    nodes: [{ ...sender, addresses: [BAD] }, sender],
    routes: [{ ...route, ip: '10.0.0.101', nodes: [BAD] }, route, { ...route, ip: BAD }],
    allNodes: [{ ip: BAD }],
  })
  assert.deepEqual(message, table)
})

test('data-path/valid-entries: refuses a message of another form', () => {
  assert.throws(() => parseValidEntries(ownAddresses, { ...OWN, egress: BAD }), /expected array/)
})
