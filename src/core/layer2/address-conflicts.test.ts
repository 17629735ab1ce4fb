import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import {
  AddressConflicts,
  CONFLICT_TIMEOUT_MS,
  DUPLICATE_AFTER_MS,
  IDENTIFY_MS,
  MAX_CONFLICTS,
  CONFLICT_PROBE_INTERVAL_MS,
  REMINDER_MS,
  STOPPED_AFTER_MS,
} from './address-conflicts.ts'

const IP = '10.0.0.9'
const MAC = '02:00:00:00:00:99'
const foreignHost = { ip: IP, mac: MAC, interface: 'eth0', kind: 'foreignHost', speaker: undefined }
const speaker = { ...foreignHost, kind: 'speaker', speaker: '10.0.0.2' }

/** Runs until `endMs`, while the other host answers each probe. */
function answerProbes(conflicts: AddressConflicts, endMs: number): void {
  for (let now = conflicts.nextDeadline; now < endMs; now = conflicts.nextDeadline) {
    if (conflicts.update(now).ipsToProbe.length > 0) conflicts.observe(IP, MAC, 'eth0', now)
  }
}

test('layer2/address-conflicts: a MAC that no speaker has belongs to a foreign host, which is reported', () => {
  const conflicts = new AddressConflicts()
  assert.equal(conflicts.observe(IP, MAC, 'eth0', 0), 'unidentified')
  assert.equal(conflicts.nextDeadline, IDENTIFY_MS)
  assert.deepEqual(conflicts.update(IDENTIFY_MS - 1).detected, [])
  assert.equal(conflicts.hasForeignHost(IP), false)
  const { detected, warnings } = conflicts.update(IDENTIFY_MS)
  assert.deepEqual(detected, [foreignHost])
  assert.deepEqual(warnings, [foreignHost])
  assert.equal(conflicts.hasForeignHost(IP), true)
  assert.deepEqual(conflicts.confirmed, [foreignHost])
})

test('layer2/address-conflicts: the warning about a foreign host is repeated every five minutes', () => {
  const conflicts = new AddressConflicts()
  const warnings: [number, string][] = []
  for (let now = 0; now <= 2 * REMINDER_MS + 2000; now += 1000) {
    conflicts.observe(IP, MAC, 'eth0', now)
    for (const { kind } of conflicts.update(now).warnings) warnings.push([now, kind])
  }
  const firstAt = 1000
  assert.deepEqual(warnings, [
    [firstAt, 'foreignHost'],
    [firstAt + REMINDER_MS, 'foreignHost'],
    [firstAt + 2 * REMINDER_MS, 'foreignHost'],
  ])
})

test('layer2/address-conflicts: a conflict with a speaker is reported only if it lasts', () => {
  const conflicts = new AddressConflicts()
  conflicts.observe(IP, MAC, 'eth0', 0)
  conflicts.setSpeakerMac('10.0.0.2', MAC, 5)
  const { detected, warnings } = conflicts.update(IDENTIFY_MS)
  assert.deepEqual([detected, warnings], [[speaker], []])
  answerProbes(conflicts, DUPLICATE_AFTER_MS)
  conflicts.observe(IP, MAC, 'eth0', DUPLICATE_AFTER_MS - 1)
  assert.deepEqual(conflicts.update(DUPLICATE_AFTER_MS).warnings, [])
  conflicts.observe(IP, MAC, 'eth0', DUPLICATE_AFTER_MS)
  assert.deepEqual(conflicts.update(DUPLICATE_AFTER_MS).warnings, [speaker])
})

test('layer2/address-conflicts: two short overlaps, when a speaker stops and when it is back, are no lasting one', () => {
  const conflicts = new AddressConflicts()
  conflicts.setSpeakerMac('10.0.0.2', MAC, 0)
  for (let now = 0; now < CONFLICT_TIMEOUT_MS; now += 100) {
    if (now === 0 || now === 12_000) conflicts.observe(IP, MAC, 'eth0', now)
    assert.deepEqual(conflicts.update(now).warnings, [])
  }
})

test('layer2/address-conflicts: a speaker whose kernel replies late is no foreign host any more', () => {
  const conflicts = new AddressConflicts()
  conflicts.observe(IP, MAC, 'eth0', 0)
  assert.deepEqual(conflicts.update(IDENTIFY_MS).detected, [foreignHost])
  conflicts.setSpeakerMac('10.0.0.2', MAC, IDENTIFY_MS + 50)
  assert.ok(conflicts.nextDeadline <= IDENTIFY_MS + 50)
  assert.deepEqual(conflicts.update(IDENTIFY_MS + 50).detected, [speaker])
})

test('layer2/address-conflicts: confirmed are foreign hosts at once, speakers after a while', () => {
  const conflicts = new AddressConflicts()
  conflicts.observe(IP, MAC, 'eth0', 0)
  conflicts.update(IDENTIFY_MS - 1)
  assert.deepEqual(conflicts.confirmed, [])
  conflicts.update(IDENTIFY_MS)
  assert.deepEqual(conflicts.confirmed, [foreignHost])
  conflicts.setSpeakerMac('10.0.0.2', MAC, 200)
  conflicts.update(200)
  assert.deepEqual(conflicts.confirmed, [])
  answerProbes(conflicts, DUPLICATE_AFTER_MS)
  conflicts.observe(IP, MAC, 'eth0', DUPLICATE_AFTER_MS)
  assert.deepEqual(conflicts.confirmed, [speaker])
  conflicts.update(DUPLICATE_AFTER_MS + CONFLICT_TIMEOUT_MS)
  assert.deepEqual(conflicts.confirmed, [])
})

