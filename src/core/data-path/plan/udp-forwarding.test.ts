import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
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
    udp.switchedOff.has(VIP),
  ]
  assert.deepEqual(set('dns', service('UDP', 'false')), [true, true])
  assert.deepEqual(set('dns', service('UDP', 'false')), [false, true])
  assert.deepEqual(set('web', service('TCP')), [false, true])
  assert.deepEqual(set('game', service('UDP')), [true, false])
  assert.deepEqual(set('game'), [true, true])
  assert.deepEqual(set('dns', service('UDP', 'true')), [true, false])
})

test('data-path/udp-forwarding: after any changes, the addresses are those of the last state', async () => {
  const step = fc.record({
    key: fc.constantFrom('a', 'b', 'c'),
    protocol: fc.constantFrom('UDP', 'UDP', 'TCP'),
    value: fc.constantFrom('true', 'false'),
    ips: fc.subarray([VIP, '172.18.0.11']),
  })
  await fc.assert(
    fc.property(fc.array(step), (steps) => {
      const udp = new UdpForwarding()
      const last = new Map<string, (typeof steps)[0]>()
      const having = (value: string) =>
        new Set(
          last
            .values()
            .flatMap((it) => (it.protocol === 'UDP' && it.value === value ? it.ips : [])),
        )
      for (const it of steps) {
        last.set(it.key, it)
        const before = new Set(udp.switchedOff)
        const isChanged = udp.update([it.key], () => ({
          ...service(it.protocol, it.value),
          ips: parseIps(it.ips),
        }))
        assert.deepEqual(udp.switchedOff, having('false').difference(having('true')))
        assert.equal(isChanged, before.symmetricDifference(udp.switchedOff).size > 0)
      }
    }),
  )
})
