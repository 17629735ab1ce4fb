/** BFD echo packets between a BGP thread and FRR: both kernels return them. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { toBfdSettings } from '../../../../src/core/bfd/bfd-settings.ts'
import { must } from '../../../../tools/host/processes.ts'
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
import { frrWithBfd } from './router-configs.ts'

const PEER = 'frr'
const NODES = { w1: 3, w2: 4, w3: 5 }
/** Slow enough for a busy machine. */
const INTERVAL_MS = 300
const speakers: BgpSpeaker[] = []
let router: Router

const inHost = (host: string, ...argv: string[]) =>
  must(['ip', 'netns', 'exec', netnsOf(host), ...argv])
const setForwarding = (host: string, value: 0 | 1) =>
  inHost(host, 'sysctl', '-qw', `net.ipv4.ip_forward=${value}`)

before(async () => {
  await ensureRouters('frr')
  await createHosts({ ...NODES, frr: 101 })
  const echo = ` echo-mode\n  echo-interval ${INTERVAL_MS}\n exit`
  const config = frrWithBfd(INTERVAL_MS).replace(' exit', ` ${echo}`)
  router = await Router.start('frr', netnsOf('frr'), config)
  for (const host of ['w1', 'w3', 'frr']) await setForwarding(host, 1)
})
after(async () => {
  for (const speaker of speakers) await speaker.terminate()
  await router.remove()
  await removeHosts()
})

async function startSpeaker(node: keyof typeof NODES, echoMode = false): Promise<BgpSpeaker> {
  const speaker = new BgpSpeaker(node)
  speakers.push(speaker)
  const profile = { echoMode, echoInterval: INTERVAL_MS, detectMultiplier: 10 }
  const bfd = toBfdSettings(profile, false)
  speaker.setPeers(peerSettings(PEER, ipv4Of(101), { families: [4], gracefulRestart: true, bfd }))
  await until(`BFD of ${node}`, () => speaker.session(PEER)?.isBfdUp)
  return speaker
}

/** Returns what FRR reports of its session with a node. */
async function readSession(node: keyof typeof NODES): Promise<Record<string, unknown>> {
  const read = async (what: string) => {
    const output = await router.run('vtysh', '-c', `show bfd peers ${what}json`)
    const sessions = JSON.parse(output) as Record<string, unknown>[]
    return sessions.find(({ peer }) => peer === ipv4Of(NODES[node]))
  }
  return { ...(await read('')), ...(await read('counters ')) }
}

const problemsOf = (speaker: BgpSpeaker) => speaker.session(PEER)?.problems.join() ?? ''
const downEvents = async (speaker: BgpSpeaker) => (await speaker.view(PEER)).bfd?.downEvents
const assertNeverDown = async (speaker: BgpSpeaker) =>
  assert.equal(await downEvents(speaker), 0, JSON.stringify(speaker.messages))

test('netns/bfd-echo: a node returns the echo packets of the router', async () => {
  const speaker = await startSpeaker('w1')
  await until('echo packets in the interval of the profile', async () => {
    const session = await readSession('w1')
    return (
      session['remote-echo-receive-interval'] === INTERVAL_MS &&
      Number(session['echo-packet-input']) > 10
    )
  })
  await assertNeverDown(speaker)
  assert.equal(problemsOf(speaker), '')

  // The kernel also returns them while the speaker is replaced.
  await until('the session', () => speaker.session(PEER)?.state === 'established')
  await speaker.stop({ isReplaced: true })
  await speaker.terminate()
  const returned = Number((await readSession('w1'))['echo-packet-input'])
  await until('more echo packets', async () => {
    return Number((await readSession('w1'))['echo-packet-input']) > returned + 10
  })
  await startSpeaker('w1')
  const session = await readSession('w1')
  assert.equal(session['session-down'], 0, JSON.stringify(session))
})

test('netns/bfd-echo: a node that does not forward lets the router send none, and keeps the session', async () => {
  const speaker = await startSpeaker('w2')
  await until('the problem', () => /does not return/.test(problemsOf(speaker)))
  await until('the end of the offer', async () => {
    return (await readSession('w2'))['remote-echo-receive-interval'] === 0
  })
  await assertNeverDown(speaker)
})

test('netns/bfd-echo: with echoMode, a node notices that the router does not forward', async () => {
  const speaker = await startSpeaker('w3', true)
  await until('own echo packets', async () => {
    return ((await speaker.view(PEER)).bfd?.echoReceived ?? 0) > 3
  })
  await assertNeverDown(speaker)
  await setForwarding('frr', 0)
  // Perhaps twice: FRR also starts its BFD session again.
  await until('the failure', async () => ((await downEvents(speaker)) ?? 0) > 0)
  // Control packets still arrive.
  await until('the reason', () => {
    const isMissing = /peer does not return echo packets/.test(problemsOf(speaker))
    return isMissing && speaker.session(PEER)?.isBfdUp
  })
})
