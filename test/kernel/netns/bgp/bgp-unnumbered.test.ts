/** Unnumbered sessions between BGP threads and FRR, over links without a configured address. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { after, before, test } from 'node:test'
import { toBfdSettings } from '../../../../src/core/bfd/bfd-settings.ts'
import type { PeerSettings } from '../../../../src/speaker/messages/bgp-messages.ts'
import { route } from '../../../fakes/bgp-routes.ts'
import { must } from '../../../../tools/host/processes.ts'
import { isFrr10_3 } from '../../../support/lab/network/frr-release.ts'
import { Router, ensureRouters } from '../../../support/lab/network/routers.ts'
import { passes, until } from '../../../support/lab/timing/until.ts'
import {
  BgpSpeaker,
  createHosts,
  ipv4Of,
  ipv6Of,
  netnsOf,
  peerSettings,
  removeHosts,
} from './bgp-network.ts'

const HOSTS = { w1: 3, w2: 4, frr: 101 }
type Node = 'w1' | 'w2'
/** Interface of the router, and that of the node at the other end. */
const LINKS: readonly (readonly [port: string, node: Node, device: string])[] = [
  ['eth1', 'w1', 'up0'],
  ['eth2', 'w1', 'up1'],
  ['eth3', 'w2', 'up0'],
]
const ROUTER_MAC = '02:00:00:00:00:01'
/** Of the link to w2, beside the link-local addresses. Within the subnet from which the router accepts sessions. */
const SUBNET = { router: 200, node: 201, length: 127 }
const IPV4 = '172.30.0.10/32'
const IPV6 = 'fd00:30::10/128'
// At 100 ms, a busy machine has false alarms.
const BFD = toBfdSettings({ transmitInterval: 300, receiveInterval: 300 }, false)

const CONFIG = readFileSync(
  new URL('../../../../examples/bgp/frr.conf', import.meta.url),
  'utf8',
).replace(
  '! neighbor eth1 interface',
  LINKS.map(([port]) => `neighbor ${port} interface`).join(' peer-group nodes\n '),
)

let router: Router
const speakers = new Map<Node, BgpSpeaker>()

const unnumbered = (name: string, settings: Partial<PeerSettings> = {}) =>
  peerSettings(name, '::', { interface: name, ...settings })

const PEERS: Readonly<Record<Node, readonly PeerSettings[]>> = {
  w1: [unnumbered('up0', { bfd: BFD }), unnumbered('up1', { bfd: BFD })],
  w2: [
    unnumbered('up0', { bfd: BFD, peerAsn: 'external', holdTimeMs: 3000 }),
    peerSettings('same-link', ipv6Of(SUBNET.router), { bfd: BFD }),
    peerSettings('ipv6', ipv6Of(HOSTS.frr), { bfd: BFD }),
    // No kernel module is needed for a device that only takes the place of a VRF.
    peerSettings('vrf', ipv4Of(HOSTS.frr), { bfd: BFD, vrf: 'eth0' }),
  ],
}

function startSpeaker(node: Node): BgpSpeaker {
  const speaker = new BgpSpeaker(node)
  speakers.set(node, speaker)
  speaker.setPeers(...PEERS[node])
  announce(node, IPV4, IPV6)
  return speaker
}

/** Announces the prefixes by all unnumbered sessions of the node. */
function announce(node: Node, ...prefixes: readonly string[]): void {
  const peers = PEERS[node].filter((peer) => peer.interface !== undefined)
  speakers.get(node)?.announce(
    peers.map(({ name }) => name),
    ...prefixes.map((prefix) => route(prefix)),
  )
}

async function linkLocalOf(node: Node, device: string): Promise<string> {
  const show = ['ip', '-n', netnsOf(node), '-j', '-6', 'addr', 'show', device, 'scope', 'link']
  // Addresses with another scope are empty objects.
  const [link] = JSON.parse(await must(show)) as { addr_info: { local?: string }[] }[]
  const found = link?.addr_info.find(({ local }) => local !== undefined)
  return found?.local ?? assert.fail(`no address on ${device}`)
}

/** Waits until the kernel of the router forwards both prefixes to exactly these nodes, over all their links. */
async function usesNodes(...nodes: readonly Node[]): Promise<void> {
  const links = LINKS.filter(([, node]) => nodes.includes(node))
  const expected = await Promise.all(links.map(([, node, device]) => linkLocalOf(node, device)))
  for (const prefix of [IPV4, IPV6]) {
    await passes(`${prefix} by ${nodes.join(' and ') || 'no node'}`, async () => {
      assert.deepEqual(await router.kernelNextHops(prefix), expected.toSorted())
    })
  }
}

