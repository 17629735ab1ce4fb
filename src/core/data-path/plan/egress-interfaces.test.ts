import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ip } from '../../../../test/fakes/services.ts'
import { parseRange } from '../../net/ip-range.ts'
import { findEgressInterfaces } from './egress-interfaces.ts'

const link = (name: string, text: string) => {
  const subnet = parseRange(text)
  const [address = ''] = text.split('/')
  return subnet.ok ? { name, address: ip(address), subnet: subnet.value } : assert.fail(text)
}

test('data-path/egress-interfaces: those in the subnet, else the listed ones, else those of the node', () => {
  const networks = {
    nodeAddresses: [ip('172.18.0.3')],
    interfaces: [
      link('eth0', '172.18.0.3/16'),
      link('eth1', '172.19.0.3/16'),
      link('kube-ipvs0', '192.0.2.1/32'),
    ],
  }
  const find = (text: string, listed: readonly string[] | 'all') =>
    findEgressInterfaces(ip(text), listed, networks)
  assert.deepEqual(find('172.19.0.10', 'all'), ['eth1'])
  assert.deepEqual(find('172.19.0.10', ['eth0', 'eth1']), ['eth1'])
  assert.deepEqual(find('192.0.2.1', ['eth0.5']), ['eth0.5'])
  assert.deepEqual(find('192.0.2.1', 'all'), ['eth0'])
})
