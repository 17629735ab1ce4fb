/** Three nodes with kernels of their own (forwarding-network.ts), on each of which the connection filter runs. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, afterEach, before } from 'node:test'
import { fileURLToPath } from 'node:url'
import { connectionFilter } from '../../../../src/adapters/http/connection-filter.ts'
import { localRequest } from '../../../../src/adapters/http/local-request.ts'
import type { Destination } from '../../../../src/core/data-path/rules/test-question.ts'
import type { TestResults } from '../../../../src/core/data-path/rules/network-test.ts'
import { NextHops } from '../../../../src/core/data-path/plan/next-hops.ts'
import { parseIps } from '../../../../src/core/net/ip.ts'
import { parseRange } from '../../../../src/core/net/ip-range.ts'
import { ensureLabPackages } from '../../../../tools/host/packages.ts'
import { run } from '../../../../tools/host/processes.ts'
import { TestRecords } from '../../../fakes/address-records.ts'
import { Running } from '../../../support/lab/clients/running.ts'
import { reading } from '../../../support/lab/timing/readings.ts'
import { until } from '../../../support/lab/timing/until.ts'
import {
  NODES,
  PORT,
  VIPS,
  addressesOf,
  createNetwork,
  exec,
  inHost,
  macOf,
  moveTo,
  removeNetwork,
  startProxies,
} from './forwarding-network.ts'
import type { Node } from './forwarding-network.ts'

const fileOf = (path: string) => fileURLToPath(new URL(path, import.meta.url))
/** An emulated machine gets a bundle, which starts much faster. */
const FILTER = process.env['FILTER_BUNDLE'] ?? fileOf('../../../../src/connection-filter/main.ts')
const CLIENT = fileOf('../../../bench/open-connections-client.ts')

/** Answers HTTP on connections that stay open. */
export const SERVER = `
  const large = Buffer.alloc(200000, 'x')
  const server = require('node:http').createServer(({ url }, response) => {
    response.end(url === '/large' ? large : 'x')
  })
  server.keepAliveTimeout = 0
  const sockets = new Set()
  server.on('connection', (socket) => {
    sockets.add(socket.on('close', () => sockets.delete(socket)))
  })
  process.on('SIGUSR2', () => sockets.forEach((socket) => socket.resetAndDestroy()))
  server.listen(${PORT})
  for (const type of ['udp4', 'udp6']) {
    const socket = require('node:dgram').createSocket({ type, ipv6Only: type === 'udp6' })
    // As the server sees the client: a flow that changes its path gets another port, address or pod.
    socket.on('message', ({ length }, { port, address }) => {
      socket.send([length, process.pid, address, port].join(' '), port, address)
    }).bind(${PORT})
  }`
/** Sends a request on SIGUSR2, and prints the size of the answers. */
const MANUAL_CLIENT = `
  const [host, path] = process.argv.slice(1)
  const socket = require('node:net').connect({ host, port: ${PORT} }, () => console.log('open'))
  let bytes = 0
  socket.on('data', (data) => console.log(bytes += data.length))
  socket.on('error', ({ code }) => console.log(code))
  process.on('SIGUSR2', () => socket.write('GET ' + path + ' HTTP/1.1\\r\\nHost: vip\\r\\n\\r\\n'))`
export const folder = mkdtempSync(join(tmpdir(), 'bellwether-forwarding-'))
export const running = new Set<Running>()
export const start = (host: string, ...argv: string[]): Running => {
  const process = new Running(inHost(host, ...argv))
  running.add(process)
  return process
}

/** Sends a request to the filter of the node. */
export async function send(
  node: Node,
  method: string,
  path: string,
  body?: string,
): Promise<string> {
  const answer = await localRequest({ socketPath: join(folder, node), method, path }, 60_000, body)
  return reading(`${method} ${path} at the filter of ${node}`, answer)
}

export const request = (node: Node, method: string, body?: unknown): Promise<string> =>
  send(node, method, '/forwarding', JSON.stringify(body))

