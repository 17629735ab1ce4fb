/** Checks of the deadline for moved connections (core/data-path/rules/deadline.ts), for this kernel and for emulated ones. */
import assert from 'node:assert/strict'
import { forwardingCounters } from '../../../src/core/data-path/forwarding-state.ts'
import { until } from '../../support/lab/timing/until.ts'
import { NODES, PORT, exec, macOf } from '../netns/data-path/forwarding-network.ts'
import type { Node } from '../netns/data-path/forwarding-network.ts'
import { send, testNetwork } from '../netns/data-path/forwarding-nodes.ts'
import type { Ask, Clients } from './clients.ts'
import type { Network } from './networks.ts'
import type { Speakers } from './speakers.ts'

const FAMILIES = ['ip', 'ip6']

/** `search`: the addresses are announced by BGP. `likely`: the same, and the nodes have a list of likely nodes. */
export type Mode = 'layer 2' | 'search' | 'likely'

export interface Scene {
  readonly mode: Mode
  readonly network: Network
  readonly speakers: Speakers
  /** They wait for longer than any deadline. */
  readonly clients: Clients
}

export const readCounters = async (node: Node) =>
  forwardingCounters.parse(JSON.parse(await send(node, 'GET', '/counters')))

/** Returns the number of elements in both families. */
export async function countElements(node: Node, set: string): Promise<number> {
  let count = 0
  for (const family of FAMILIES) {
    const text = await exec(node, 'nft', `list set ${family} bellwether ${set}`)
    count += text.match(/expires/g)?.length ?? 0
  }
  return count
}

/** Has the effect of 10 s in which no confirmation comes. */
export const passDeadlines = (node: Node): Promise<string> =>
  exec(node, 'nft', FAMILIES.map((it) => `flush set ${it} bellwether in-time`).join(';'))

export async function expectAll(ask: Ask, reply = 'answered'): Promise<void> {
  assert.deepEqual([...new Set(await ask())], [reply])
}

/** Opens `count` connections to each address on node b, and moves the addresses to node a. */
export async function openAndMove(
  { mode, network, speakers, clients }: Scene,
  count = 1,
): Promise<Ask> {
  await (mode === 'layer 2' ? speakers.setOwner('b') : speakers.routeTo('b'))
  if (mode !== 'layer 2') await speakers.startSearch(network, mode === 'likely')
  const hosts = network.vips.flatMap((vip) => Array<string>(count).fill(vip))
  const ask = clients.open(hosts.map((host) => ({ host, protocol: 'tcp' })))
  await expectAll(ask)
  await (mode === 'layer 2' ? speakers.setOwner('a') : speakers.routeTo('a'))
  return ask
}

/** The connections must be reset once their deadlines have passed. */
export async function expectResets(ask: Ask): Promise<void> {
  const { overdue } = await readCounters('a')
  const resets = expectAll(ask, 'ECONNRESET')
  await until('the deadlines', async () => (await countElements('a', 'awaited')) >= 2, {
    everyMs: 100,
  })
  await passDeadlines('a')
  await resets
  const counters = await readCounters('a')
  assert.ok(counters.overdue > overdue, `${overdue} before, now ${JSON.stringify(counters)}`)
}

/** A firewall of node b drops what other nodes pass to the Service; by default, before our rules. */
export async function withFirewall(
  work: () => Promise<void>,
  hook = 'prerouting priority raw',
): Promise<void> {
  const rule = `ether saddr { ${NODES.map(macOf).join(', ')} } tcp dport ${PORT} counter drop`
  await exec('b', 'nft', `table inet wall { chain wall { type filter hook ${hook}; ${rule}; }; }`)
  try {
    await work()
  } finally {
    await exec('b', 'nft', 'delete table inet wall')
  }
}

/** Returns the packets that this firewall has dropped. */
export const countDropped = async (): Promise<number> =>
  Number(/packets (\d+)/.exec(await exec('b', 'nft', 'list table inet wall'))?.[1])

/** Moved connections survive their deadline. Behind a firewall they are reset, and the network test shows the node. */
export async function checkDeadline(scene: Scene): Promise<void> {
  const { addressesOf, vips } = scene.network
  const others = [...addressesOf('b'), ...addressesOf('c')]
  const ask = await openAndMove(scene)
  await expectAll(ask)
  await until('the confirmations', async () => (await countElements('a', 'in-time')) === 0, {
    everyMs: 100,
  })
  await expectAll(ask)
  const findReached = async (port: number) => {
    const servicePorts = vips.map((ip) => ({ ip, port }))
    return (await testNetwork('a', others, servicePorts)).reached
  }
  await withFirewall(async () => {
    await expectResets(ask)
    assert.deepEqual(await findReached(PORT), addressesOf('c'))
    assert.deepEqual(await findReached(PORT + 1), others, 'no Service has the overdue port')
  })
  assert.deepEqual(await findReached(PORT), others)
}
