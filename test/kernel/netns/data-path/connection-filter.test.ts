/**
 * The connection filter with nft and conntrack in three network namespaces:
 *
 *   client ── node: forwards a VIP alternately to a dead endpoint and a live one, as kube-proxy ── live
 */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, afterEach, before, beforeEach, test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { localRequest } from '../../../../src/adapters/http/local-request.ts'
import { ensureLabPackages } from '../../../../tools/host/packages.ts'
import { must, run } from '../../../../tools/host/processes.ts'
import { until } from '../../../support/lab/timing/until.ts'
import { addNetworkNamespace } from '../../../support/lab/network/network-namespace.ts'

const CLIENT = `bwf-client-${process.pid}`
const NODE = `bwf-node-${process.pid}`
const LIVE = `bwf-live-${process.pid}`
const NAMESPACES = [CLIENT, NODE, LIVE]
const FILTER = fileURLToPath(new URL('../../../../src/connection-filter/main.ts', import.meta.url))

const FAMILIES = [
  { ip: 'ip', vip: '10.99.9.9', url: 'http://10.99.9.9/', live: '10.99.2.2', dead: '10.99.2.3' },
  { ip: 'ip6', vip: 'fd99:9::9', url: 'http://[fd99:9::9]/', live: 'fd99:2::2', dead: 'fd99:2::3' },
] as const

/** The dead endpoint gets the first connection. */
const PROXY = FAMILIES.map(
  ({ ip, vip, live, dead }) => `
    table ${ip} proxy {
      chain services {
        type nat hook prerouting priority -100
        ${ip} daddr ${vip} dnat to numgen inc mod 2 map { 0 : ${dead}, 1 : ${live} }
      }
      chain masquerading {
        type nat hook postrouting priority 100
        masquerade
      }
    }`,
).join('\n')

/** Answers TCP and UDP on port 80. */
const SERVER = `
  require('node:http').createServer((_, response) => response.end()).listen(80)
  for (const type of ['udp4', 'udp6']) {
    const socket = require('node:dgram').createSocket({ type, ipv6Only: type === 'udp6' })
    socket.on('message', (message, { port, address }) => socket.send(message, port, address)).bind(80)
  }`
/** Sends a datagram every 100 ms from the same port until there is a reply. */
const UDP_CLIENT = `
  const [address] = process.argv.slice(1)
  const socket = require('node:dgram').createSocket(address.includes(':') ? 'udp6' : 'udp4')
  socket.on('message', () => process.exit())
  socket.bind(4000, () => setInterval(() => socket.send('?', 80, address), 100))`

const inNamespace = (name: string, ...argv: string[]): string[] => [
  'nsenter',
  `--net=/var/run/netns/${name}`,
  ...argv,
]

const children = new Set<ChildProcess>()

function start(namespace: string, ...args: string[]): ChildProcess {
  const [file = '', ...rest] = inNamespace(namespace, process.execPath, ...args)
  const child = spawn(file, rest, { stdio: ['ignore', 'ignore', 'inherit'] })
  children.add(child)
  return child
}

async function kill(child: ChildProcess, signal: NodeJS.Signals = 'SIGKILL'): Promise<void> {
  if (child.exitCode === null && child.signalCode === null) {
    child.kill(signal)
    await once(child, 'exit')
  }
  children.delete(child)
}

let folder = ''
const socketPath = () => join(folder, 'filter.sock')
const setAddresses = async (...addresses: string[]): Promise<number> => {
  const options = { socketPath: socketPath(), method: 'PUT' }
  return Number(await localRequest(options, 5000, addresses.join('\n')))
}

async function startFilter(): Promise<ChildProcess> {
  rmSync(socketPath(), { force: true })
  const child = start(NODE, FILTER, socketPath())
  const isListening = () =>
    localRequest({ socketPath: socketPath(), method: 'GET', path: '/unknown' }, 5000).catch(
      (error: Error) => error.message.includes('no such request'),
    )
  await until('the filter', async () => (await isListening()) === true, { everyMs: 50 })
  return child
}

/** For the message of an assertion. */
const listConntrack = () => must(inNamespace(NODE, 'conntrack', '-L'))

/** Returns whether a connection is established within `seconds`. */
async function connect(url: string, seconds: number): Promise<boolean> {
  const argv = ['curl', '-gso', '/dev/null', '--max-time', `${seconds}`, url]
  return (await run(inNamespace(CLIENT, ...argv))).code === 0
}

