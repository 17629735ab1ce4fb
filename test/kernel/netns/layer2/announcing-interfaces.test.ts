/** Interfaces on which VIPs are announced, while interfaces are added, changed and removed. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import { after, afterEach, before, beforeEach, test } from 'node:test'
import type { AnnouncedVip } from '../../../../src/core/layer2/vip-table.ts'
import { parseArpEvents } from '../../../support/lab/clients/arp-timeline.ts'
import { timeLimit } from '../../../support/lab/timing/time-limit.ts'
import { ensureLabPackages } from '../../../../tools/host/packages.ts'
import { must, run } from '../../../../tools/host/processes.ts'
import { reading } from '../../../support/lab/timing/readings.ts'
import { until } from '../../../support/lab/timing/until.ts'
import {
  NODE,
  NODE_MAC,
  PEER,
  PacketProcess,
  createNamespaces,
  inNamespace,
  removeNamespaces,
} from './packet-namespaces.ts'

const VIP = '10.77.0.9'
const WATCH = fileURLToPath(new URL('../../../bench/arp-watch.ts', import.meta.url))
const PLUG_MAC = '02:00:00:00:77:07'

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

const node = (...argv: string[]) => must(['ip', '-n', NODE, ...argv])
const peer = (...argv: string[]) => must(['ip', '-n', PEER, ...argv])
const vipOn = (...interfaces: string[]): AnnouncedVip => ({ ip: VIP, interfaces })

/** Returns the MACs that answer for the VIP on this interface of the peer. */
async function findAnswering(name: string): Promise<string[]> {
  const argv = ['arping', '-c', '2', '-W', '0.1', '-w', '3', '-S', '10.77.0.2', '-i', name, VIP]
  const { stdout } = await run(inNamespace(PEER, ...argv))
  return [...new Set([...stdout.matchAll(/from ([0-9a-f:]{17}) \(/g)].map(([, mac]) => mac ?? ''))]
}

/** Checks that only this MAC answers, perhaps late. */
async function assertAnswersOn(name: string, mac: string): Promise<void> {
  const macs = await until(`an answer on ${name}`, async () => {
    const macs = await findAnswering(name)
    return macs.length > 0 && macs
  })
  assert.deepEqual(macs, [mac])
}

test('netns/announcing-interfaces: a new interface answers', async (t) => {
  await thread.announce([VIP])
  const ends = ['peer', 'name', 'plug0', 'netns', NODE]
  await peer('link', 'add', 'plug0', 'address', '02:00:00:00:77:08', 'type', 'veth', ...ends)
  await peer('link', 'set', 'plug0', 'up')
  await node('link', 'set', 'plug0', 'address', PLUG_MAC)
  const [file = '', ...args] = inNamespace(PEER, process.execPath, WATCH, 'plug0', VIP)
  const client = spawn(file, args, { stdio: ['ignore', 'pipe', 'inherit'] })
  let lines = ''
  client.stdout.setEncoding('utf8').on('data', (text: string) => (lines += text))
  await until('requests', () => reading('client', lines).includes('"seq":50'), { everyMs: 20 })
  const checkTime = timeLimit(t, 'answer after the interface came up', 100)
  await node('link', 'set', 'plug0', 'up')
  const upMs = performance.timeOrigin + performance.now()
  const answer = () => parseArpEvents(reading('client', lines)).find(({ mac }) => mac !== undefined)
  const first = await until('an answer', answer, { everyMs: 20 })
  client.kill()
  await once(client, 'exit')
  assert.equal(first.mac, PLUG_MAC)
  checkTime(first.atMs - upMs)
})

test('netns/announcing-interfaces: a renamed interface counts as a new one', async () => {
  await thread.announce([vipOn('lan0')])
  assert.deepEqual(await findAnswering('eth0'), [])
  await node('link', 'set', 'eth0', 'down')
  await node('link', 'set', 'eth0', 'name', 'lan0')
  await node('link', 'set', 'lan0', 'up')
  await thread.announcesOn('lan0')
  await assertAnswersOn('eth0', NODE_MAC)
})

test('netns/announcing-interfaces: an interface without ARP or carrier, or a deleted one, does not announce', async () => {
  await node('link', 'set', 'eth0', 'arp', 'off')
  await thread.announcesOn()
  await node('link', 'set', 'eth0', 'arp', 'on')
  await thread.announcesOn('eth0')
  await peer('link', 'set', 'eth0', 'down')
  await thread.announcesOn()
  await peer('link', 'set', 'eth0', 'up')
  await thread.announcesOn('eth0')
  await node('link', 'del', 'eth0')
  await thread.announcesOn()
})

test('netns/announcing-interfaces: a changed list of excluded interfaces takes effect at once', async () => {
  await thread.announce([VIP])
  await assertAnswersOn('eth0', NODE_MAC)
  thread.send({ kind: 'excludeInterfaces', patterns: ['^eth'] })
  await thread.announcesOn()
  assert.deepEqual(await findAnswering('eth0'), [])
  thread.send({ kind: 'excludeInterfaces', patterns: [] })
  await thread.announcesOn('eth0')
  await assertAnswersOn('eth0', NODE_MAC)
})

test('netns/announcing-interfaces: a bridge answers instead of its port', async () => {
  await thread.announce([VIP])
  await node('link', 'add', 'br0', 'address', PLUG_MAC, 'type', 'bridge')
  await node('link', 'set', 'eth0', 'master', 'br0')
  await node('link', 'set', 'br0', 'up')
  await thread.announcesOn('br0')
  await assertAnswersOn('eth0', PLUG_MAC)
  await node('link', 'set', 'eth0', 'nomaster')
  await node('link', 'del', 'br0')
  await thread.announcesOn('eth0')
  await assertAnswersOn('eth0', NODE_MAC)
})

test('netns/announcing-interfaces: a bond answers instead of its ports', async (t) => {
  const add = ['ip', '-n', NODE, 'link', 'add', 'bond0', 'type', 'bond', 'mode', 'active-backup']
  const result = await run([...add, 'miimon', '50'])
  if (result.code !== 0) return t.skip(`this kernel has no bonds: ${result.stderr.trim()}`)
  await thread.announce([VIP])
  await node('link', 'set', 'eth0', 'down')
  await node('link', 'set', 'eth0', 'master', 'bond0')
  await node('link', 'set', 'bond0', 'up')
  await thread.announcesOn('bond0')
  await assertAnswersOn('eth0', NODE_MAC)
  await peer('link', 'set', 'eth0', 'down')
  await thread.announcesOn()
})

test('netns/announcing-interfaces: a VLAN answers for its own VIPs, until its parent loses the carrier', async (t) => {
  const vlan = ['link', 'add', 'link', 'eth0', 'name', 'eth0.5', 'type', 'vlan', 'id', '5']
  const result = await run(['ip', '-n', NODE, ...vlan])
  if (result.code !== 0) return t.skip(`this kernel has no VLANs: ${result.stderr.trim()}`)
  await thread.announce([vipOn('eth0.5')])
  await peer(...vlan)
  await peer('link', 'set', 'eth0.5', 'up')
  await node('link', 'set', 'eth0.5', 'up')
  await thread.announcesOn('eth0', 'eth0.5')
  await assertAnswersOn('eth0.5', NODE_MAC)
  assert.deepEqual(await findAnswering('eth0'), [])
  await peer('link', 'set', 'eth0', 'down')
  await thread.announcesOn()
})

test('netns/announcing-interfaces: a macvlan and its parent announce separately', async () => {
  const macvlan = ['name', 'mac0', 'address', PLUG_MAC, 'type', 'macvlan', 'mode', 'bridge']
  await node('link', 'add', 'link', 'eth0', ...macvlan)
  await node('link', 'set', 'mac0', 'up')
  await thread.announcesOn('eth0', 'mac0')
  await thread.announce([vipOn('mac0')])
  await assertAnswersOn('eth0', PLUG_MAC)
  await thread.announce([vipOn('eth0')])
  await assertAnswersOn('eth0', NODE_MAC)
})

test('netns/announcing-interfaces: an interface answers for IPv6 while it has a link-local address', async () => {
  const vip = 'fd77::9'
  const answered = async () => {
    await peer('-6', 'neigh', 'flush', 'dev', 'eth0')
    await run(inNamespace(PEER, 'ping', '-6', '-c', '1', '-W', '0.2', vip))
    return (await peer('-6', 'neigh', 'show', vip)).includes(NODE_MAC)
  }
  await thread.announce([vip])
  await until('an answer', answered, { everyMs: 20 })
  const show = await node('-6', '-o', 'addr', 'show', 'dev', 'eth0', 'scope', 'link')
  const linkLocal = /fe80::[0-9a-f:]+\/64/.exec(show)?.[0] ?? assert.fail(show)
  await node('-6', 'addr', 'del', linkLocal, 'dev', 'eth0')
  await until('no answer', async () => !(await answered()), { everyMs: 20 })
  await node('-6', 'addr', 'add', linkLocal, 'dev', 'eth0', 'nodad')
  await until('an answer', answered, { everyMs: 20 })
})
