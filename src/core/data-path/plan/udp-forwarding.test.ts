import assert from 'node:assert/strict'
import { test } from 'node:test'
import { UDP_FORWARDING } from '../../config/annotations.ts'
import { parseIps } from '../../net/ip.ts'
import { UdpForwarding } from './udp-forwarding.ts'

const VIP = '172.18.0.10'

const service = (protocol: string, value?: string) => ({
  annotations: value === undefined ? {} : { [UDP_FORWARDING]: value },
  ips: parseIps([VIP]),
  ports: [{ protocol, port: 53 }],
})

test('data-path/udp-forwarding: on a shared address, all Services with a UDP port must switch it off', () => {
  const udp = new UdpForwarding()
  const set = (key: string, value?: ReturnType<typeof service>) => [
    udp.update([key], () => value),
    udp.findSwitchedOff().has(VIP),
  ]
  assert.deepEqual(set('dns', service('UDP', 'false')), [true, true])
  assert.deepEqual(set('dns', service('UDP', 'false')), [false, true])
  assert.deepEqual(set('web', service('TCP')), [false, true])
  assert.deepEqual(set('game', service('UDP')), [true, false])
  assert.deepEqual(set('game'), [true, true])
  assert.deepEqual(set('dns', service('UDP', 'true')), [true, false])
})