const removeNamespaces = async () => {
  for (const name of NAMESPACES) await run(['ip', 'netns', 'del', name])
}

before(async () => {
  await ensureLabPackages()
  folder = mkdtempSync(join(tmpdir(), 'bellwether-filter-'))
  for (const name of NAMESPACES) await addNetworkNamespace(name)
  for (const [i, name] of [
    [1, CLIENT],
    [2, LIVE],
  ] as const) {
    const device = `eth${i}`
    const peer = ['peer', 'name', 'eth0', 'netns', name]
    await must(['ip', '-n', NODE, 'link', 'add', device, 'type', 'veth', ...peer])
    for (const [namespace, dev, last] of [
      [NODE, device, 1],
      [name, 'eth0', 2],
    ] as const) {
      const ip = ['ip', '-n', namespace]
      await must([...ip, 'addr', 'add', `10.99.${i}.${last}/24`, 'dev', dev])
      await must([...ip, 'addr', 'add', `fd99:${i}::${last}/64`, 'dev', dev, 'nodad'])
      await must([...ip, 'link', 'set', dev, 'up'])
    }
    await must(['ip', '-n', name, 'route', 'add', 'default', 'via', `10.99.${i}.1`])
    await must(['ip', '-n', name, '-6', 'route', 'add', 'default', 'via', `fd99:${i}::1`])
  }
  // Without these entries, the kernel of the node would report after 3 s that the host is unreachable.
  for (const { dead } of FAMILIES) {
    const neighbor = [dead, 'lladdr', '02:00:00:00:99:03', 'dev', 'eth2']
    await must(['ip', '-n', NODE, 'neighbor', 'add', ...neighbor])
  }
  const forwarding = ['net.ipv4.ip_forward=1', 'net.ipv6.conf.all.forwarding=1']
  await must(inNamespace(NODE, 'sysctl', '-qw', ...forwarding))
  start(LIVE, '-e', SERVER)
  await until('the server', async () => {
    const argv = ['curl', '-so', '/dev/null', 'http://10.99.2.2/']
    return (await run(inNamespace(CLIENT, ...argv))).code === 0
  })
})

beforeEach(async () => {
  await must(inNamespace(NODE, 'nft', 'flush', 'ruleset'))
  await must(inNamespace(NODE, 'conntrack', '-F'))
  await must(inNamespace(NODE, 'nft', '-f', '-'), { input: PROXY })
})

let filter: ChildProcess | undefined
afterEach(async () => {
  if (filter) await kill(filter)
  filter = undefined
})

after(async () => {
  for (const child of children) await kill(child)
  await removeNamespaces()
  rmSync(folder, { recursive: true, force: true })
})

async function checkConnections({ url, dead }: { url: string; dead: string }): Promise<void> {
  assert.deepEqual(
    [await connect(url, 1.5), await connect(url, 10)],
    [false, true],
    await listConntrack(),
  )
  filter = await startFilter()
  await setAddresses(dead)
  assert.deepEqual(
    [await connect(url, 10), await connect(url, 10)],
    [true, true],
    await listConntrack(),
  )
  assert.ok((await setAddresses(dead)) >= 1, `no packet is counted\n${await table()}`)
  // Without the filter, every second connection fails again.
  await setAddresses()
  assert.equal((await connect(url, 1.5)) && (await connect(url, 1.5)), false, await listConntrack())
}

for (const family of FAMILIES) {
  const { ip, vip, url, dead } = family
  test(`netns/connection-filter: connections by ${ip} reach the live endpoint only with the filter`, () =>
    checkConnections(family))

  test(`netns/connection-filter: connections by ${ip} that began before the filter recover`, async () => {
    filter = await startFilter()
    const tcp = connect(url, 20)
    await until('the TCP entry', async () => {
      const argv = ['conntrack', '-L', '--reply-src', dead]
      return (await must(inNamespace(NODE, ...argv))).includes('UNREPLIED')
    })
    await setAddresses(dead)
    assert.equal(await tcp, true, await listConntrack())
  })

  test(`netns/connection-filter: datagrams by ${ip} from the same port reach the live endpoint`, async () => {
    filter = await startFilter()
    const udp = start(CLIENT, '-e', UDP_CLIENT, vip)
    const exit = once(udp, 'exit')
    await until('the UDP entry', async () => {
      const argv = ['conntrack', '-L', '-p', 'udp', '--reply-src', dead]
      return (await must(inNamespace(NODE, ...argv))).includes('UNREPLIED')
    })
    await setAddresses(dead)
    const [code] = (await exit) as [number | null]
    children.delete(udp)
    assert.equal(code, 0)
  })
}

