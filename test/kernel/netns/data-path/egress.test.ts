/** Pods use the address of their Service as source (core/data-path/rules/egress.ts), beside a network plugin that masquerades. */
import assert from 'node:assert/strict'
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, afterEach, before, test } from 'node:test'
import type { EgressSource } from '../../../../src/core/data-path/rules/egress.ts'
import type { Running } from '../../../support/lab/clients/running.ts'
import { stopped } from '../../../support/lab/faults/stopped.ts'
import { until } from '../../../support/lab/timing/until.ts'
import {
  NODES,
  VIPS,
  addressesOf,
  exec,
  hostName,
  inHost,
  ip as runIp,
} from './forwarding-network.ts'
import type { Node } from './forwarding-network.ts'
import {
  filterOf,
  filters,
  folder,
  move,
  printStateOnFailure,
  removeNodes,
  reset,
  send,
  start,
  startFilter,
  startNodes,
} from './forwarding-nodes.ts'
import { must } from '../../../../tools/host/processes.ts'

const FAMILIES = [
  { i: 0, ip: 'ip', vip: VIPS[4], client: '10.97.0.2', pods: ['10.98.1.2', '10.98.2.2'] },
  { i: 1, ip: 'ip6', vip: VIPS[6], client: 'fd97::2', pods: ['fd98:1::2', 'fd98:2::2'] },
] as const
const OTHER_POD = ['10.98.1.3', 'fd98:1::3'] as const
const SECOND_MAC = '02:95:00:00:00:01'
const POD_NETWORKS = {
  ip: ['10.98.1.0/24', '10.98.2.0/24', '10.98.3.0/24'],
  ip6: ['fd98:1::/64', 'fd98:2::/64', 'fd98:3::/64'],
}

/** Answers each packet with the source of the connection. */
const SERVER = `
  require('node:net').createServer((socket) => {
    socket.on('error', () => {}).on('data', () => socket.write(socket.remoteAddress + '\\n'))
  }).listen(81)
  const socket = require('node:dgram').createSocket('udp6')
  socket.on('message', (_, { port, address }) => socket.send(address + '\\n', port, address)).bind(81)`
/** Asks once, and again on SIGUSR2. */
const CLIENT = `
  const [host, localAddress] = process.argv.slice(1)
  const ask = () => socket.write('?')
  const socket = require('node:net').connect({ host, port: 81, localAddress }, ask)
  socket.on('data', (data) => process.stdout.write(data)).on('error', ({ code }) => console.log(code))
  process.on('SIGUSR2', ask)`
const UDP_CLIENT = `
  const [host, localAddress] = process.argv.slice(1)
  const socket = require('node:dgram').createSocket(host.includes(':') ? 'udp6' : 'udp4')
  const ask = () => socket.send('?', 81, host)
  socket.on('message', (data) => process.stdout.write(data)).bind(0, localAddress, ask)
  process.on('SIGUSR2', ask)`

const servers = new Map<string, Running>()
before(async () => {
  await startNodes()
  for (const host of ['client', 'pod-b', 'b']) {
    servers.set(host, start(host, process.execPath, '-e', SERVER))
    const isListening = async () => (await exec(host, 'ss', '-Hltn', 'sport = :81')) !== ''
    await until('the server', isListening, { everyMs: 50 })
  }
  await exec('pod-a', 'ip', 'addr', 'add', `${OTHER_POD[0]}/24`, 'dev', 'eth0')
  await exec('pod-a', 'ip', 'addr', 'add', `${OTHER_POD[1]}/64`, 'dev', 'eth0', 'nodad')
})
printStateOnFailure()
after(removeNodes)

async function answer(client: Running, length = 0): Promise<string> {
  await until('an answer', () => client.stdout.length > length, { everyMs: 50 })
  return client.stdout.slice(length).trim().replace('::ffff:', '')
}

const clients: Running[] = []
const connect = (pod: string, host: string, from: string, code = CLIENT): Running => {
  const client = start(pod, process.execPath, '-e', code, host, from)
  clients.push(client)
  return client
}
afterEach(async () => {
  for (const client of clients.splice(0)) await client.stop()
})

