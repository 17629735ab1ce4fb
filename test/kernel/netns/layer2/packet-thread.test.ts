/** The packet thread on a veth pair, tested with arping, tcpdump and the kernel of the peer. */
import assert from 'node:assert/strict'
import { after, afterEach, before, beforeEach, test } from 'node:test'
import { encodeGratuitousFrames } from '../../../../src/core/layer2/announcement-frames.ts'
import { encodeArpRequest } from '../../../../src/core/wire/arp.ts'
import { encodeSolicitation } from '../../../../src/core/wire/ndp.ts'
import { eth0, ip, mac } from '../../../fakes/segment.ts'
import { stopped } from '../../../support/lab/faults/stopped.ts'
import { timeLimit } from '../../../support/lab/timing/time-limit.ts'
import { ensureLabPackages } from '../../../../tools/host/packages.ts'
import { must, run } from '../../../../tools/host/processes.ts'
import { until } from '../../../support/lab/timing/until.ts'
import {
  NODE,
  NODE_MAC,
  PEER,
  PacketProcess,
  addCable,
  captureAtPeer,
  createNamespaces,
  inNamespace,
  queuesEmpty,
  readPeerIfindex,
  removeNamespaces,
  script,
  sendFromPeer,
} from './packet-namespaces.ts'

const V4 = '10.77.0.9'
const V6 = 'fd77::9'
const OTHER_MAC = '02:00:00:00:77:02'

let thread: PacketProcess

before(ensureLabPackages)
beforeEach(async () => {
  await createNamespaces()
  thread = new PacketProcess({ exclude: ['^excluded'] })
  await thread.waitFor('ready')
  await thread.waitFor('interfaces', ({ names }) => names.includes('eth0'))
})
afterEach(() => thread.stop())
after(removeNamespaces)