/** Rules and names as those of kube-proxy in mode `nftables`. The dead endpoint gets the first client. */
const AFFINITY_PROXY = (() => {
  const [{ vip, dead, live }] = FAMILIES
  const [ofDead, ofLive] = [dead, live].map((ip) => `GTK6MW7G-default/web/tcp/http__${ip}/80`)
  const endpoint = (name = '', ip = '') => `
      set affinity-${name} { type ipv4_addr; flags dynamic,timeout; timeout 10800s; }
      chain endpoint-${name} {
        update @affinity-${name} { ip saddr }
        dnat to ${ip}
      }`
  return `
    table ip kube-proxy {
      ${endpoint(ofDead, dead)}
      ${endpoint(ofLive, live)}
      chain service {
        ip saddr @affinity-${ofDead} goto endpoint-${ofDead}
        ip saddr @affinity-${ofLive} goto endpoint-${ofLive}
        numgen inc mod 2 vmap { 0 : goto endpoint-${ofDead}, 1 : goto endpoint-${ofLive} }
      }
      chain services {
        type nat hook prerouting priority -100
        ip daddr ${vip} goto service
      }
    }`
})()

test('netns/connection-filter: a client with session affinity to the dead endpoint reaches the live one', async () => {
  const [{ url, dead }] = FAMILIES
  await must(inNamespace(NODE, 'nft', 'delete', 'table', 'ip', 'proxy'))
  await must(inNamespace(NODE, 'nft', '-f', '-'), { input: AFFINITY_PROXY })
  assert.deepEqual(
    [await connect(url, 1.5), await connect(url, 1.5)],
    [false, false],
    await listConntrack(),
  )
  filter = await startFilter()
  await setAddresses(dead)
  assert.equal(await connect(url, 10), true, await listConntrack())
})

const table = async (): Promise<string> => {
  const list = (family: string) =>
    run(inNamespace(NODE, 'nft', 'list', 'table', family, 'bellwether'))
  const tables = await Promise.all(['ip', 'ip6'].map(list))
  return tables.map(({ stdout }) => stdout.replace(/^table \S+ bellwether {\n}\n/, '')).join('')
}

test('netns/connection-filter: addresses outlast a crash of the filter, and expire without a speaker', async () => {
  const { dead } = FAMILIES[0]
  filter = await startFilter()
  await setAddresses(dead)
  await kill(filter)
  assert.match(await table(), RegExp(dead))
  filter = await startFilter()
  assert.match(await table(), RegExp(dead))
  await setAddresses(dead, 'fd99:2::3')
  assert.match(await table(), /10\.99\.2\.3 timeout 15s.*fd99:2::3 timeout 15s/s)
  await until('the addresses to expire', async () => !(await table()).includes(dead), {
    timeoutMs: 30_000,
  })
})

test('netns/connection-filter: leaves no table behind when it stops, or when no node is dead', async () => {
  filter = await startFilter()
  await setAddresses(FAMILIES[0].dead)
  await setAddresses()
  assert.equal(await table(), '')
  await setAddresses(FAMILIES[0].dead)
  await kill(filter, 'SIGTERM')
  assert.equal(await table(), '')
})

test('netns/connection-filter: leaves out text that is not an address', async () => {
  filter = await startFilter()
  await setAddresses('10.0.0.1 }; flush ruleset', '010.244.1.9', FAMILIES[0].dead)
  assert.deepEqual((await table()).match(/[\d.]+(?= timeout)/g), [FAMILIES[0].dead])
})

/** Rules as kube-proxy writes them in mode `iptables`. Last test of the file: they stay. */
test('netns/connection-filter: works also with NAT by iptables', async () => {
  const [family] = FAMILIES
  const { vip, dead, live } = family
  await must(inNamespace(NODE, 'nft', 'flush', 'ruleset'))
  const rule = (...args: string[]) =>
    must(inNamespace(NODE, 'iptables', '-t', 'nat', '-A', ...args))
  const everySecond = ['-m', 'statistic', '--mode', 'nth', '--every', '2', '--packet', '0']
  await rule('PREROUTING', '-d', vip, ...everySecond, '-j', 'DNAT', '--to-destination', dead)
  await rule('PREROUTING', '-d', vip, '-j', 'DNAT', '--to-destination', live)
  await rule('POSTROUTING', '-j', 'MASQUERADE')
  await checkConnections(family)
})