/** Returns the source that the host sees. */
const sourceOf = (pod: string, host: string, from: string): Promise<string> =>
  answer(connect(pod, host, from))

/** Sends on the flow until the host sees this source. */
const untilSource = (client: Running, source: string | undefined) =>
  until(
    `the source ${source}`,
    () => {
      process.kill(client.pid ?? 0, 'SIGUSR2')
      return client.stdout.trim().split('\n').at(-1)?.replace('::ffff:', '') === source
    },
    { everyMs: 50 },
  )

/** `path`: folder with other tools. */
async function restartFilter(path?: string): Promise<Running> {
  // The last request of a speaker that stops. Without it, the filter waits four seconds.
  await filterOf('a').listConnections([], true)
  await filters.get('a')?.stop()
  const filter = await startFilter('a', path)
  filters.set('a', filter)
  return filter
}

const setSources = (
  node: Node,
  sources: readonly Omit<EgressSource, 'interfaces'>[] = [],
  interfaces = ['eth0'],
): Promise<string> => {
  const egress = sources.map((it) => ({ ...it, interfaces }))
  const cluster = [...NODES.flatMap(addressesOf), ...Object.values(POD_NETWORKS).flat()]
  const own = { addresses: Object.values(VIPS), prefixes: [], node: addressesOf(node) }
  const message = { ...own, interfaces: ['eth0'], egress, cluster }
  return send(node, 'PUT', '/own-addresses', JSON.stringify(message))
}

async function resetAll(): Promise<void> {
  await reset('a', 'Local')
  for (const node of NODES) {
    const tables = (['ip', 'ip6'] as const).map(
      (ip) => `table ${ip} plugin {
        chain postrouting {
          type nat hook postrouting priority srcnat
          oifname eth0 ${ip} daddr != { ${POD_NETWORKS[ip].join(', ')} } ct status & dnat == 0 masquerade
        }
      }`,
    )
    await must(inHost(node, 'nft', '-f', '-'), { input: tables.join('\n') })
  }
}

