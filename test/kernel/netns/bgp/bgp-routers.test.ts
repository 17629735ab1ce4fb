/** BGP threads of three nodes with FRR, BIRD and GoBGP, which have the configurations of docs/bgp.md. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { after, before, test } from 'node:test'
import type { PeerSettings } from '../../../../src/speaker/messages/bgp-messages.ts'
import { route } from '../../../fakes/bgp-routes.ts'
import { must } from '../../../../tools/host/processes.ts'
import { Router, ensureRouters } from '../../../support/lab/network/routers.ts'
import type { RouterKind } from '../../../support/lab/network/routers.ts'
import { passes, until } from '../../../support/lab/timing/until.ts'
import {
  BgpSpeaker,
  createHosts,
  ipv4Of,
  ipv6Of,
  netnsOf,
  peerSettings,
  removeHosts,
  setPort,
} from './bgp-network.ts'

const NODES = { w1: 3, w2: 4, w3: 5 }
const ROUTERS = { frr: 101, bird: 102, gobgp: 103 }
const CONFIGS = { frr: 'frr.conf', bird: 'bird.conf', gobgp: 'gobgpd.toml' }
/** Otherwise FRR asks for all routes again 5 s after its start, while a test counts the messages. */
const NO_LATE_REFRESH = 'bgp route-map delay-timer 0\n'
const KINDS = Object.keys(ROUTERS) as RouterKind[]

const IPV4 = '172.30.0.10/32'
const IPV6 = 'fd00:30::10/128'
const AGGREGATE = '172.30.0.128/26'

const routers = new Map<RouterKind, Router>()
const speakers: BgpSpeaker[] = []

/** Sessions of each node with a router: one per family, or both families over one. */
const SESSIONS: readonly ((kind: RouterKind) => PeerSettings[])[] = [
  (kind) => [
    peerSettings(`${kind}-4`, ipv4Of(ROUTERS[kind]), { families: [4] }),
    peerSettings(`${kind}-6`, ipv6Of(ROUTERS[kind]), { families: [6] }),
  ],
  (kind) => [peerSettings(kind, ipv4Of(ROUTERS[kind]), { families: [4, 6] })],
  (kind) => [peerSettings(kind, ipv6Of(ROUTERS[kind]), { families: [4, 6] })],
]

const peersOf = (node: number): PeerSettings[] =>
  KINDS.flatMap((kind) => SESSIONS[node]?.(kind) ?? [])

before(async () => {
  await ensureRouters(...KINDS)
  await createHosts({ ...NODES, ...ROUTERS })
  await Promise.all(
    KINDS.map(async (kind) => {
      const file = new URL(`../../../../examples/bgp/${CONFIGS[kind]}`, import.meta.url)
      const config = (kind === 'frr' ? NO_LATE_REFRESH : '') + readFileSync(file, 'utf8')
      routers.set(kind, await Router.start(kind, netnsOf(kind), config))
    }),
  )
  for (const [i, node] of Object.keys(NODES).entries()) {
    const speaker = new BgpSpeaker(node)
    speakers.push(speaker)
    speaker.setPeers(...peersOf(i))
  }
})
after(async () => {
  for (const speaker of speakers) await speaker.terminate()
  for (const router of routers.values()) await router.remove()
  await removeHosts()
})

const router = (kind: RouterKind): Router => routers.get(kind) ?? assert.fail(`no ${kind}`)

const announce = (node: number, ...routes: Parameters<typeof route>[]): void =>
  speakers[node]?.announce(
    peersOf(node).map(({ name }) => name),
    ...routes.map((it) => route(...it)),
  )

const COMMUNITIES = { communities: [65000 * 65536 + 1], largeCommunities: [[65000, 1, 2]] } as const
const ROUTES: Parameters<typeof route>[] = [[IPV4], [IPV6], [AGGREGATE, COMMUNITIES]]

const nextHopsOf = async (kind: RouterKind, prefix: string): Promise<string[]> =>
  (await router(kind).paths(prefix)).map(({ nextHop }) => nextHop)

/** Waits until a router uses exactly these next hops, in the kernel's table, too. */
const usesNextHops = (kind: RouterKind, prefix: string, nextHops: readonly string[]) =>
  passes(`${nextHops.length} next hops of ${prefix} in ${kind}`, async () => {
    assert.deepEqual(await nextHopsOf(kind, prefix), nextHops)
    // GoBGP alone writes no routes to the kernel.
    if (kind !== 'gobgp') assert.deepEqual(await router(kind).kernelNextHops(prefix), nextHops)
  })

const nodeAddresses = Object.values(NODES)

for (const kind of KINDS) {
  test(`netns/bgp-routers: ${kind} has each route with the next hops of three nodes`, async () => {
    for (const i of speakers.keys()) announce(i, ...ROUTES)
    await usesNextHops(kind, IPV4, nodeAddresses.map(ipv4Of))
    await usesNextHops(kind, IPV6, nodeAddresses.map(ipv6Of))
    await usesNextHops(kind, AGGREGATE, nodeAddresses.map(ipv4Of))
    assert.deepEqual((await router(kind).paths(AGGREGATE))[0], {
      nextHop: ipv4Of(NODES.w1),
      asPath: '65001',
      localPref: undefined,
      communities: ['65000:1'],
      largeCommunities: ['65000:1:2'],
    })
  })
}

/** All nodes announce all routes, and all routers use them. */
async function announceAll(): Promise<void> {
  for (const i of speakers.keys()) announce(i, ...ROUTES)
  for (const kind of KINDS) {
    await usesNextHops(kind, IPV4, nodeAddresses.map(ipv4Of))
    await usesNextHops(kind, IPV6, nodeAddresses.map(ipv6Of))
  }
}

