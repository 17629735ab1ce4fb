/** Host probes to the kernel of a neighbor, and carrier changes of the node's own interface. */
import assert from 'node:assert/strict'
import { after, afterEach, before, beforeEach, test } from 'node:test'
import { ensureLabPackages } from '../../../../tools/host/packages.ts'
import { must, run } from '../../../../tools/host/processes.ts'
import { until } from '../../../support/lab/timing/until.ts'
import {
  NODE,
  PEER,
  PacketProcess,
  createNamespaces,
  inNamespace,
  removeNamespaces,
} from '../layer2/packet-namespaces.ts'

let thread: PacketProcess

before(ensureLabPackages)
beforeEach(async () => {
  await createNamespaces()
  // Hosts can be probed on interfaces that do not announce.
  thread = new PacketProcess({ exclude: ['^eth0$'] })
  await thread.waitFor('interfaces', ({ names }) => names.length === 0)
})
afterEach(() => thread.stop())
after(removeNamespaces)

/** Lists the hosts that were reported as alive. */
const hostsAlive = () =>
  thread.messages.flatMap((message) => (message.kind === 'hostAlive' ? [message.ip] : []))

async function probe(address: string): Promise<void> {
  const before = hostsAlive().length
  thread.send({ kind: 'probeHost', ip: address })
  await until(`a reply of ${address}`, () => hostsAlive().indexOf(address, before) >= 0, {
    everyMs: 5,
  })
}

/** Drops ARP requests and solicitations. */
const DROP_REQUESTS = `
  add table arp mute
  add chain arp mute input { type filter hook input priority 0; policy drop; }
  add table ip6 mute
  add chain ip6 mute input { type filter hook input priority 0; }
  add rule ip6 mute input icmpv6 type nd-neighbor-solicit drop`

for (const [family, peer, unused, otherSubnet] of [
  ['IPv4', '10.77.0.2', '10.77.0.3', '10.78.0.2'],
  ['IPv6', 'fd77::2', 'fd77::3', 'fd78::2'],
] as const) {
  test(`netns/host-probe: reports each reply for the neighbor's own ${family} address, and no other`, async () => {
    thread.send({ kind: 'probeHost', ip: unused })
    thread.send({ kind: 'probeHost', ip: otherSubnet })
    await probe(peer)
    await probe(peer)
    assert.deepEqual(hostsAlive(), [peer, peer])
  })

  test(`netns/host-probe: does not report ${family} replies to this node's kernel`, async () => {
    await must(inNamespace(NODE, 'ping', '-c', '1', '-W', '1', peer))
    await until('the reply to be counted', async () => {
      return ((await thread.counters()).drops['noPendingProbe'] ?? 0) > 0
    })
    assert.deepEqual(hostsAlive(), [])
  })

  test(`netns/host-probe: does not report an ${family} neighbor whose kernel does not reply`, async () => {
    await must(inNamespace(PEER, 'nft', '-f', '-'), { input: DROP_REQUESTS })
    thread.send({ kind: 'probeHost', ip: peer })
    // Messages are handled in order: after this reply the probe has been sent.
    await thread.counters()
    await must(inNamespace(PEER, 'nft', 'flush', 'ruleset'))
    await probe(peer)
    assert.deepEqual(hostsAlive(), [peer])
  })

  test(`netns/host-probe: reports the ${family} neighbor when the carrier returns`, async () => {
    await must(['ip', '-n', PEER, 'link', 'set', 'eth0', 'down'])
    await until('no carrier', async () => {
      return (await must(['ip', '-n', NODE, 'link', 'show', 'eth0'])).includes('NO-CARRIER')
    })
    thread.send({ kind: 'probeHost', ip: peer })
    await thread.counters()
    assert.deepEqual(hostsAlive(), [])
    await must(['ip', '-n', PEER, 'link', 'set', 'eth0', 'up'])
    await run(['ip', '-n', PEER, 'addr', 'add', 'fd77::2/64', 'dev', 'eth0', 'nodad'])
    await until('a reply', () => {
      thread.send({ kind: 'probeHost', ip: peer })
      return hostsAlive().includes(peer)
    })
  })
}

test('netns/host-probe: reports carrier changes; a removed address counts as a lost carrier', async () => {
  const carriers = () =>
    thread.messages.flatMap((message) => (message.kind === 'carrier' ? [message.up] : []))
  thread.send({ kind: 'localAddress', ip: '10.77.0.1' })
  await must(['ip', '-n', PEER, 'link', 'set', 'eth0', 'down'])
  await thread.waitFor('carrier', ({ up }) => !up)
  await must(['ip', '-n', PEER, 'link', 'set', 'eth0', 'up'])
  await thread.waitFor('carrier', ({ up }) => up)
  await must(['ip', '-n', NODE, 'addr', 'del', '10.77.0.1/24', 'dev', 'eth0'])
  await until('the removed address', () => carriers().length === 3)
  assert.deepEqual(carriers(), [false, true, false])
})
