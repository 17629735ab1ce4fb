/**
 * From a lost carrier to the client: a complete speaker on w1, BIRD without a policy, and default timers. w1 has a session on
 * each of its two links, but reaches the pod on w2 only by the link `nodes`.
 */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { createServer } from 'node:http'
import { after, test } from 'node:test'
import type { TestContext } from 'node:test'
import { must } from '../../../../tools/host/processes.ts'
import { route } from '../../../fakes/bgp-routes.ts'
import { Router, ensureRouters } from '../../../support/lab/network/routers.ts'
import { until } from '../../../support/lab/timing/until.ts'
import {
  BgpSpeaker,
  createHosts,
  inNetns,
  ipv4Of,
  netnsOf,
  peerSettings,
  removeHosts,
} from './bgp-network.ts'
import { inNamespace, script } from '../layer2/packet-namespaces.ts'
import { ADDRESS, PEER_ADDRESS, VIP } from '../speaker/speaker-under-test.ts'

const HOSTS = { router: 1, client: 2, w1: 3, w2: 4 }
const ROUTER = ipv4Of(HOSTS.router)
const W2 = ipv4Of(HOSTS.w2)
const POD = '10.244.0.2'
const NEXT_HOPS = [ADDRESS, ipv4Of(HOSTS.w1), W2]
/** The session on the lost link lasts at least 60 s longer. */
const BEFORE_HOLD_TIME = { timeoutMs: 30_000, everyMs: 50 }

const toNeighbor = (ip: string) =>
  `protocol bgp { local as 65000; neighbor ${ip} as 65001; passive on; ipv4 { import all; export none; }; }`
const BIRD = `router id ${ROUTER};
protocol device {}
protocol kernel { ipv4 { export all; }; merge paths on; }
${NEXT_HOPS.map(toNeighbor).join('\n')}
`

const runOn = (host: keyof typeof HOSTS, ...commands: string[]) =>
  must(inNamespace(netnsOf(host), 'sh', '-ec', commands.join('\n')))

async function createNetwork(): Promise<void> {
  await createHosts(HOSTS)
  const forward = 'sysctl -w net.ipv4.ip_forward=1 net.ipv4.conf.all.rp_filter=2'
  await runOn(
    'router',
    `${forward} net.ipv4.fib_multipath_hash_policy=1`,
    'sysctl -w net.ipv4.conf.all.send_redirects=0 net.ipv4.conf.eth0.send_redirects=0',
    `ip link add nodes up type veth peer name nodes netns ${netnsOf('w1')}`,
    `ip addr add ${PEER_ADDRESS}/30 dev nodes`,
    `ip route add ${POD} via ${W2}`,
  )
  await runOn(
    'w1',
    forward,
    `ip addr add ${ADDRESS}/30 dev nodes`,
    'ip link set nodes up',
    `ip route add ${POD} via ${PEER_ADDRESS}`,
    `nft 'table ip proxy {
      chain in { type nat hook prerouting priority -100; ip daddr ${VIP} dnat to ${POD}; }
      chain out { type nat hook postrouting priority 100; ip daddr ${POD} masquerade; }
    }'`,
  )
  await runOn('w2', `ip addr add ${VIP} dev lo`, `ip addr add ${POD} dev lo`)
  for (const host of ['client', 'w2'] as const)
    await runOn(host, `ip route add default via ${ROUTER}`)
}

function startNodes(t: TestContext): void {
  const pod = createServer(({ socket }, response) =>
    response
      .setHeader('connection', 'close')
      .end(socket.localAddress?.endsWith(POD) ? 'w1 ' : 'w2 '),
  )
  inNetns(netnsOf('w2'), () => pod.listen(80))
  t.after(() => void pod.close())
  const w2 = new BgpSpeaker('w2')
  t.after(() => w2.terminate())
  w2.setPeers(peerSettings('router', ROUTER))
  w2.announce(['router'], route(VIP))
  const argv = [
    ...['netns', 'exec', netnsOf('w1'), process.execPath, script('speaker/speaker-process')],
    ...['--namespace=metallb-system', '--node-name=w1', '--pod-name=speaker-1'],
    ...[`--ml-bindaddr=${ADDRESS}`, '--ml-labels=component=speaker', '--failure-detection=steady'],
  ]
  const env = { ...process.env, BGP_PEERS: `${PEER_ADDRESS},${ROUTER}`, POD_NODE: 'w2' }
  const w1 = spawn('ip', argv, { env, stdio: ['ignore', 'ignore', 'inherit'] })
  t.after(() => void w1.kill('SIGKILL'))
}

/** Opens 50 connections, which must all work. Returns the nodes that the router has chosen for them. */
async function connect(): Promise<string[]> {
  const answers = await runOn(
    'client',
    `curl -sS --noproxy '*' --fail-early -m 10 'http://${VIP}/[1-50]'`,
  )
  return [...new Set(answers.trim().split(' '))].sort()
}

after(removeHosts)

test('netns/bgp-step-back: clients avoid a node while it has lost the link to the pod', async (t) => {
  await ensureRouters('bird')
  await createNetwork()
  const router = await Router.start('bird', netnsOf('router'), BIRD)
  t.after(() => router.remove())
  startNodes(t)
  const countNextHops = async () => (await router.kernelNextHops(VIP)).length
  await until('all next hops', async () => (await countNextHops()) === NEXT_HOPS.length)
  assert.deepEqual(await connect(), ['w1', 'w2'])

  await runOn('router', 'ip link set nodes down')
  const cutAt = performance.now()
  await until('the step-back', async () => (await countNextHops()) === 1, BEFORE_HOLD_TIME)
  t.diagnostic(`the router has left w1 out after ${Math.round(performance.now() - cutAt)} ms`)
  assert.deepEqual(await connect(), ['w2'])
  const paths = await router.paths(`${VIP}/32`)
  assert.equal(paths.length, 2, `w1 must keep its route: ${JSON.stringify(paths)}`)

  await runOn('router', 'ip link set nodes up')
  await until('connections through w1', async () => (await connect()).includes('w1'))
})
