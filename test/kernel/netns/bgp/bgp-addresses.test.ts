/** Addresses of a node whose VRFs have the same networks. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { readAddresses } from '../../../../src/adapters/sockets/bgp-socket.ts'
import { formatIp } from '../../../../src/core/net/ip.ts'
import { must } from '../../../../tools/host/processes.ts'
import { createHosts, inNetns, ipv4Of, netnsOf, removeHosts } from './bgp-network.ts'

before(() => createHosts({ w1: 3 }))
after(removeHosts)

test('netns/bgp-addresses: a session in a VRF uses only the addresses there', async () => {
  const input = `link add up0 type veth peer name up1
link add red type bridge
link set eth0 master red
addr add ${ipv4Of(3)}/16 dev up0
addr add 10.0.0.1/24 dev up0`
  // Without a kernel module for VRFs, a bridge takes the place of one.
  await must(['ip', '-n', netnsOf('w1'), '-batch', '-'], { input })
  const read = (settings: Parameters<typeof readAddresses>[0]) =>
    inNetns(netnsOf('w1'), () => readAddresses(settings))
      .filter(({ ip }) => ip.family === 4)
      .map(({ ip }) => formatIp(ip))
  assert.deepEqual(read({ vrf: 'red' }), [ipv4Of(3)])
  assert.deepEqual(read({ interface: 'up0' }), [ipv4Of(3), '10.0.0.1'])
  assert.deepEqual(read({ vrf: 'none' }), [])
  assert.equal(read({}).length, 4, read({}).join())
})
