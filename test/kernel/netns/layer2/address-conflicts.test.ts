/** Address conflicts on a veth pair: detection, reports, and what each policy does. */
import assert from 'node:assert/strict'
import { after, afterEach, before, beforeEach, test } from 'node:test'
import { isDeepStrictEqual } from 'node:util'
import {
  CONFLICT_TIMEOUT_MS,
  DUPLICATE_AFTER_MS,
} from '../../../../src/core/layer2/address-conflicts.ts'
import { ensureLabPackages } from '../../../../tools/host/packages.ts'
import { must, run } from '../../../../tools/host/processes.ts'
import { passes, until } from '../../../support/lab/timing/until.ts'
import {
  PEER,
  PacketProcess,
  assertAnswered,
  captureAtPeer,
  createNamespaces,
  inNamespace,
  readPeerMac,
  removeNamespaces,
} from './packet-namespaces.ts'
import type { ProcessOptions } from './packet-process.ts'

const V4 = '10.77.0.9'
const V6 = 'fd77::9'

let thread: PacketProcess

async function start(announce: ProcessOptions['announce'] = {}): Promise<void> {
  thread = new PacketProcess({ announce })
  await thread.waitFor('interfaces', ({ names }) => names.includes('eth0'))
}

before(ensureLabPackages)
beforeEach(createNamespaces)
afterEach(() => thread.stop())
after(removeNamespaces)

const addToPeer = async (ip: string) => {
  const address = ip.includes(':') ? [`${ip}/64`, 'nodad'] : [`${ip}/24`]
  await must(['ip', '-n', PEER, 'addr', 'add', ...address, 'dev', 'eth0'])
}
const removeFromPeer = (ip: string) =>
  must(['ip', '-n', PEER, 'addr', 'del', `${ip}/${ip.includes(':') ? 64 : 24}`, 'dev', 'eth0'])

const listChanges = () => thread.messages.filter(({ kind }) => kind === 'conflictChanges')
const waitForWarning = (ip: string) =>
  thread.waitFor('conflictChanges', ({ warnings }) => warnings.some((warning) => warning.ip === ip))

/** Returns the numbers of conflicts by kind, once there is any. */
const waitForDetection = () =>
  until('the conflict', async () => {
    const { conflictsDetected: counts } = await thread.counters()
    return counts.foreignHost + counts.speaker > 0 && counts
  })

/** Waits until exactly these conflicts are reported, as `ADDRESS KIND`. */
const waitForConflicts = async (...expected: readonly string[]) => {
  const last = () => thread.messages.findLast((message) => message.kind === 'conflicts')
  const reported = () => (last()?.conflicts ?? []).map(({ ip, kind }) => `${ip} ${kind}`)
  await until(`conflicts [${expected.join()}]`, () => isDeepStrictEqual(reported(), expected), {
    everyMs: 5,
  })
}

/** Waits for the warning that the peer is a foreign host with this address. */
async function waitForForeignHost(ip: string): Promise<void> {
  const { warnings } = await waitForWarning(ip)
  const warning = warnings.find((it) => it.ip === ip)
  assert.partialDeepStrictEqual(warning, {
    mac: await readPeerMac(),
    interface: 'eth0',
    kind: 'foreignHost',
  })
}

for (const ip of [V4, V6]) {
  test(`netns/address-conflicts: leaves ${ip} to a foreign host that uses it already, unless it is in service`, async () => {
    await start()
    await addToPeer(ip)
    await thread.announce([ip], { probeFirst: [ip] })
    await waitForForeignHost(ip)
    const { vips, conflicts, conflictsDetected } = await thread.counters()
    assert.equal(vips.find((it) => it.ip === ip)?.gratuitousSent ?? 0, 0, JSON.stringify(vips))
    await thread.announce([ip])
    await thread.waitFor('announced', ({ ips }) => ips.includes(ip))
    assert.equal(conflicts.length, 1, JSON.stringify(conflicts))
    assert.deepEqual(conflictsDetected, { foreignHost: 1, speaker: 0 })
  })

  test(`netns/address-conflicts: announces ${ip} at once after a failover and checks for conflicts then`, async () => {
    await start()
    await addToPeer(ip)
    await thread.announce([ip])
    await thread.waitFor('announced', ({ ips }) => ips.includes(ip))
    await waitForForeignHost(ip)
    const kinds = thread.messages.map(({ kind }) => kind)
    assert.ok(kinds.indexOf('announced') < kinds.indexOf('conflictChanges'), kinds.join())
  })
}

test('netns/address-conflicts: probes a new VIP twice before the announcement; reports nothing without a conflict', async () => {
  await start()
  const captured = await captureAtPeer(4, 'arp and arp[24:4] = 0x0a4d0009', async () => {
    await thread.announce([V4], { probeFirst: [V4] })
  })
  const lines = captured.split('\n').filter((line) => /who-has|is-at/.test(line))
  const kinds = lines.map((line) => (/tell 0\.0\.0\.0/.test(line) ? 'probe' : 'announcement'))
  assert.deepEqual(kinds, ['probe', 'probe', 'announcement', 'announcement'], captured)
  assert.deepEqual(listChanges(), [])
})