for (const { i, ip, vip, client, pods } of FAMILIES) {
  const [podA, podB] = pods
  const nodeOf = (node: Node) => addressesOf(node)[i]

  test(`netns/egress: only the pods of the Service have its address, and only outside of the cluster, ${ip}`, async () => {
    await resetAll()
    await setSources('a', [{ pod: podA, address: vip }])
    assert.equal(await sourceOf('pod-a', client, podA), vip)
    assert.equal(await sourceOf('pod-a', client, OTHER_POD[i]), nodeOf('a'))
    assert.equal(await sourceOf('pod-a', podB, podA), podA)
    assert.equal(await sourceOf('pod-a', nodeOf('b') ?? '', podA), nodeOf('a'))
  })

  test(`netns/egress: the address moves, and open connections survive, ${ip}`, async () => {
    await resetAll()
    await setSources('a', [{ pod: podA, address: vip }])
    const open = [CLIENT, UDP_CLIENT].map((code) => connect('pod-a', client, podA, code))
    for (const it of open) assert.equal(await answer(it), vip)
    await move('b')
    for (const it of open) {
      const { length } = it.stdout
      process.kill(it.pid ?? 0, 'SIGUSR2')
      assert.equal(await answer(it, length), vip)
    }
    // The speaker on node a has not learned of the move yet.
    assert.equal(await sourceOf('pod-a', client, podA), vip)
    await setSources('a')
    await setSources('b', [{ pod: podB, address: vip }])
    assert.equal(await sourceOf('pod-a', client, podA), nodeOf('a'))
    assert.equal(await sourceOf('pod-b', client, podB), vip)
  })

  test(`netns/egress: a UDP flow from a fixed port follows the source of its pod, also after a restart of the filter, ${ip}`, async () => {
    await resetAll()
    await setSources('a')
    const [flow, tcp] = [connect('pod-a', client, podA, UDP_CLIENT), connect('pod-a', client, podA)]
    for (const it of [flow, tcp]) assert.equal(await answer(it), nodeOf('a'))
    await setSources('a', [{ pod: podA, address: vip }])
    await untilSource(flow, vip)
    await restartFilter()
    await setSources('a')
    await untilSource(flow, nodeOf('a'))
    const { length } = tcp.stdout
    process.kill(tcp.pid ?? 0, 'SIGUSR2')
    assert.equal(await answer(tcp, length), nodeOf('a'))
  })

  test(`netns/egress: a late answer to the former source does not keep a UDP flow there, ${ip}`, async () => {
    await resetAll()
    await setSources('a', [{ pod: podA, address: vip }])
    const flow = connect('pod-a', client, podA, UDP_CLIENT)
    assert.equal(await answer(flow), vip)
    const server = servers.get('client')?.pid
    assert.ok(server !== undefined && flow.pid !== undefined)
    const isQueued = async () =>
      /^UNCONN +[1-9]/.test(await exec('client', 'ss', '-Hlun', 'sport = :81'))
    const entries = () => exec('a', 'conntrack', '-L', '-p', 'udp', '--reply-dst', vip)
    process.kill(server, 'SIGSTOP')
    try {
      await stopped(server)
      process.kill(flow.pid, 'SIGUSR2')
      await until('the request', isQueued, { everyMs: 50 })
      await setSources('a')
      await until('the deletion', async () => (await entries()) === '', { everyMs: 50 })
    } finally {
      process.kill(server, 'SIGCONT')
    }
    // The server answers in order: when this returns, the late answer has passed the node.
    await answer(connect('pod-a', client, OTHER_POD[i], UDP_CLIENT))
    await untilSource(flow, nodeOf('a'))
  })

  test(`netns/egress: a new filter keeps the source, and an invalid entry costs only itself, ${ip}`, async () => {
    await resetAll()
    const source = { pod: podA, address: vip }
    await setSources('a', [{ pod: '010.244.1.9', address: vip }, source])
    await until('the warning', () => filters.get('a')?.stdout.includes('entries-skipped'))
    await restartFilter()
    assert.equal(await sourceOf('pod-a', client, podA), vip)
  })

  test(`netns/egress: an address of a second network is the source only there, ${ip}`, async () => {
    await resetAll()
    const [network, length] = ip === 'ip' ? ['10.95.0.', 24] : ['fd95::', 64]
    const [node, host, address] = [`${network}1`, `${network}2`, `${network}200`]
    const add = (it: string) => `addr add ${it}/${length} dev eth1${ip === 'ip' ? '' : ' nodad'}`
    const link = `link add eth1 type veth peer name eth1 netns ${hostName('client')}`
    await runIp('a', link, `link set eth1 address ${SECOND_MAC} up`, add(node))
    try {
      const neighbor = `neighbor replace ${address} lladdr ${SECOND_MAC} dev eth1 nud permanent`
      await runIp('client', 'link set eth1 up', add(host), neighbor)
      await setSources('a', [{ pod: podA, address }], ['eth1'])
      assert.equal(await sourceOf('pod-a', host, podA), address)
      assert.equal(await sourceOf('pod-a', client, podA), nodeOf('a'))
    } finally {
      await runIp('a', 'link del eth1')
    }
  })
}

test('netns/egress: if conntrack fails, the filter logs it, and tries again with the next message', async () => {
  const [{ vip, client, pods }] = FAMILIES
  const sources = [{ pod: pods[0], address: vip }]
  await resetAll()
  const tools = join(folder, 'tools')
  mkdirSync(tools)
  writeFileSync(join(tools, 'conntrack'), '#!/bin/sh\necho broken; exit 1\n', { mode: 0o755 })
  const filter = await restartFilter(tools)
  const flow = connect('pod-a', client, pods[0], UDP_CLIENT)
  assert.equal(await answer(flow), addressesOf('a')[0])
  await setSources('a', sources)
  await until('the warning', () => /broken.*conntrack-delete-failed/.test(filter.stdout))
  rmSync(tools, { recursive: true })
  await setSources('a', sources)
  await untilSource(flow, vip)
})
