import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseArguments } from '../arguments.ts'
import { choosePort } from './targets.ts'

test('cli/trace: --port takes a name or a number, and prefers TCP', () => {
  const ports = ['UDP', 'TCP'].map((protocol) => ({
    name: protocol.toLowerCase(),
    port: 53,
    protocol,
  }))
  const choose = (wanted?: string) => choosePort({ key: 'default/dns', ports }, wanted).protocol
  assert.deepEqual([undefined, '53', '53/udp', 'udp'].map(choose), ['TCP', 'TCP', 'UDP', 'UDP'])
  assert.throws(
    () => choose('30053'),
    /no TCP or UDP port 30053; its address serves 53\/UDP, 53\/TCP/,
  )
})

test('cli/trace: flags without an effect, and an endless trace, are refused', () => {
  const check = (...flags: string[]) => parseArguments(['explain', 'web', ...flags]).problems.join()
  assert.equal(check('--connect', '--watch', '--timeout=2m', '--port=80'), '')
  assert.match(check('--port=80'), /needs --connect/)
  assert.match(check('--connect', '--timeout=5s'), /needs --watch/)
  assert.match(check('--watch', '--timeout=0'), /at most 2m/)
})