test('netns/address-conflicts: answers no request before the announcement', async () => {
  await start()
  // The first frame with the VIP as sender must be the announcement.
  const captured = await captureAtPeer(1, 'arp and arp[14:4] = 0x0a4d0009', async () => {
    const request = run(inNamespace(PEER, 'arping', '-c', '5', '-w', '1', '-i', 'eth0', V4))
    await thread.announce([V4], { probeFirst: [V4] })
    await request
  })
  assert.match(captured, /who-has (\S+) .*tell \1,/)
  await thread.waitFor('announced', ({ ips }) => ips.includes(V4))
  await assertAnswered(V4)
})

test('netns/address-conflicts: detects a foreign host by an ARP request from the VIP', async () => {
  await start()
  await thread.announce([V4])
  await thread.waitFor('announced', ({ ips }) => ips.includes(V4))
  await run(inNamespace(PEER, 'arping', '-c', '1', '-w', '1', '-i', 'eth0', '-S', V4, '10.77.0.1'))
  await waitForForeignHost(V4)
})

test('netns/address-conflicts: knows a speaker whose kernel does not answer on this segment', async () => {
  await start()
  const link = await must(['ip', '-n', PEER, 'link', 'show', 'eth0'])
  const [, mac = ''] = /ether (\S+)/.exec(link) ?? []
  thread.send({ kind: 'speakers', addresses: ['10.88.0.2'] })
  thread.send({ kind: 'speakerMacs', macs: [[mac, '10.88.0.2']] })
  await addToPeer(V4)
  await thread.announce([V4])
  assert.deepEqual(await waitForDetection(), { foreignHost: 0, speaker: 1 })
})

test('netns/address-conflicts: reports a conflict with another speaker only after a while', async () => {
  await start()
  thread.send({ kind: 'speakers', addresses: ['10.77.0.1', '10.77.0.2'] })
  await addToPeer(V4)
  const started = performance.now()
  await thread.announce([V4])
  assert.deepEqual(await waitForDetection(), { foreignHost: 0, speaker: 1 })
  assert.deepEqual(listChanges(), [])
  // The kernel of the other speaker keeps using the VIP.
  await until('the warning', async () => {
    await run(
      inNamespace(PEER, 'arping', '-c', '1', '-w', '0.2', '-i', 'eth0', '-S', V4, '10.77.0.1'),
    )
    return listChanges().length > 0
  })
  const tookMs = performance.now() - started
  assert.ok(tookMs >= DUPLICATE_AFTER_MS, `${tookMs} ms`)
  const { warnings } = await waitForWarning(V4)
  assert.partialDeepStrictEqual(warnings, [{ kind: 'speaker', speaker: '10.77.0.2' }])
  await waitForConflicts(`${V4} speaker`)
})

test('netns/address-conflicts: --address-conflict=defend announces the VIP again', async () => {
  await start({ conflict: 'defend' })
  await thread.announce([V4])
  const gratuitous = async () => (await thread.counters()).vips[0]?.gratuitousSent ?? 0
  await until('all announcements', async () => (await gratuitous()) === 10, { everyMs: 50 })
  await run(inNamespace(PEER, 'arping', '-c', '1', '-w', '1', '-i', 'eth0', '-S', V4, '10.77.0.1'))
  await waitForForeignHost(V4)
  await until('another announcement', async () => (await gratuitous()) === 12, { everyMs: 20 })
})

test('netns/address-conflicts: --address-conflict=yield never announces an IPv6 address that a foreign host has', async () => {
  await start({ conflict: 'yield' })
  await addToPeer(V6)
  await thread.announce([V4, V6], { probeFirst: [V4, V6] })
  await waitForForeignHost(V6)
  await thread.waitFor('announced', ({ ips }) => ips.includes(V4))
  const { vips } = await thread.counters()
  assert.equal(vips.find(({ ip }) => ip === V6)?.gratuitousSent ?? 0, 0, JSON.stringify(vips))
})

test('netns/address-conflicts: --address-conflict=yield leaves the VIP to the foreign host until that is gone', async () => {
  await start({ conflict: 'yield' })
  await addToPeer(V4)
  await thread.announce([V4, V6], { probeFirst: [V4, V6] })
  await waitForForeignHost(V4)
  await waitForConflicts(`${V4} foreignHost`)
  await thread.waitFor('announced', ({ ips }) => ips.includes(V6))
  // Sent from the peer's own address, so that it would receive a reply.
  await run(inNamespace(PEER, 'arping', '-c', '2', '-w', '1', '-i', 'eth0', '-S', '10.77.0.2', V4))
  await passes('the requests to be counted', async () => {
    const { drops } = await thread.counters()
    assert.ok((drops['yielded'] ?? 0) > 0, JSON.stringify(drops))
  })
  const { vips } = await thread.counters()
  assert.equal(vips.find(({ ip }) => ip === V4)?.gratuitousSent ?? 0, 0, JSON.stringify(vips))
  await removeFromPeer(V4)
  await thread.waitFor(
    'conflictChanges',
    ({ resolved }) => resolved.some(({ ip }) => ip === V4),
    CONFLICT_TIMEOUT_MS + 5000,
  )
  await waitForConflicts()
  await thread.waitFor('announced', ({ ips }) => ips.includes(V4))
  await assertAnswered(V4)
})

test('netns/address-conflicts: a VIP that has moved away has no conflicts here', async () => {
  await start()
  await addToPeer(V4)
  await thread.announce([V4])
  await waitForForeignHost(V4)
  await waitForConflicts(`${V4} foreignHost`)
  await thread.announce([])
  assert.deepEqual((await thread.counters()).conflicts, [])
  await waitForConflicts()
})
