import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { formatIp, ipToBytes } from '../net/ip.ts'
import type { Ip } from '../net/ip.ts'
import { VipTable } from './vip-table.ts'

const ipv4 = fc.bigInt(0n, 2n ** 32n - 1n).map((value): Ip => ({ family: 4, value }))
const ipv6 = fc.bigInt(2n ** 64n, 2n ** 128n - 1n).map((value): Ip => ({ family: 6, value }))
const ips = fc.uniqueArray(fc.oneof(ipv4, ipv6), {
  minLength: 1,
  maxLength: 50,
  selector: formatIp,
})

const getFromBytes = (table: VipTable, ip: Ip) => {
  const view = new DataView(Uint8Array.of(0, 0, ...ipToBytes(ip)).buffer)
  return ip.family === 4 ? table.getIpv4At(view, 2) : table.getIpv6At(view, 2)
}

test('layer2/vip-table: a VIP is found by its text and by its bytes in a frame until it is deleted', async () => {
  await fc.assert(
    fc.property(ips, ([first, ...others]) => {
      const all = first ? [first, ...others] : []
      const table = new VipTable(all.map((ip) => ({ ip: formatIp(ip), interfaces: 'all' })))
      for (const ip of all) {
        assert.equal(table.getByText(formatIp(ip))?.text, formatIp(ip))
        assert.equal(getFromBytes(table, ip)?.text, formatIp(ip))
      }
      const deleted = first && table.getByText(formatIp(first))
      assert.ok(deleted)
      table.delete(deleted.text)
      assert.equal(getFromBytes(table, first), undefined)
      for (const ip of others) assert.equal(getFromBytes(table, ip)?.text, formatIp(ip))
      assert.equal(table.size, others.length)
    }),
  )
})

test('layer2/vip-table: IPv6 addresses with the same hash are distinguished', () => {
  // The hash adds 31 times the third word to the fourth: 1 * 31 + 0 = 0 * 31 + 31.
  const table = new VipTable([
    { ip: 'fd00::1:0:0', interfaces: 'all' },
    { ip: 'fd00::1f', interfaces: 'all' },
  ])
  const [one, other] = [...table]
  assert.ok(one && other)
  assert.equal(getFromBytes(table, one.ip), one)
  assert.equal(getFromBytes(table, other.ip), other)
  table.delete(one.text)
  assert.equal(getFromBytes(table, one.ip), undefined)
  assert.equal(getFromBytes(table, other.ip), other)
})
