/** Three nodes apply a new hold time in turns, and FRR has a route throughout. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { after, before, test } from 'node:test'
import type { TestContext } from 'node:test'
import { systemClock } from '../../../../src/adapters/process/clock.ts'
import type { PeerSettings } from '../../../../src/core/bgp/peer-settings.ts'
import { toSessionState } from '../../../../src/core/bgp/peer-status.ts'
import type { NodeSession } from '../../../../src/core/bgp/peer-status.ts'
import { chooseTurn } from '../../../../src/core/bgp/turns.ts'
import type { Turn } from '../../../../src/core/config/crd/bgp-peer.ts'
import { BgpSessions } from '../../../../src/speaker/bgp/bgp-sessions.ts'
import { startBgpThread } from '../../../../src/speaker/messages/bgp-thread.ts'
import { route, toPeerRoutes } from '../../../fakes/bgp-routes.ts'
import { MemoryLog } from '../../../fakes/memory-log.ts'
import { Router, ensureRouters } from '../../../support/lab/network/routers.ts'
import { reading } from '../../../support/lab/timing/readings.ts'
import { passes, until } from '../../../support/lab/timing/until.ts'
import { createHosts, inNetns, ipv4Of, netnsOf, peerSettings, removeHosts } from './bgp-network.ts'
import { FRR_WITHOUT_BFD } from './router-configs.ts'

const NODES = { w1: 3, w2: 4, w3: 5 }
const VIP = '172.30.0.10'

let router: Router

before(async () => {
  await ensureRouters('frr')
  await createHosts({ router: 1, ...NODES })
  router = await Router.start('frr', netnsOf('router'), FRR_WITHOUT_BFD)
})
after(async () => {
  await router.remove()
  await removeHosts()
})

const nextHops = (count: number) =>
  passes(`${count} next hops`, async () => {
    assert.equal((await router.kernelNextHops(VIP)).length, count)
  })

/** Returns a function that returns the changes of the router's route so far. */
async function monitorRoute(t: TestContext): Promise<() => Promise<string[]>> {
  const monitor = spawn('ip', ['-n', netnsOf('router'), 'monitor', 'route'])
  t.after(() => monitor.kill())
  let output = ''
  monitor.stdout.on('data', (chunk: Buffer) => (output += chunk.toString()))
  // The monitor has all earlier changes once it shows this one.
  const readChanges = async () => {
    const from = output.length
    await until('the monitor', async () => {
      for (const verb of ['add', 'del'])
        await router.run('ip', 'route', verb, 'blackhole', '10.9.9.9')
      return output.includes('10.9.9.9', from)
    })
    return output.split('\n').filter((line) => line.includes(VIP))
  }
  await readChanges()
  return readChanges
}

/** Gives the turns as the controller does. Returns the changes of the route. */
async function shortenHoldTime(t: TestContext, nodes: string[], settings: Partial<PeerSettings>) {
  const peer = peerSettings('router', ipv4Of(1), { families: [4], ...settings })
  const reported = new Map<string, NodeSession>()
  const speakers = nodes.map((node) => {
    const sessions = new BgpSessions({
      clock: systemClock,
      log: new MemoryLog(),
      startThread: (receive) => inNetns(netnsOf(node), () => startBgpThread({ node }, receive)),
      onSessions: ([it]) => it && reported.set(node, { ...toSessionState(it), node }),
    })
    t.after(() => sessions.stop(5000, () => Promise.resolve(false)))
    sessions.setPeers([peer])
    const routes = toPeerRoutes({ router: [route(`${VIP}/32`)] })
    sessions.setRoutes(routes, routes)
    return { node, sessions }
  })
  const allHave = (seconds: number) =>
    reading('sessions', [...reported.values()]).filter((it) => it.holdTimeSeconds === seconds)
      .length === nodes.length
  await until('the first hold time', () => allHave(90))
  await nextHops(nodes.length)

  const readChanges = await monitorRoute(t)
  for (const { sessions } of speakers) sessions.setPeers([{ ...peer, holdTimeMs: 30_000 }])
  let turn: Turn | undefined
  await until('the new hold time', () => {
    turn = chooseTurn(
      turn,
      { sessions: [...reported.values()], restarting: [], isEdited: true },
      Date.now(),
    )
    for (const { node, sessions } of speakers) {
      sessions.setTurns(new Map(turn?.node === node ? [['router', turn]] : []))
    }
    return allHave(30)
  })
  await nextHops(nodes.length)
  const neighbors = await router.run('vtysh', '-c', 'show bgp neighbors json')
  assert.equal(neighbors.match(/"bgpTimerHoldTimeMsecs": ?30000/g)?.length, nodes.length, neighbors)
  return readChanges()
}

test('netns/bgp-edits: the route stays while the sessions restart in turns', async (t) => {
  const changes = await shortenHoldTime(t, Object.keys(NODES), {})
  assert.notDeepEqual(changes, [])
  assert.doesNotMatch(changes.join('\n'), /Deleted/)
})

test('netns/bgp-edits: with graceful restart, the route of a single node stays, too', async (t) => {
  await nextHops(0)
  assert.deepEqual(await shortenHoldTime(t, ['w1'], { gracefulRestart: true }), [])
})