test('layer2/address-conflicts: the MAC of a speaker is remembered', () => {
  const conflicts = new AddressConflicts()
  conflicts.setSpeakerMac('10.0.0.2', MAC, 0)
  assert.equal(conflicts.observe(IP, MAC, 'eth0', 1000), 'known')
  assert.deepEqual(conflicts.update(1000).detected, [speaker])
})

test('layer2/address-conflicts: a foreign host may turn out to be a speaker', () => {
  const conflicts = new AddressConflicts()
  conflicts.observe(IP, MAC, 'eth0', 0)
  conflicts.update(IDENTIFY_MS)
  conflicts.setSpeakerMac('10.0.0.2', MAC, 200)
  assert.deepEqual(conflicts.update(300).detected, [speaker])
  assert.equal(conflicts.hasForeignHost(IP), false)
})

test('layer2/address-conflicts: a conflict is resolved after three probes without reply', () => {
  const conflicts = new AddressConflicts()
  conflicts.observe(IP, MAC, 'eth0', 0)
  const probedAt: number[] = []
  for (let now = conflicts.nextDeadline; now < Infinity; now = conflicts.nextDeadline) {
    const { ipsToProbe, resolved } = conflicts.update(now)
    if (ipsToProbe.length > 0) probedAt.push(now)
    if (resolved.length > 0) assert.deepEqual([now, resolved], [CONFLICT_TIMEOUT_MS, [foreignHost]])
  }
  assert.deepEqual(
    probedAt,
    [1, 2, 3].map((n) => n * CONFLICT_PROBE_INTERVAL_MS),
  )
  assert.deepEqual(conflicts.confirmed, [])
})

test('layer2/address-conflicts: a VIP that this node no longer announces has no conflicts', () => {
  const conflicts = new AddressConflicts()
  conflicts.observe(IP, MAC, 'eth0', 0)
  conflicts.retain((ip) => ip !== IP)
  assert.equal(conflicts.nextDeadline, Infinity)
})

test('layer2/address-conflicts: a flood of forged senders is limited in memory and in warnings', async () => {
  const senders = fc.array(fc.tuple(fc.nat(5000), fc.nat(50), fc.nat(200)), { maxLength: 2000 })
  await fc.assert(
    fc.property(senders, (frames) => {
      const conflicts = new AddressConflicts()
      let [now, warnings] = [0, 0]
      for (const [ip, mac, pause] of frames) {
        now += pause
        conflicts.observe(`${ip}`, `${mac}`, 'eth0', now)
        warnings += conflicts.update(now).warnings.length
        assert.ok(conflicts.confirmed.length <= MAX_CONFLICTS)
        assert.ok(warnings <= 10 + now / 6000 + 1, `${warnings} warnings in ${now} ms`)
      }
    }),
    { numRuns: 20 },
  )
})

test('layer2/address-conflicts: another MAC causes one doubt, when it has stopped', () => {
  const listDoubts = (isSpeaker: boolean) => {
    const conflicts = new AddressConflicts()
    if (isSpeaker) conflicts.setSpeakerMac(speaker.speaker, MAC, 0)
    conflicts.observe(IP, MAC, 'eth0', 0)
    const times: number[] = []
    for (let now = conflicts.nextDeadline; now < Infinity; now = conflicts.nextDeadline) {
      const { ipsToProbe, doubted } = conflicts.update(now)
      if (ipsToProbe.length > 0 && now < 3000) conflicts.observe(IP, MAC, 'eth0', now)
      if (doubted.includes(IP)) times.push(now)
    }
    return times
  }
  assert.deepEqual(listDoubts(true), [3000 + STOPPED_AFTER_MS])
  assert.deepEqual(listDoubts(false), [CONFLICT_TIMEOUT_MS])
})

test('layer2/address-conflicts: a lasting conflict ends when the speaker misses two probes', () => {
  const conflicts = new AddressConflicts()
  conflicts.setSpeakerMac('10.0.0.2', MAC, 0)
  conflicts.observe(IP, MAC, 'eth0', 0)
  let now = 0
  const probedAt = DUPLICATE_AFTER_MS + CONFLICT_PROBE_INTERVAL_MS
  const listAt = (endMs: number) => {
    for (; now <= endMs; now += 100) {
      const isProbed = conflicts.update(now).ipsToProbe.length > 0
      if (isProbed && now <= DUPLICATE_AFTER_MS) conflicts.observe(IP, MAC, 'eth0', now)
    }
    return conflicts.confirmed
  }
  assert.deepEqual(listAt(probedAt + 1500), [speaker], 'one reply may be lost')
  assert.deepEqual(listAt(probedAt + 2000), [])
  conflicts.observe(IP, MAC, 'eth0', probedAt + 2100)
  assert.deepEqual(conflicts.confirmed, [], 'a later overlap is a new one')
})
