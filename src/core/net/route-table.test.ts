import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { ip } from '../../../test/fakes/services.ts'
import { formatIp } from './ip.ts'
import {
  findInterfaceTo,
  parseDefaultGateways,
  parseDefaultInterfaces,
  parseRoutes,
} from './route-table.ts'

const ROUTES = `Iface	Destination	Gateway 	Flags	RefCnt	Use	Metric	Mask		MTU	Window	IRTT
eth0	00000000	010012AC	0003	0	0	0	00000000	0	0	0
eth0	00000000	813012AC	0003	0	0	500	00000000	0	0	0
tun0	00000000	00000000	0001	0	0	900	00000000	0	0	0
eth0	000012AC	00000000	0001	0	0	0	0000FFFF	0	0	0
eth0	00000000	020012AC	0003	0	0	0	00000080	0	0	0
`
const ZERO = '0'.repeat(32)
const IPV6_ROUTES = [
  `fd000018000000000000000000000000 40 ${ZERO} 00 ${ZERO} 00000100 00000001 00000000 00000001     eth0`,
  `${ZERO} 00 ${ZERO} 00 fd000018000000000000000000000001 00000400 00000001 00000000 00000003     eth0`,
  `${ZERO} 00 ${ZERO} 00 fe800000000000000000000000000001 00000400 00000001 00000000 00000003     eth0`,
  `${ZERO} 00 ${ZERO} 00 ${ZERO} ffffffff 00000001 00000000 00200200       lo`,
].join('\n')

test('net/route-table: finds the routers of all default routes', () => {
  const found = parseDefaultGateways(ROUTES, IPV6_ROUTES).map(formatIp)
  assert.deepEqual(found, ['172.18.0.1', '172.18.48.129', 'fd00:18::1'])
})

test('net/route-table: finds the interfaces of the best default routes', () => {
  assert.deepEqual(parseDefaultInterfaces(4, ROUTES), ['eth0'])
  assert.deepEqual(parseDefaultInterfaces(6, IPV6_ROUTES), ['eth0'])
  assert.deepEqual(parseDefaultInterfaces(6, ''), [])
})

test('net/route-table: the longest prefix wins, then the lowest metric', () => {
  const routes = parseRoutes(
    4,
    `${ROUTES}eth1\t0000460A\t010013AC\t0003\t0\t0\t700\t00FFFFFF\t0\t0\t0\n`,
  )
  const found = ['10.70.0.9', '10.70.1.9', '200.0.0.1'].map((it) => findInterfaceTo(ip(it), routes))
  assert.deepEqual(found, ['eth1', 'eth0', 'eth0'])
  const onLink = parseRoutes(6, IPV6_ROUTES.split('\n')[0] ?? '')
  assert.equal(findInterfaceTo(ip('fd00:18::9'), onLink), 'eth0')
  assert.equal(findInterfaceTo(ip('fd00:18:0:1::9'), onLink), undefined)
})

test('net/route-table: accepts any text', async () => {
  const line = fc.array(fc.constantFrom('00000000', '0', 'x', ZERO, '00', '0102030'), {
    maxLength: 12,
  })
  await fc.assert(
    fc.property(line, (fields) => {
      const text = fields.join(' ')
      for (const ip of parseDefaultGateways(text, text)) assert.ok(formatIp(ip))
    }),
  )
})