/** Returns the number of OPEN messages that each session has sent. */
const countSessions = () =>
  Promise.all(
    speakers.flatMap((speaker, i) =>
      peersOf(i).map(async ({ name }) => [i, name, (await speaker.view(name)).sent.open]),
    ),
  )

test('netns/bgp-routers: a changed and a withdrawn route reset no session', async () => {
  await announceAll()
  const before = await countSessions()
  announce(0, [IPV4, COMMUNITIES], [IPV6])
  announce(1, [IPV4])
  for (const kind of KINDS) {
    await usesNextHops(kind, AGGREGATE, [ipv4Of(NODES.w3)])
    await usesNextHops(kind, IPV6, [NODES.w1, NODES.w3].map(ipv6Of))
    await usesNextHops(kind, IPV4, nodeAddresses.map(ipv4Of))
    await passes('the community', async () => {
      const paths = await router(kind).paths(IPV4)
      assert.deepEqual(
        paths.map(({ communities }) => communities),
        [['65000:1'], [], []],
      )
    })
  }
  assert.deepEqual(await countSessions(), before)
})

test('netns/bgp-routers: a node with asPathPrepend gets traffic only when no other is left', async () => {
  const backup = ipv4Of(NODES.w1)
  for (const i of speakers.keys()) announce(i, [IPV4, i === 0 ? { asPathPrepend: 2 } : {}])
  for (const kind of ['frr', 'bird'] as const) {
    await passes(`the other nodes in ${kind}`, async () => {
      assert.deepEqual(await router(kind).kernelNextHops(IPV4), [NODES.w2, NODES.w3].map(ipv4Of))
    })
  }
  announce(1)
  announce(2)
  for (const kind of KINDS) {
    await usesNextHops(kind, IPV4, [backup])
    await passes('the longer path', async () => {
      assert.equal((await router(kind).paths(IPV4))[0]?.asPath, '65001 65001 65001')
    })
  }
})

test('netns/bgp-routers: FRR and BIRD use other nodes before a route is withdrawn', async () => {
  for (const i of speakers.keys()) announce(i, [IPV4, i === 0 ? { isLeaving: true } : {}], [IPV6])
  for (const kind of ['frr', 'bird'] as const) {
    await passes(`the other nodes in ${kind}`, async () => {
      const others = [NODES.w2, NODES.w3].map(ipv4Of)
      assert.deepEqual(await router(kind).kernelNextHops(IPV4), others)
      assert.equal((await nextHopsOf(kind, IPV4)).length, 3)
    })
  }
})

let hasShortHoldTime = false

/** Restarts the routers, and waits for all routes. The new sessions have a hold time of 3 s. */
async function restartRouters(): Promise<void> {
  for (const [i, speaker] of speakers.entries()) {
    speaker.setPeers(...peersOf(i).map((peer) => ({ ...peer, holdTimeMs: 3000 })))
  }
  await announceAll()
  await Promise.all(
    KINDS.map(async (kind) => {
      await router(kind).stop()
      await router(kind).start()
      await usesNextHops(kind, IPV4, nodeAddresses.map(ipv4Of))
      await usesNextHops(kind, IPV6, nodeAddresses.map(ipv6Of))
    }),
  )
  hasShortHoldTime = true
}

const announceWithShortHoldTime = () => (hasShortHoldTime ? announceAll() : restartRouters())

test('netns/bgp-routers: all routes are back after a restart of the router', restartRouters)

/** Less than routers wait after an error unless they are configured otherwise: BIRD 60 s. */
const RECONNECT_MS = 30_000

test('netns/bgp-routers: a node is back soon after an interruption of its link', async () => {
  await announceWithShortHoldTime()
  await setPort(NODES.w1, 'down')
  for (const kind of KINDS) await usesNextHops(kind, IPV4, [NODES.w2, NODES.w3].map(ipv4Of))
  await setPort(NODES.w1, 'up')
  await Promise.all(
    KINDS.map((kind) =>
      until(
        `the session with ${kind}`,
        async () => (await nextHopsOf(kind, IPV4)).includes(ipv4Of(NODES.w1)),
        { timeoutMs: RECONNECT_MS },
      ),
    ),
  )
})

test('netns/bgp-routers: new addresses of a node do not change its next hops', async () => {
  await announceWithShortHoldTime()
  const speaker = speakers[1] ?? assert.fail()
  const countMessages = async () => (await speaker.view('frr')).sent
  const before = await countMessages()
  const addresses = [`${ipv6Of(ROUTERS.bird)}/64`, `${ipv6Of(99)}/64`]
  await must(['ip', '-n', netnsOf('w2'), '-batch', '-'], {
    input: addresses.map((address) => `addr add ${address} dev eth0`).join('\n'),
  })
  // A keepalive follows each look at the addresses; the kernel checks new ones for up to 2 s.
  await until('some keepalives', async () => {
    return (await countMessages()).keepalive > before.keepalive + 6
  })
  const now = await countMessages()
  assert.equal(now.update, before.update, JSON.stringify({ before, now }))
  await usesNextHops('frr', IPV6, nodeAddresses.map(ipv6Of))
})

test('netns/bgp-routers: a node that stops withdraws its routes', async () => {
  await announceAll()
  await speakers[2]?.stop()
  for (const kind of KINDS) {
    await usesNextHops(kind, IPV4, [NODES.w1, NODES.w2].map(ipv4Of))
    await usesNextHops(kind, IPV6, [NODES.w1, NODES.w2].map(ipv6Of))
  }
})
