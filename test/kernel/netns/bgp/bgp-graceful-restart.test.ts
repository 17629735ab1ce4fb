/** Routes of a node in real routers while its speaker is replaced, crashes, or stops with the node. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { after, before, test } from 'node:test'
import type { TestContext } from 'node:test'
import { setTimeout } from 'node:timers/promises'
import { formerBfd, toBfdSettings } from '../../../../src/core/bfd/bfd-settings.ts'
import type { PeerSettings } from '../../../../src/speaker/messages/bgp-messages.ts'
import { route } from '../../../fakes/bgp-routes.ts'
import { Router, ensureRouters } from '../../../support/lab/network/routers.ts'
import { until } from '../../../support/lab/timing/until.ts'
import {
  BgpSpeaker,
  createHosts,
  ipv4Of,
  netnsOf,
  peerSettings,
  removeHosts,
} from './bgp-network.ts'
import { BFD_CONFIGS, FRR_WITHOUT_BFD } from './router-configs.ts'

const STABLE = '172.30.0.10'
const REMOVED = '172.30.0.11'
const ROUTERS = { frr: 101, bird: 102 } as const
const KINDS = ['frr', 'bird'] as const

const speakers: BgpSpeaker[] = []

before(async () => {
  await ensureRouters(...KINDS)
  await createHosts({ w1: 3, ...ROUTERS })
})
after(async () => {
  for (const speaker of speakers) await speaker.terminate()
  await removeHosts()
})

async function startRouter(
  t: TestContext,
  kind: keyof typeof ROUTERS,
  config: string,
): Promise<Router> {
  const router = await Router.start(kind, netnsOf(kind), config)
  t.after(() => router.stop().then(() => router.remove()))
  return router
}

function startSpeaker(
  kind: keyof typeof ROUTERS,
  settings: Partial<PeerSettings> = {},
): BgpSpeaker {
  const speaker = new BgpSpeaker('w1')
  speakers.push(speaker)
  const all = { families: [4], gracefulRestart: true, ...settings } as const
  speaker.setPeers(peerSettings(kind, ipv4Of(ROUTERS[kind]), all))
  return speaker
}

/** Records changes of the routes in the kernel of a router. */
function monitorRoutes(t: TestContext, kind: keyof typeof ROUTERS): () => string {
  const monitor = spawn('ip', ['-n', netnsOf(kind), 'monitor', 'route'])
  t.after(() => monitor.kill())
  let changes = ''
  monitor.stdout.on('data', (chunk: Buffer) => (changes += chunk.toString()))
  return () => changes
}

/** Time after which the router expects a failure of the speaker. */
async function detectionMs(router: Router): Promise<number> {
  if (router.kind === 'bird') {
    const output = await router.run('birdc', 'show', 'bfd', 'sessions')
    // Last column, in seconds.
    return 1000 * Number(/ Up .* ([\d.]+)$/m.exec(output)?.[1])
  }
  const output = await router.run('vtysh', '-c', 'show bfd peers json')
  const [session] = JSON.parse(output) as Record<string, number>[]
  return (session?.['remote-transmit-interval'] ?? 0) * (session?.['remote-detect-multiplier'] ?? 0)
}

for (const kind of KINDS) {
  test(`netns/bgp-graceful-restart: ${kind} keeps the routes until the next speaker has sent its own`, async (t) => {
    const router = await startRouter(t, kind, kind === 'frr' ? FRR_WITHOUT_BFD : BFD_CONFIGS.bird)
    const has = (ip: string) => async () => (await router.kernelNextHops(ip)).length === 1
    const hasNot = (ip: string) => async () => (await router.kernelNextHops(ip)).length === 0
    let speaker = startSpeaker(kind)
    speaker.announce([kind], route(`${STABLE}/32`), route(`${REMOVED}/32`))
    await until('both routes', async () => (await has(STABLE)()) && (await has(REMOVED)()))

    const changes = monitorRoutes(t, kind)
    for (const end of [() => speaker.stop({ isReplaced: true }), () => undefined]) {
      await end()
      await speaker.terminate()
      speaker = startSpeaker(kind)
      await speaker.established(kind)
      // The first pass ends after the session is established.
      assert.ok(await has(REMOVED)(), `${changes()}\n${router.log}`)
      speaker.announce([kind], route(`${STABLE}/32`), route(`${REMOVED}/32`))
      await until('the routes', async () => (await speaker.view(kind)).advertisedPrefixes === 2)
    }
    await speaker.stop({ isReplaced: true })
    await speaker.terminate()
    speaker = startSpeaker(kind)
    speaker.announce([kind], route(`${STABLE}/32`))
    await until('the end of the old route', hasNot(REMOVED))

    // The node shuts down.
    assert.doesNotMatch(changes(), new RegExp(`Deleted ${STABLE}`))
    await speaker.stop()
    await until('the withdrawal', hasNot(STABLE))
  })

  test(`netns/bgp-graceful-restart: BFD of ${kind} does not fail while a speaker is replaced, and without a profile`, async (t) => {
    const router = await startRouter(t, kind, BFD_CONFIGS[kind])
    // With less, a busy machine has false alarms.
    const profile = { transmitInterval: 1000, receiveInterval: 1000, detectMultiplier: 5 }
    const bfd = toBfdSettings(profile, false)
    const start = async () => {
      const speaker = startSpeaker(kind, { bfd })
      speaker.announce([kind], route(`${STABLE}/32`))
      await until('BFD and the route', async () => {
        const { advertisedPrefixes } = await speaker.view(kind)
        return speaker.session(kind)?.isBfdUp && advertisedPrefixes === 1
      })
      return speaker
    }
    let speaker = await start()
    await until('the route', async () => {
      return (await router.kernelNextHops(STABLE)).length === 1
    })
    const changes = monitorRoutes(t, kind)
    await speaker.stop({ isReplaced: true })
    await speaker.terminate()
    // Longer than the detection time.
    await setTimeout((bfd.detectMultiplier + 1) * bfd.receiveMs)
    speaker = await start()

    await speaker.stop({ isReplaced: true })
    await speaker.terminate()
    const former = formerBfd(false)
    speaker = startSpeaker(kind, { bfd: former })
    speaker.announce([kind], route(`${STABLE}/32`))
    const expectedMs = former.transmitMs * former.detectMultiplier
    await until('BFD of the next speaker', async () => (await detectionMs(router)) === expectedMs)
    assert.doesNotMatch(changes(), new RegExp(STABLE))
    await speaker.stop()
  })
}
