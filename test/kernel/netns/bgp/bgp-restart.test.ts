/** A client of three nodes behind FRR, while their speakers stop and start again. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { after, before, test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { route } from '../../../fakes/bgp-routes.ts'
import { must } from '../../../../tools/host/processes.ts'
import { HASH_BY_PORTS } from '../../../support/lab/network/gateway-router.ts'
import { Router, ensureRouters } from '../../../support/lab/network/routers.ts'
import { reading } from '../../../support/lab/timing/readings.ts'
import { passes, until } from '../../../support/lab/timing/until.ts'
import {
  BgpSpeaker,
  createHosts,
  ipv4Of,
  netnsOf,
  peerSettings,
  removeHosts,
} from './bgp-network.ts'
import { FRR_WITHOUT_BFD } from './router-configs.ts'

const NODES = { w1: 3, w2: 4, w3: 5 }
const VIP = '172.30.0.10'
const ECHO_PORT = 7
const ECHO_SERVER = `const socket = require('node:dgram').createSocket('udp4')
socket.on('message', (message, { port, address }) => socket.send(message, port, address))
socket.bind(${ECHO_PORT}, '${VIP}')`

const children: ChildProcess[] = []
const speakers = new Map<string, BgpSpeaker>()
let router: Router

const inHost = (host: string, ...argv: string[]) => ['ip', 'netns', 'exec', netnsOf(host), ...argv]
function start(host: string, ...argv: string[]): ChildProcess {
  const [file = '', ...args] = inHost(host, ...argv)
  const child = spawn(file, args, { stdio: ['pipe', 'pipe', 'inherit'] })
  children.push(child)
  return child
}

function startSpeaker(node: string): BgpSpeaker {
  const speaker = new BgpSpeaker(node)
  speakers.set(node, speaker)
  const settings = { families: [4], gracefulRestart: true } as const
  speaker.setPeers(peerSettings('router', ipv4Of(1), settings))
  speaker.announce(['router'], route(`${VIP}/32`))
  return speaker
}

const nextHops = (...nodes: (keyof typeof NODES)[]) =>
  passes(`the route by ${nodes.join(', ')}`, async () => {
    const expected = nodes.map((node) => ipv4Of(NODES[node]))
    assert.deepEqual(await router.kernelNextHops(VIP), expected)
  })

before(async () => {
  await ensureRouters('frr')
  await createHosts({ router: 1, client: 100, ...NODES })
  await must(
    inHost(
      'router',
      'sysctl',
      '-qw',
      ...['net.ipv4.ip_forward=1', ...HASH_BY_PORTS],
      ...['net.ipv4.conf.all.send_redirects=0', 'net.ipv4.conf.eth0.send_redirects=0'],
    ),
  )
  await must(inHost('client', 'ip', 'route', 'add', 'default', 'via', ipv4Of(1)))
  router = await Router.start('frr', netnsOf('router'), FRR_WITHOUT_BFD)
  for (const node of Object.keys(NODES)) {
    await must(inHost(node, 'ip', 'addr', 'add', `${VIP}/32`, 'dev', 'lo'))
    start(node, process.execPath, '-e', ECHO_SERVER)
    startSpeaker(node)
  }
  for (const node of Object.keys(NODES)) {
    const sockets = () => must(inHost(node, 'ss', '-Hlun', `sport = :${ECHO_PORT}`))
    await until(`the server on ${node}`, async () => (await sockets()) !== '')
  }
})
after(async () => {
  for (const child of children) child.kill()
  for (const speaker of speakers.values()) await speaker.terminate()
  await router.remove()
  await removeHosts()
})

/** Sends a packet each 5 ms while `work` runs, and checks that all come back. */
async function withoutLoss(work: () => Promise<void>) {
  const prober = fileURLToPath(
    new URL('../../../support/lab/clients/udp-prober.ts', import.meta.url),
  )
  const child = start('client', process.execPath, prober, VIP, `${ECHO_PORT}`, '5')
  let output = ''
  child.stdout?.on('data', (chunk: Buffer) => (output += chunk.toString()))
  await until('the first packet', () => reading('prober', output).includes('\n'))
  await work()
  const ended = once(child, 'close')
  child.kill()
  await ended
  assert.match(output, /"lost":0}/)
}

test('netns/bgp-restart: no packet is lost while a speaker stops and starts again', async () => {
  await nextHops('w1', 'w2', 'w3')
  await withoutLoss(async () => {
    for (let i = 0; i < 3; i++) {
      const speaker = speakers.get('w1')
      await speaker?.stop()
      await nextHops('w2', 'w3')
      await speaker?.terminate()
      startSpeaker('w1')
      await nextHops('w1', 'w2', 'w3')
    }
  })
})

test('netns/bgp-restart: a rolling update with graceful restart loses no packet and changes no route', async () => {
  await nextHops('w1', 'w2', 'w3')
  const monitor = start('router', 'ip', 'monitor', 'route')
  let changes = ''
  monitor.stdout?.on('data', (chunk: Buffer) => (changes += chunk.toString()))
  await withoutLoss(async () => {
    for (const node of Object.keys(NODES)) {
      const speaker = speakers.get(node)
      await speaker?.stop({ isReplaced: true })
      await speaker?.terminate()
      const next = startSpeaker(node)
      await next.established('router')
      await until('the route', async () => (await next.view('router')).advertisedPrefixes === 1)
    }
  })
  // Open connections stay on their nodes.
  assert.doesNotMatch(changes, new RegExp(VIP))
})