/** Sends three ARP requests. Returns how many were answered within `seconds` each, and by which MACs. */
async function requestArp(seconds: string, address: string, iface = 'eth0', ...options: string[]) {
  const argv = ['arping', '-c', '1', '-C', '1', '-W', seconds, '-i', iface, ...options, address]
  let output = ''
  for (let i = 0; i < 3; i++) output += (await run(inNamespace(PEER, ...argv))).stdout
  const macs = [...output.matchAll(/from ([0-9a-f:]{17}) \(/g)].map(([, mac]) => mac)
  return { count: macs.length, macs: [...new Set(macs)] }
}
/** For requests that must be answered, perhaps late. */
const arping = requestArp.bind(null, '5')
/** For requests that must not be answered. */
const arpingUnanswered = requestArp.bind(null, '0.1')

/** Returns the MAC that the peer's kernel learns by a multicast solicitation. */
async function resolve(address: string): Promise<string | undefined> {
  await must(['ip', '-n', PEER, '-6', 'neigh', 'flush', 'dev', 'eth0'])
  await run(inNamespace(PEER, 'ping', '-6', '-c', '1', '-W', '0.2', address))
  const learned = await must(['ip', '-n', PEER, '-6', 'neigh', 'show', address])
  return /lladdr (\S+)/.exec(learned)?.[1]
}

const answered = { count: 3, macs: [NODE_MAC] }
const unanswered = { count: 0, macs: [] }

test('netns/packet-thread: answers for its VIPs and for no other address', async () => {
  await thread.takeOver([V4, V6])
  assert.deepEqual(await arping(V4), answered)
  assert.deepEqual(await arpingUnanswered('10.77.0.8'), unanswered)
  await until('the kernel to learn the MAC', async () => (await resolve(V6)) === NODE_MAC)
  assert.equal(await resolve('fd77::8'), undefined)
  const { vips, drops } = await thread.counters()
  const v4 = vips.find(({ ip }) => ip === V4)
  assert.deepEqual(
    [v4?.requestsReceived, v4?.responsesSent],
    [3, 3],
    JSON.stringify({ vips, drops }),
  )
  assert.ok((drops['notAnnounced'] ?? 0) >= 3, JSON.stringify(drops))
})

test('netns/packet-thread: answers a unicast request', async () => {
  await thread.takeOver([V4])
  assert.deepEqual(await arping(V4, 'eth0', '-t', NODE_MAC), answered)
})

test('netns/packet-thread: stops answering when the table becomes empty', async () => {
  await thread.takeOver([V4, V6])
  assert.deepEqual(await arping(V4), answered)
  await thread.announce([])
  assert.deepEqual(await arpingUnanswered(V4), unanswered)
  assert.equal(await resolve(V6), undefined)
})

test('netns/packet-thread: answers on an interface that was added later, and requests its multicast group', async () => {
  await thread.takeOver([V4, V6])
  await addCable('eth1', OTHER_MAC)
  await thread.waitFor('interfaces', ({ names }) => names.includes('eth1'))
  assert.deepEqual(await arping(V4, 'eth1', '-S', '10.77.0.2'), { count: 3, macs: [OTHER_MAC] })
  const { groups } = await thread.waitFor('groups', (message) => message.groups.length === 2)
  assert.deepEqual(
    groups.map(({ interface: name, group }) => [name, group]),
    [
      ['eth0', 'ff02::1:ff00:9'],
      ['eth1', 'ff02::1:ff00:9'],
    ],
  )
})

for (const [what, names] of [
  ['that is excluded', ['excluded0']],
  ['that the advertisement does not list', ['eth1']],
] as const) {
  test(`netns/packet-thread: does not answer on an interface ${what}`, async () => {
    const [name] = names
    await addCable(name, OTHER_MAC)
    await thread.takeOver([{ ip: V4, interfaces: ['eth0', 'excluded0'] }])
    assert.deepEqual(await arping(V4), answered)
    assert.deepEqual(await arpingUnanswered(V4, name, '-S', '10.77.0.2'), unanswered)
  })
}

test('netns/packet-thread: does not announce on an interface that is down or a bridge port', async () => {
  await must(['ip', '-n', NODE, 'link', 'set', 'eth0', 'down'])
  await thread.announcesOn()
  await must(['ip', '-n', NODE, 'link', 'set', 'eth0', 'up'])
  await thread.announcesOn('eth0')
  await must(['ip', '-n', NODE, 'link', 'add', 'br0', 'type', 'bridge'])
  await must(['ip', '-n', NODE, 'link', 'set', 'eth0', 'master', 'br0'])
  await thread.announcesOn()
})

test('netns/packet-thread: recovers interface changes that overflowed the netlink queue', async () => {
  await addCable('eth1', OTHER_MAC)
  await thread.waitFor('interfaces', ({ names }) => names.includes('eth1'))
  thread.signal('SIGSTOP')
  await stopped(thread.pid)
  const toggles = Array.from(
    { length: 4000 },
    (_, i) => `link set eth1 arp ${i % 2 ? 'on' : 'off'}`,
  )
  const input = [...toggles, 'link del eth1'].join('\n')
  await must(['ip', '-n', NODE, '-batch', '-'], { input })
  const sockets = await must(inNamespace(NODE, 'cat', '/proc/net/netlink'))
  const drops = sockets.split('\n').map((line) => Number(line.trim().split(/\s+/)[8]))
  assert.ok(
    drops.some((number) => number > 0),
    sockets,
  )
  thread.signal('SIGCONT')
  await thread.announcesOn('eth0')
})

test('netns/packet-thread: answers the unicast reachability probe of a kernel', async () => {
  await thread.takeOver([V6])
  const entry = [V6, 'lladdr', NODE_MAC, 'dev', 'eth0']
  const state = () => must(['ip', '-n', PEER, '-6', 'neigh', 'show', V6])
  await must(['ip', '-n', PEER, '-6', 'neigh', 'replace', ...entry, 'nud', 'probe'])
  // The kernel sends multicast solicitations only after three unicast ones, 1 s apart.
  await until('REACHABLE', async () => (await state()).includes('REACHABLE'), {
    timeoutMs: 2500,
    everyMs: 20,
  })
})

test('netns/packet-thread: answers duplicate address detection', async () => {
  await thread.announce([V6])
  await must(inNamespace(PEER, 'sysctl', '-qw', 'net.ipv6.conf.eth0.accept_dad=1'))
  await must(['ip', '-n', PEER, 'addr', 'add', `${V6}/64`, 'dev', 'eth0'])
  const show = ['ip', '-n', PEER, '-6', 'addr', 'show', 'dev', 'eth0', 'to', V6]
  await until('dadfailed', async () => (await must(show)).includes('dadfailed'), {
    timeoutMs: 10_000,
    everyMs: 50,
  })
})

test('netns/packet-thread: answers for a released VIP until the new owner announces it', async () => {
  const newOwner = { ...eth0, mac: mac('99'), linkLocal: ip('fe80::99') }
  const client = mac('98')
  const frames = [V4, V6].flatMap((text) => {
    const vip = { ip: ip(text), text, interfaces: 'all' } as const
    const request =
      vip.ip.family === 4
        ? encodeArpRequest(vip.ip, ip('10.77.0.2'), client)
        : encodeSolicitation(vip.ip, ip('fd77::2'), client)
    return [request, ...encodeGratuitousFrames({ vip, iface: newOwner }), request, request]
  })
  await thread.takeOver([V4, V6])
  await thread.announce([V4, V6], { releasing: [V4, V6] })
  await sendFromPeer(...frames)
  for (const text of [V4, V6]) {
    await thread.waitFor('claimed', ({ ips }) => ips.includes(text))
    const counters = await thread.counters()
    const counts = counters.vips.find(({ ip }) => ip === text)
    assert.deepEqual(
      [counts?.requestsReceived, counts?.responsesSent],
      [1, 1],
      JSON.stringify(counters),
    )
  }
  // A table that was sent before still contains the VIPs.
  await thread.announce([V4, V6], { releasing: [V4, V6] })
  assert.deepEqual(await arpingUnanswered(V4), unanswered)
  await thread.takeOver([V4, V6])
  assert.deepEqual(await arping(V4), answered)
})

const count = (text: string, pattern: RegExp) => [...text.matchAll(pattern)].length

test('netns/packet-thread: announces a new VIP five times, by request and reply', async (t) => {
  // Excludes the probe, which has no sender address.
  const filter = `arp and ether src ${NODE_MAC} and arp[14:4] != 0`
  const checkTime = timeLimit(t, 'five announcements', 5000)
  const captured = await captureAtPeer(10, filter, () => thread.announce([V4]))
  assert.equal(
    count(captured, /> ff:ff:ff:ff:ff:ff.*\n?.*Request who-has 10\.77\.0\.9/g),
    5,
    captured,
  )
  assert.equal(count(captured, /> ff:ff:ff:ff:ff:ff.*\n?.*Reply 10\.77\.0\.9 is-at/g), 5, captured)
  const atMs = [...captured.matchAll(/^\d+\.\d+/gm)].map(([seconds]) => Number(seconds) * 1000)
  const tookMs = (atMs.at(-1) ?? 0) - (atMs[0] ?? 0)
  assert.ok(tookMs > 4000, `${tookMs} ms: ${captured}`)
  checkTime(tookMs)
})

test('netns/packet-thread: announces a new IPv6 VIP to all nodes, by unsolicited, overriding advertisements', async () => {
  const filter = `icmp6 and ip6[40] == 136 and ether src ${NODE_MAC}`
  const captured = await captureAtPeer(2, filter, () => thread.announce([V6]))
  const advertisements = /ff02::1: .*neighbor advertisement.*tgt is fd77::9, Flags \[override\]/g
  assert.equal(count(captured, advertisements), 2, captured)
})

test('netns/packet-thread: announces known VIPs again only after a doubt', async () => {
  await thread.announce([V4])
  const gratuitous = async () =>
    (await thread.counters()).vips.find(({ ip }) => ip === V4)?.gratuitousSent ?? 0
  await until('all announcements', async () => (await gratuitous()) === 10, { everyMs: 50 })
  await thread.announce([V4, V6])
  assert.equal(await gratuitous(), 10, JSON.stringify(await thread.counters()))
  await thread.announce([V4, V6], { doubted: [V4] })
  await until('an announcement', async () => (await gratuitous()) > 10, { everyMs: 10 })
})

test('netns/packet-thread: still answers after a flood of invalid frames', async () => {
  await thread.takeOver([V4, V6])
  await must(
    inNamespace(
      PEER,
      process.execPath,
      script('layer2/packet-flood'),
      await readPeerIfindex(),
      '20000',
    ),
  )
  await queuesEmpty()
  assert.deepEqual(await arping(V4), answered)
  await until('the kernel to learn the MAC', async () => (await resolve(V6)) === NODE_MAC)
  const { drops } = await thread.counters()
  const dropped = Object.values(drops).reduce((sum, n) => sum + n, 0)
  assert.ok(dropped > 10_000, JSON.stringify(drops))
})

test('netns/packet-thread: stops cleanly while announcements are pending', async () => {
  await thread.announce([V4, V6])
  assert.equal(await thread.stop(), 0)
  assert.ok(
    thread.messages.some(({ kind }) => kind === 'stopped'),
    JSON.stringify(thread.messages),
  )
})
