/**
 * A host without the gossip key records everything that the members receive, and replays it later: encryption does
 * not prevent that.
 */
import assert from 'node:assert/strict'
import { STEADY } from '../../../src/core/failure-detector/detector-profiles.ts'
import { toEligibleMembers } from '../../../src/core/election/members/eligible-members.ts'
import type { GossipNode } from '../../../src/core/gossip/node.ts'
import { cluster, othersSee, simulate } from './cluster.ts'
import type { Network } from './network.ts'
import { seeded } from './seeded.ts'

const PREEMPT_DELAY_MS = 5000
/** Longer than dead members stay in the list. */
const REMOVED_MS = 60_000
const DATAGRAMS = 3000
const LIVE = ['w1', 'w2', 'w3']
const ALL_STABLE = 'w1,w2,w3 stable: w1,w2,w3'

type Replay = (victim: GossipNode, now: number) => void

interface Recorded {
  readonly datagrams: Replay[]
  /** By TCP. */
  readonly requests: Replay[]
}

/** Records what the current process of a host receives. */
function record(network: Network, name: string, { datagrams, requests }: Recorded): void {
  const { node } = network.host(name)
  const receiveDatagram = node.receiveDatagram.bind(node)
  node.receiveDatagram = (bytes, from, now) => {
    datagrams.push((victim, at) => victim.receiveDatagram(bytes, from, at))
    receiveDatagram(bytes, from, now)
  }
  const handleRequest = node.handleRequest.bind(node)
  node.handleRequest = (request, now) => {
    requests.push((victim, at) => void victim.handleRequest(request, at))
    return handleRequest(request, now)
  }
}

/** Returns the members that can own addresses, as seen by each live host. */
const eligible = (network: Network): string[] =>
  LIVE.map((name) => {
    const { usable, stable } = toEligibleMembers(network.host(name).node.members.usable())
    return `${[...usable].sort().join()} stable: ${[...(stable ?? [])].sort().join()}`
  })

/** Replays all requests to all hosts, then random datagrams: the members that can own addresses stay the same. */
function attack(network: Network, seed: number, { datagrams, requests }: Recorded): void {
  const random = seeded(seed ^ 0x7e91)
  const choose = <T>(list: readonly T[]) => list[Math.floor(random() * list.length)]
  const check = (what: string) => {
    network.run(20)
    assert.deepEqual(new Set(eligible(network)), new Set([ALL_STABLE]), what)
  }
  assert.ok(datagrams.length > 1000 && requests.length > 5)
  check('before the attack')
  const [...recorded] = requests
  for (const name of LIVE) {
    const { node } = network.host(name)
    for (const [i, replay] of recorded.entries()) {
      replay(node, network.now)
      // Publishes the current hold-down, too.
      node.setNodeState({ interfaceStates: new Map() }, network.now)
      check(`request ${i} to ${name}`)
    }
  }
  for (let i = 0; i < DATAGRAMS; i++) {
    choose(datagrams)?.(network.host(choose(LIVE) ?? '').node, network.now)
    check(`datagram ${i}`)
  }
}

/** The others declare w3 dead, and it returns. */
function unplugForAWhile(network: Network): void {
  network.unplug('w3')
  network.run(3000)
  network.plugIn('w3')
  network.run(2 * PREEMPT_DELAY_MS)
}

simulate('replay: recorded gossip moves no address and brings no dead member back', (seed) => {
  const network = cluster(seed, 4, STEADY, PREEMPT_DELAY_MS)
  const recorded: Recorded = { datagrams: [], requests: [] }
  for (const name of [...LIVE, 'w4']) record(network, name, recorded)
  network.run(2 * PREEMPT_DELAY_MS)
  unplugForAWhile(network)
  for (const name of LIVE) {
    network.host(name).node.leave(network.now)
    network.run(1000)
    network.restart(name)
    network.join(name, 'w4')
    record(network, name, recorded)
    network.run(2 * PREEMPT_DELAY_MS)
  }
  network.powerOff('w4')
  assert.notEqual(
    network.run(10_000, () => othersSee(network, 'dead', 'w4')),
    undefined,
  )
  network.run(REMOVED_MS)
  attack(network, seed, recorded)
})

simulate('replay: gossip recorded before a restart of all members moves no address', (seed) => {
  const network = cluster(seed, 3, STEADY, PREEMPT_DELAY_MS)
  const recorded: Recorded = { datagrams: [], requests: [] }
  for (const name of LIVE) record(network, name, recorded)
  for (let i = 0; i < 3; i++) unplugForAWhile(network)
  for (const name of LIVE) network.crash(name)
  network.run(1000)
  for (const name of LIVE) network.restart(name)
  network.host('w1').node.holdDown.initialJoinDone(network.now)
  for (const name of LIVE.slice(1)) network.join(name, 'w1')
  network.run(3 * PREEMPT_DELAY_MS)
  attack(network, seed, recorded)
})
