/** Checks of the tickle ACKs (core/data-path/rules/tickle-acks.ts), for this kernel and for emulated ones. */
import assert from 'node:assert/strict'
import { closeSync, openSync } from 'node:fs'
import { inspect } from 'node:util'
import koffi from 'koffi'
import { systemClock } from '../../../src/adapters/process/clock.ts'
import { sendAcks } from '../../../src/adapters/sockets/send-acks.ts'
import { numbersOfRound } from '../../../src/core/data-path/rules/tickle-acks.ts'
import { formatIpBytes } from '../../../src/core/net/ip.ts'
import type { Connection } from '../../../src/core/wire/connection-list.ts'
import { Notices } from '../../../src/speaker/data-path/notices.ts'
import { reading } from '../../support/lab/timing/readings.ts'
import { until } from '../../support/lab/timing/until.ts'
import { PORT, exec, hostName, macOf } from '../netns/data-path/forwarding-network.ts'
import type { Node } from '../netns/data-path/forwarding-network.ts'
import { filterOf } from '../netns/data-path/forwarding-nodes.ts'
import { expectAll, openAndMove } from './deadlines.ts'
import type { Scene } from './deadlines.ts'
import type { Network } from './networks.ts'

const setns = koffi.load(null).func('int setns(int fd, int type)') as (
  fd: number,
  type: number,
) => number

/** Returns `sendAcks` of that node: this thread enters its namespace for each call. */
export const sendAcksOn =
  (node: Node): typeof sendAcks =>
  (acks) => {
    const own = openSync('/proc/thread-self/ns/net', 'r')
    const other = openSync(`/run/netns/${hostName(node)}`, 'r')
    try {
      assert.equal(setns(other, 0), 0)
      return sendAcks(acks)
    } finally {
      setns(own, 0)
      for (const fd of [own, other]) closeSync(fd)
    }
  }

/** The speaker of node b stops, and sends its notices to node a. */
export function sendNotices({ vips, addressesOf }: Network): Promise<void> {
  return new Notices({
    ...filterOf('b'),
    clock: systemClock,
    log: { warn: (event, fields) => assert.fail(`${event}: ${inspect(fields)}`) },
    sendAcks: sendAcksOn('b'),
    findAddresses: () => ({ all: new Set(vips), served: [] }),
    isRouted: () => false,
    findNeighbor: (ip) => addressesOf('a')[vips.indexOf(ip)],
  }).sendForAll(systemClock, { isLast: true })
}

/** Returns the connections of that node, as node a has recorded them. */
export const listRecorded = async (node: Node): Promise<Connection[]> =>
  reading(`recorded connections of ${node}`, [
    ...(await filterOf('a').listConnectionsOfNode([macOf(node)])),
  ])

/** Node a forgets the connections of earlier tests, whose ports a client may use again. */
export async function forgetRecorded(): Promise<void> {
  const commands = ['on-other-nodes', 'sampled', 'sequences'].flatMap((set) =>
    ['ip', 'ip6'].map((family) => `flush set ${family} bellwether ${set}`),
  )
  await exec('a', 'nft', commands.join(';'))
}

/** Node a sends one round of ACKs. */
export function sendRound(connections: readonly Connection[], round: number): void {
  const acks = connections.map((connection) => ({
    connection,
    ...numbersOfRound(round, connection.clientSequence),
  }))
  assert.equal(sendAcksOn('a')(acks), acks.length)
}

/**
 * Returns a filter of `ss` for the socket of the client. The port alone is not enough: earlier tests leave connections open, and
 * the kernel may give one of their ports to a connection with another destination.
 */
function socketFilterOf({ address, clientPort }: Connection): string {
  const host = address.length === 4 ? formatIpBytes(address) : `[${formatIpBytes(address)}]`
  return `( dst ${host} and sport = ${clientPort} )`
}

/** Node a sends rounds until the kernel of the client has closed these connections. `onlyRound`: it repeats that one. */
export async function tickleUntilClosed(
  { clientHost }: Network,
  connections: readonly Connection[],
  onlyRound?: number,
): Promise<void> {
  const filter = `dport = ${PORT} and ( ${connections.map(socketFilterOf).join(' or ')} )`
  let round = 0
  const areClosed = async () => {
    sendRound(connections, onlyRound ?? round++)
    return (await exec(clientHost, 'ss', '-Htn', filter)) === ''
  }
  await until('the resets', areClosed, { everyMs: 1200 })
}

/** Node a learns of moved connections by their packets, or by notices. Its ACKs end them only when node b has lost them. */
export async function checkTickles(scene: Scene, client: 'sends' | 'is idle'): Promise<void> {
  await exec('b', 'conntrack', '-F')
  const ask = await openAndMove(scene)
  await forgetRecorded()
  await (client === 'sends' ? expectAll(ask) : sendNotices(scene.network))
  await until('the records', async () => (await listRecorded('b')).length === 2, { everyMs: 50 })
  assert.deepEqual(await listRecorded('c'), [])
  const connections = await listRecorded('b')
  for (const round of [0, 1, 2, 3]) sendRound(connections, round)
  await expectAll(ask)
  await exec('b', 'conntrack', '-F')
  await tickleUntilClosed(scene.network, connections)
  await expectAll(ask, 'ECONNRESET')
}