/** Returns the number of connections to the VIPs that the kernel of the node knows. */
export const countConnections = async (node: Node): Promise<number> =>
  Number(await send(node, 'POST', '/connections', Object.values(VIPS).join('\n')))

export const filterOf = (node: Node) => connectionFilter(join(folder, node))

export const testNetwork = (
  node: Node,
  others: readonly string[],
  ports: readonly Destination[] = [],
): Promise<TestResults> => filterOf(node).testNodes(others, ports)

/** Returns the results of a network test from node a to node b, while the switch drops packets with the source of the test. */
export async function testFilteredNetwork(): Promise<unknown> {
  const rules = 'ip saddr 198.18.0.1 drop; ip6 saddr 2001:2::1 drop'
  const hook = 'type filter hook ingress device to-a priority 0'
  await exec('router', 'nft', `table netdev guard { chain port { ${hook}; ${rules}; }; }`)
  try {
    return JSON.parse(await send('a', 'POST', '/test-packets', addressesOf('b').join('\n')))
  } finally {
    await exec('router', 'nft', 'delete table netdev guard')
  }
}

/** `path`: folder with other tools. */
export async function startFilter(node: Node, path = '', program = FILTER): Promise<Running> {
  const environment = ['env', `PATH=${path}:${process.env['PATH']}`]
  const filter = start(node, ...environment, process.execPath, program, join(folder, node))
  await until('the filter', () => request(node, 'GET'), { everyMs: 50 })
  return filter
}

export const filters = new Map<Node, Running>()

/** As on a kernel without a statement. */
const LIMITED_NFT = `#!/bin/sh
case "$*" in *-f*) ;; *) exec NFT "$@" ;; esac
script=$(cat)
case "$script" in *"STATEMENT"*) echo 'Could not process rule: No such file or directory' >&2; exit 1 ;; esac
echo "$script" | NFT "$@"
`

/** Removes all rules. The new filters run on kernels without the statement `missing`, such as `dup to`. */
export async function restartFilters(missing?: string): Promise<void> {
  if (missing !== undefined) {
    const nft = (await exec('a', 'which', 'nft')).trim()
    const script = LIMITED_NFT.replaceAll('NFT', nft).replace('STATEMENT', missing)
    writeFileSync(join(folder, 'nft'), script, { mode: 0o755 })
  }
  for (const node of NODES) {
    await request(node, 'PUT', null)
    await filters.get(node)?.stop()
    filters.set(node, await startFilter(node, missing === undefined ? '' : folder))
  }
}

/** Of each speaker. */
export const histories = new Map<Node, TestRecords>()

const subnets = ['10.98.0.0/24', 'fd98::/64'].flatMap((text) => {
  const parsed = parseRange(text)
  return parsed.ok ? parsed.value : []
})
const ipsOf = (node: string) => parseIps(addressesOf(node as Node))
export const neighborhood = {
  subnets,
  isUsable: () => true,
  addressesOf: ipsOf,
  allAddressesOf: ipsOf,
}

export const hops = new NextHops(neighborhood)

/** What is the same in all tables. */
export const SEGMENT = {
  interfaces: ['eth0'],
  nodes: NODES.map((node) => ({ mac: macOf(node), addresses: addressesOf(node) })),
}

/** `hasDeadline`: false beside a node that confirms nothing. */
export const sendTable = (node: Node, history: TestRecords, hasDeadline = true): Promise<string> =>
  request(node, 'PUT', {
    ...SEGMENT,
    ...history.plan(performance.now(), hops),
    ...(hasDeadline && { hasDeadline }),
  })

/** All speakers learn of the new owner. */
export async function setOwner(owner: Node, hasDeadline = true): Promise<void> {
  for (const [node, history] of histories) {
    history.setOwners(Object.values(VIPS), owner, performance.now())
    await sendTable(node, history, hasDeadline)
  }
}

const pods = new Map<Node, Running>()

