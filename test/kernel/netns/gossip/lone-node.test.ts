/** A node that has lost all other members: it serves its side of the network, and stays silent beside another owner. */
import assert from 'node:assert/strict'
import { after, afterEach, before, beforeEach, test } from 'node:test'
import { ensureLabPackages } from '../../../../tools/host/packages.ts'
import { must, run } from '../../../../tools/host/processes.ts'
import { passes, until } from '../../../support/lab/timing/until.ts'
import {
  NODE,
  NODE_MAC,
  PEER,
  PacketProcess,
  assertAnswered,
  captureAtPeer,
  createNamespaces,
  inNamespace,
  removeNamespaces,
} from '../layer2/packet-namespaces.ts'

const V4 = '10.77.0.9'
const V6 = 'fd77::9'

let thread: PacketProcess

before(ensureLabPackages)
beforeEach(async () => {
  await createNamespaces()
  thread = new PacketProcess({})
  await thread.waitFor('interfaces', ({ names }) => names.includes('eth0'))
})
afterEach(() => thread.stop())
after(removeNamespaces)

const addToPeer = () => must(['ip', '-n', PEER, 'addr', 'add', `${V4}/24`, 'dev', 'eth0'])

test('netns/lone-node: announces its addresses and answers if no other host does', async () => {
  await thread.announce([V4, V6], { othersMayAnswer: true })
  for (const ip of [V4, V6]) await thread.waitFor('announced', ({ ips }) => ips.includes(ip))
  await assertAnswered(V4)
  const mac = await must(inNamespace(PEER, 'ndisc6', '-q', '-r', '5', V6, 'eth0'))
  assert.equal(mac.trim().toLowerCase(), NODE_MAC)
})

test('netns/lone-node: is silent when another owner is reachable again', async () => {
  await thread.announce([V4], { othersMayAnswer: true })
  await thread.waitFor('announced', ({ ips }) => ips.includes(V4))
  await addToPeer()
  const request = () => run(inNamespace(PEER, 'arping', '-c', '3', '-w', '1', '-i', 'eth0', V4))
  const outputs: string[] = []
  // A thread that runs late reads all of these requests before the reply of the other owner.
  await passes('a request after the node has yielded', async () => {
    outputs.push((await request()).stdout)
    const { drops } = await thread.counters()
    assert.ok((drops['yielded'] ?? 0) > 0, JSON.stringify(drops))
  })
  for (const output of outputs) assert.match(output, / 0 packets received/)
  const { vips } = await thread.counters()
  assert.equal(vips.find(({ ip }) => ip === V4)?.responsesSent, 0, JSON.stringify(vips))
})

test('netns/lone-node: sends only probes when its link returns beside another owner', async () => {
  await thread.announce([V4], { othersMayAnswer: true })
  await thread.waitFor('announced', ({ ips }) => ips.includes(V4))
  await must(['ip', '-n', NODE, 'link', 'set', 'eth0', 'down'])
  await until('no interface', async () => (await thread.counters()).interfaces.length === 0)
  await addToPeer()
  const captured = await captureAtPeer(4, 'arp and arp[24:4] = 0x0a4d0009', async () => {
    await must(['ip', '-n', NODE, 'link', 'set', 'eth0', 'up'])
  })
  const lines = captured.split('\n').filter((line) => /who-has|is-at/.test(line))
  assert.equal(lines.filter((line) => /tell 0\.0\.0\.0/.test(line)).length, 4, captured)
})
