/** Flags for announcements and address conflicts. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseSpeakerOptions } from './options.ts'

const options = (flags: readonly string[], env: Record<string, string> = {}) =>
  parseSpeakerOptions(['--namespace=x', '--node-name=w1', ...flags], env)
const defaults = { packetsPerSecond: 5000, refreshMs: 150_000, conflict: 'report' }

for (const [what, flags, env, expected] of [
  ['default values', [], {}, {}],
  ['rate 0 means no limit', ['--announce-rate=0'], {}, { packetsPerSecond: Infinity }],
  ['refresh 0 means off', ['--announce-refresh', '0'], {}, { refreshMs: undefined }],
  ['refresh interval in seconds', ['--announce-refresh=60'], {}, { refreshMs: 60_000 }],
  [
    "MetalLB's interval",
    ['--gratuitous-arp-interval=30'],
    { BELLWETHER_ANNOUNCE_REFRESH: '0' },
    { refreshMs: 30_000 },
  ],
  ["MetalLB's default interval", ['--gratuitous-arp-interval=0'], {}, {}],
  ['conflict policy', ['--address-conflict=yield'], {}, { conflict: 'yield' }],
  [
    'environment variables',
    [],
    {
      BELLWETHER_ANNOUNCE_RATE: '100',
      BELLWETHER_ANNOUNCE_REFRESH: '300',
      BELLWETHER_ADDRESS_CONFLICT: 'defend',
    },
    { packetsPerSecond: 100, refreshMs: 300_000, conflict: 'defend' },
  ],
] as const) {
  test(`speaker/options: announce: ${what}`, () => {
    const parsed = options(flags, env)
    assert.ok(parsed.ok)
    assert.deepEqual(parsed.options.announce, { ...defaults, ...expected })
  })
}

test('speaker/options: announce: a short interval of MetalLB is raised, with a warning', () => {
  const parsed = options(['--gratuitous-arp-interval=1'])
  assert.ok(parsed.ok)
  assert.equal(parsed.options.announce.refreshMs, 5000)
  assert.deepEqual(parsed.options.flagWarnings, [
    '--gratuitous-arp-interval: expected at least 5 seconds, got "1"; using 5',
  ])
})

test('speaker/options: announce: reports all invalid flags with the expected values', () => {
  const parsed = options(['--address-conflict=fight', '--announce-refresh=1'])
  assert.ok(!parsed.ok)
  assert.deepEqual(parsed.problems, [
    '--address-conflict: expected one of report, defend, yield, got "fight"',
    '--announce-refresh: expected 0 (off) or at least 5 seconds, got "1"',
  ])
})
