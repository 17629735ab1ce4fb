/** Choice of the memberlist profile: off, file, WAN or LAN. */
import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { WAN } from '../../core/memberlist/memberlist-profiles.ts'
import { parseSpeakerOptions } from './options.ts'

const folder = mkdtempSync(join(tmpdir(), 'bellwether-options-'))
after(() => rmSync(folder, { recursive: true }))
const file = (name: string, content: string): string => {
  writeFileSync(join(folder, name), content)
  return join(folder, name)
}
const tuned = file(
  'tuned.json',
  JSON.stringify({
    TCPTimeout: '10s',
    PushPullInterval: '30s',
    ProbeTimeout: '500ms',
    ProbeInterval: '2s',
    GossipInterval: '200ms',
    GossipToTheDeadTime: '30s',
    QueueCheckInterval: '30s',
    EnableCompression: false,
  }),
)
const wrong = file('wrong.json', '{}')
const options = (...flags: readonly string[]) =>
  parseSpeakerOptions(['--namespace=x', '--node-name=w1', ...flags], {})
const ON = ['--ml-bindaddr=10.0.0.1', '--ml-labels=a=b'] as const

for (const [what, flags, name, probeIntervalMs] of [
  ['LAN by default', [...ON, '--ml-config=/nowhere'], 'lan', 1000],
  ['WAN with --ml-wan-config', [...ON, '--ml-config=/nowhere', '--ml-wan-config'], 'wan', 5000],
  ['that of the file if it exists', [...ON, `--ml-config=${tuned}`], 'file', 2000],
  [
    'that of the file even with --ml-wan-config',
    [...ON, `--ml-config=${tuned}`, '--ml-wan-config'],
    'file',
    2000,
  ],
  ['off without a bind address, even with a file', [`--ml-config=${wrong}`], 'off', undefined],
] as const) {
  test(`speaker/options: profile: ${what}`, () => {
    const parsed = options(...flags)
    assert.ok(parsed.ok)
    const { profile, profileName, securityOptions } = parsed.options
    assert.equal(profileName, name)
    assert.equal(profile === 'off' ? undefined : profile.probeIntervalMs, probeIntervalMs)
    assert.equal(securityOptions.compression, name !== 'file')
    if (name === 'wan') assert.deepEqual(profile, WAN)
  })
}

test('speaker/options: profile: reads a file as editors of Windows save it', () => {
  const inputs = new URL('../../../test/support/inputs/mounted/', import.meta.url)
  const parsed = options(
    ...ON,
    `--ml-config=${fileURLToPath(new URL('memberlist-bom.json', inputs))}`,
  )
  assert.equal(parsed.ok && parsed.options.profileName, 'file')
})

test('speaker/options: profile: names the encoding as the cause', () => {
  const latin1 = join(folder, 'latin1.json')
  writeFileSync(latin1, '{ "Büro": 1 }', 'latin1')
  const parsed = options(...ON, `--ml-config=${latin1}`)
  assert.ok(!parsed.ok)
  assert.deepEqual(parsed.problems, [
    `${latin1}: expected text in UTF-8, or in UTF-16 with a byte order mark`,
  ])
})

test('speaker/options: reports the problems of the file and of the flags together', () => {
  const parsed = options(...ON, `--ml-config=${wrong}`, '--failure-detection=soon')
  assert.ok(!parsed.ok)
  assert.equal(parsed.problems.filter((it) => it.startsWith(wrong)).length, 7)
  assert.ok(parsed.problems.some((it) => it.startsWith('--failure-detection')))
})

test('speaker/options: advertises the address of the node instead of a wildcard', () => {
  for (const wildcard of ['0.0.0.0', '::']) {
    const flags = [`--ml-bindaddr=${wildcard}`, '--ml-labels=a=b', '--ml-config=/nowhere']
    const parsed = options(...flags, '--host=10.0.0.7')
    assert.ok(parsed.ok)
    assert.equal(parsed.options.bindAddress, '10.0.0.7')
    const refused = options(...flags)
    assert.ok(!refused.ok)
    assert.match(refused.problems.join(), /METALLB_HOST/)
  }
})

const FORWARDING = ['--connection-forwarding', '--connection-filter=/socket'] as const

for (const [flags, detection] of [
  [[], 'patient'],
  [['--connection-filter=/socket'], 'patient'],
  [FORWARDING, 'steady'],
  [[...FORWARDING, '--ml-wan-config'], 'memberlist'],
  [['--ml-wan-config'], 'memberlist'],
  [['--failure-detection=steady'], 'steady'],
] as const) {
  test(`speaker/options: the failure detection with [${flags.join(' ')}] is ${detection}`, () => {
    const parsed = options(...ON, '--ml-config=/nowhere', ...flags)
    assert.equal(parsed.ok && parsed.options.detection, detection)
  })
}