/** The router has the same link-local address on all links. */
async function connect([port, node, device]: (typeof LINKS)[number]): Promise<void> {
  const input = `link add ${port} address ${ROUTER_MAC} type veth peer name ${device} netns ${netnsOf(node)}
link set ${port} up`
  await must(['ip', '-n', netnsOf('frr'), '-batch', '-'], { input })
  await must(['ip', '-n', netnsOf(node), 'link', 'set', device, 'up'])
}

before(async () => {
  await ensureRouters('frr')
  await createHosts(HOSTS)
  for (const link of LINKS) await connect(link)
  for (const [host, device, number] of [
    ['frr', 'eth3', SUBNET.router],
    ['w2', 'up0', SUBNET.node],
  ] as const) {
    const address = `${ipv6Of(number)}/${SUBNET.length}`
    await must(['ip', '-n', netnsOf(host), 'addr', 'add', address, 'dev', device, 'nodad'])
  }
  router = await Router.start('frr', netnsOf('frr'), CONFIG)
  startSpeaker('w1')
  startSpeaker('w2')
})
after(async () => {
  for (const speaker of speakers.values()) await speaker.terminate()
  await router.remove()
  await removeHosts()
})

test('netns/bgp-unnumbered: FRR has IPv4 and IPv6 routes to two nodes, over three links', async () => {
  await usesNodes('w1', 'w2')
})

test('netns/bgp-unnumbered: a withdrawn route, and one that is back', async () => {
  await usesNodes('w1', 'w2')
  announce('w1')
  await usesNodes('w2')
  announce('w1', IPV4, IPV6)
  await usesNodes('w1', 'w2')
})

test('netns/bgp-unnumbered: BFD works beside that of other peers, also on the same link, and in the place of a VRF', async () => {
  for (const [node, peers] of Object.entries(PEERS)) {
    for (const { name } of peers) {
      const session = () => speakers.get(node as Node)?.session(name)
      await until(`BFD of ${name} on ${node}`, () => session()?.isBfdUp)
    }
  }
})

test('netns/bgp-unnumbered: a speaker and a router that start again', async () => {
  await usesNodes('w1', 'w2')
  await speakers.get('w1')?.stop()
  await usesNodes('w2')
  await speakers.get('w1')?.terminate()
  startSpeaker('w1')
  await usesNodes('w1', 'w2')
  await router.stop()
  await router.start()
  await usesNodes('w1', 'w2')
})

test('netns/bgp-unnumbered: BFD works on an interface that is created again', async () => {
  const hasBfd = () => speakers.get('w2')?.session('up0')?.isBfdUp
  await until('BFD', hasBfd)
  await must(['ip', '-n', netnsOf('w2'), 'link', 'del', 'up0'])
  await until('the end of BFD', () => !hasBfd())
  await connect(LINKS[2] ?? assert.fail())
  // A fault of FRR 10.3: its zebra ends when an interface is created again. The speaker keeps running.
  if (await isFrr10_3()) await router.stop().then(() => router.start())
  await usesNodes('w1', 'w2')
  await until('BFD again', hasBfd)
})

test('netns/bgp-unnumbered: a router that is replaced, with another link-local address', async () => {
  await usesNodes('w1', 'w2')
  const { open } = (await (speakers.get('w2') ?? assert.fail()).view('up0')).sent
  await router.stop('SIGKILL')
  const input = 'link set eth3 down\nlink set eth3 address 02:00:00:00:00:99\nlink set eth3 up'
  await must(['ip', '-n', netnsOf('frr'), '-batch', '-'], { input })
  await router.start()
  await usesNodes('w1', 'w2')
  const { sent } = await (speakers.get('w2') ?? assert.fail()).view('up0')
  assert.ok(sent.open > open, `${open} before, now ${JSON.stringify(sent)}`)
})

test('netns/bgp-unnumbered: an interface without a router, and one that does not exist, are named', async () => {
  const speaker = speakers.get('w1') ?? assert.fail()
  speaker.setPeers(unnumbered('eth0'), unnumbered('eth9'))
  for (const [peer, expected] of [
    ['eth0', /^no router advertisement on eth0/],
    ['eth9', /^this node has no interface eth9/],
  ] as const) {
    await until(`the error of ${peer}`, () =>
      expected.test(speaker.session(peer)?.lastError?.text ?? ''),
    )
  }
})
