/** Sends test packets to other nodes, and returns the nodes through which they come back (core/data-path/network-test.ts). */
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { setTimeout as delay } from 'node:timers/promises'
import { findOwnAddress } from '../adapters/sockets/interface-addresses.ts'
import {
  CONTROL_PORTS,
  LIST_RETURNED,
  TEST_PAYLOAD,
  replaceTestedNodes,
} from '../core/data-path/network-test.ts'
import type { TestResults } from '../core/data-path/network-test.ts'
import { parseStoredNumbers } from '../core/data-path/stored-routes.ts'
import type { Marks } from '../core/data-path/tee-rules.ts'
import { formatIp } from '../core/net/ip.ts'
import { runScript, runTool } from './run-tool.ts'

/** A packet can get lost, and a busy node is slow. */
const WAITS_MS = [20, 100, 400]

export async function testNetwork(
  addresses: readonly string[],
  marks?: Marks,
): Promise<TestResults> {
  const nodes = addresses.flatMap((to) => {
    const own = findOwnAddress(to)
    return own ? { from: formatIp(own.address), to } : []
  })
  if (nodes.length === 0) return { reached: [], dropped: [] }
  await runScript(replaceTestedNodes(nodes, marks))
  const families = nodes.map(({ to }) => (to.includes(':') ? 'ip6' : 'ip'))
  const listings = LIST_RETURNED.filter((args) => families.some((it) => args.includes(it)))
  const returned = new Set<number>()
  const isReached = (_: unknown, i: number) => returned.has(i + 1)
  for (const [round, waitMs] of WAITS_MS.entries()) {
    for (const [i, { from, to }] of nodes.entries()) {
      if (returned.has(i + 1)) continue
      // First: rules that are there for the control packet are there for the test packet, too.
      if (round > 0) await send(to, CONTROL_PORTS + i + 1)
      await send(from, i + 1)
    }
    await delay(waitMs)
    const lists = await Promise.all(listings.map((args) => runTool('nft', args)))
    for (const { output } of lists) {
      for (const port of parseStoredNumbers(output)) returned.add(port)
    }
    if (nodes.every(isReached)) break
  }
  const tested = nodes.map(({ to }) => to)
  return {
    reached: tested.filter(isReached),
    dropped: tested.filter((it, i) => !isReached(it, i) && returned.has(CONTROL_PORTS + i + 1)),
  }
}

async function send(address: string, port: number): Promise<void> {
  const socket = createSocket(address.includes(':') ? 'udp6' : 'udp4')
  // A packet that cannot be sent counts as lost.
  socket.on('error', () => undefined)
  socket.send(TEST_PAYLOAD, port, address, () => socket.close())
  await once(socket, 'close')
}