/** Otherwise, a pod would not refuse packets of a later client with the same port. */
export async function closePodConnections(): Promise<void> {
  for (const [node, { pid = 0 }] of pods) {
    await until('the pod to close its connections', async () => {
      // A slow pod accepts some of them only after the first signal.
      process.kill(pid, 'SIGUSR2')
      return (await exec(`pod-${node}`, 'ss', '-Htn', 'state', 'established')) === ''
    })
  }
}

/** Starts with that owner, without earlier ones. */
export async function reset(
  owner: Node,
  policy: 'Cluster' | 'Local' = 'Cluster',
  podNodes?: readonly Node[],
): Promise<void> {
  await closePodConnections()
  await startProxies(policy, podNodes)
  for (const node of NODES) histories.set(node, new TestRecords(node))
  await moveTo(owner)
  await setOwner(owner)
}

/** The packets move first: the rules must be there already. */
export async function move(owner: Node): Promise<void> {
  await moveTo(owner)
  await setOwner(owner)
}

/** With a request on each connection every `intervalMs`. */
export async function openConnections(count = 50, intervalMs = 20): Promise<Running> {
  const options = [Object.values(VIPS).join(), `${PORT}`, `${count}`, `${intervalMs}`]
  const client = start('client', process.execPath, CLIENT, ...options)
  await until('all connections', () => client.stdout.includes('open'), { everyMs: 50 })
  return client
}

/** Several requests on each connection. */
export const someRequests = () => new Promise((resolve) => setTimeout(resolve, 300))

/** Creates the nodes, with a filter and a pod on each. */
export async function startNodes(): Promise<void> {
  await ensureLabPackages()
  await createNetwork()
  for (const node of NODES) {
    pods.set(node, start(`pod-${node}`, process.execPath, '-e', SERVER))
    filters.set(node, await startFilter(node))
  }
  for (const node of NODES) {
    const listeners = () => exec(`pod-${node}`, 'ss', '-Hltn')
    await until('the server', async () => (await listeners()) !== '', { everyMs: 50 })
  }
}

export async function removeNodes(): Promise<void> {
  for (const process of running) await process.stop('SIGKILL')
  await removeNetwork()
  rmSync(folder, { recursive: true })
}

/** Of each list in the state of a host. */
const MAX_LINES = 40

/** Declares a hook that prints the connections and counters of these hosts, and the logs of the filters, after a failed test. */
export function printStateOnFailure(hosts: readonly string[] = ['client', ...NODES]): void {
  afterEach(async (t) => {
    if (!('passed' in t) || t.passed) return
    console.error(`State after "${t.name}":`)
    for (const host of hosts) {
      for (const command of ['ss -Htun', 'conntrack -L', 'nft list counters']) {
        const { stdout } = await run(inHost(host, ...command.split(' ')))
        // One line for each counter.
        const lines = stdout.replaceAll(/\n\t(\t|(?=\}))/g, ' ').match(/.+/g) ?? []
        const title = `${host}: ${command} (${lines.length} lines)`
        if (lines.length > 0) console.error([title, ...lines.slice(0, MAX_LINES)].join('\n  '))
      }
    }
    for (const [node, { stdout, stderr }] of filters) {
      const lines = (stdout + stderr).match(/.+/g) ?? []
      console.error([`${node}: log of the filter`, ...lines.slice(-MAX_LINES)].join('\n  '))
    }
  })
}

/** Declares hooks that create the nodes for a test file, and remove them. */
export function createNodes(): void {
  before(startNodes)
  printStateOnFailure()
  after(removeNodes)
}

/** Opens a connection that sends a request on SIGUSR2. */
export async function startManualClient(vip: string, path = '/'): Promise<Running> {
  const client = start('client', process.execPath, '-e', MANUAL_CLIENT, vip, path)
  await until('the connection', () => client.stdout.includes('open'), { everyMs: 50 })
  return client
}

/** Waits for the answer to `GET /large`. */
export async function receivedLargeAnswer(client: Running): Promise<void> {
  const received = () => Number(client.stdout.trim().split('\n').at(-1))
  await until('the large answer', () => received() > 200_000, { timeoutMs: 20_000 })
}
