/** Dead nodes in simulated clusters: which monitors find them, how fast, and which faults are none. */
import assert from 'node:assert/strict'
import { FAST, PATIENT, STEADY } from '../../../src/core/failure-detector/detector-profiles.ts'
import { assignMonitors } from '../../../src/core/failure-detector/ring.ts'
import { decodePacket } from '../../../src/core/wire/memberlist/packet.ts'
import { SEEDS, allAlive, cluster, othersSee, simulate } from './cluster.ts'
import type { Network } from './network.ts'

/** The death of the member by its monitors, and one interval of host probes. */
const MAX_MS = 1100

/** Returns the reports of w2 by its monitors: `w1 nodeGone`. `others`: by all other live hosts instead. */
const reports = (network: Network, which: 'monitored' | 'others' = 'monitored'): string[] =>
  network.hosts.flatMap(({ name, isUp, node }) =>
    isUp && name !== 'w2'
      ? node
          .deadNodes(network.now)
          .filter(({ monitored }) => monitored === (which === 'monitored'))
          .map((dead) => {
            assert.equal(dead.node, 'w2')
            return `${name} ${dead.cause}`
          })
      : [],
  )

const leave = (network: Network): void => network.host('w2').node.leave(network.now)

for (const count of [3, 4, 20]) {
  for (const fault of ['powerOff', 'unplug'] as const) {
    simulate(`dead nodes: two monitors of ${count} report a node after ${fault}`, (seed) => {
      const network = cluster(seed, count, STEADY)
      network.run(5000)
      network[fault]('w2')
      const took = network.run(MAX_MS, () => reports(network).length >= 2)
      assert.notEqual(took, undefined, reports(network).join())
      network.run(5000)
      const all = reports(network)
      assert.equal(all.length, Math.min(count - 1, STEADY.monitors))
      assert.ok(
        all.every((report) => report.endsWith('nodeGone')),
        all.join(),
      )
    })
  }

  simulate(`dead nodes: a reboot of one of ${count}, whose speaker leaves first`, (seed) => {
    const network = cluster(seed, count, STEADY)
    network.run(5000)
    leave(network)
    network.run(3000)
    assert.deepEqual(reports(network), [])
    network.powerOff('w2')
    const took = network.run(MAX_MS, () => reports(network).length >= 2)
    assert.notEqual(took, undefined, reports(network).join())
    assert.ok(reports(network).every((report) => report.endsWith('shutdown')))
    network.restart('w2')
    network.join('w2', 'w1')
    assert.notEqual(
      network.run(30_000, () => reports(network).length === 0),
      undefined,
    )
  })

  for (const fault of ['crash', 'pause'] as const) {
    simulate(`dead nodes: none of ${count} after ${fault} of a speaker`, (seed) => {
      const network = cluster(seed, count, STEADY)
      network.run(5000)
      network[fault]('w2')
      assert.equal(
        network.run(60_000, () => reports(network).length > 0),
        undefined,
      )
    })
  }
}

simulate(
  'dead nodes: none after the last other speaker left while its monitor was paused',
  (seed) => {
    const network = cluster(seed, 2, STEADY)
    network.run(5000)
    network.pause('w1')
    network.run(3000)
    leave(network)
    network.run(2000)
    network.resume('w1')
    assert.equal(
      network.run(5000, () => reports(network).length > 0),
      undefined,
    )
  },
)

simulate('dead nodes: a paused monitor does not blame the host of a silent speaker', (seed) => {
  const network = cluster(seed, 4, STEADY)
  network.run(5000)
  network.pause('w2')
  network.run(2 * STEADY.pingIntervalMs)
  network.pause('w1')
  network.run(10_000)
  network.resume('w1')
  const member = () => network.host('w1').node.members.get('w2')
  assert.notEqual(
    network.run(5000, () => member()?.state === 'dead'),
    undefined,
  )
  assert.notEqual(member()?.deathCause, 'nodeGone')
  assert.deepEqual(reports(network), [])
})

simulate('dead nodes: none with 5 % loss while speakers leave and return', (seed) => {
  const network = cluster(seed, 5, STEADY)
  network.setLinkQuality({ loss: 0.05 })
  for (let i = 0; i < 10; i++) {
    leave(network)
    assert.equal(
      network.run(5000, () => reports(network).length > 0),
      undefined,
    )
    network.crash('w2')
    assert.equal(
      network.run(1000, () => reports(network).length > 0),
      undefined,
    )
    network.restart('w2')
    network.join('w2', 'w1')
    assert.equal(
      network.run(10_000, () => reports(network).length > 0),
      undefined,
    )
  }
})

simulate('dead nodes: one broken path is no failure for the other members', (seed) => {
  const network = cluster(seed, 10, STEADY)
  network.run(5000)
  const ring = network.hosts.map(({ name }) => ({ name, canMonitor: true }))
  const [monitor = ''] = assignMonitors(ring, STEADY.monitors).get('w2') ?? []
  leave(network)
  network.run(1000)
  network.partition([monitor], ['w2'])
  network.run(5000)
  assert.deepEqual(reports(network), [`${monitor} shutdown`])
  assert.deepEqual(reports(network, 'others'), [])
})

/** Returns the different states that the live hosts have for these nodes. */
function statesOf(network: Network, ...nodes: string[]): string {
  const others = network.hosts.filter(({ isUp, name }) => isUp && !nodes.includes(name))
  const states = others.flatMap(({ node }) => {
    const dead = node.deadNodes(network.now)
    return nodes.map((name) => dead.find((it) => it.node === name)?.state ?? 'alive')
  })
  return [...new Set(states)].sort().join()
}

for (const count of [2, 12]) {
  simulate(`dead nodes: one of ${count} is silent, and gone after 6 s`, (seed) => {
    const network = cluster(seed, count, STEADY)
    network.run(5000)
    network.powerOff('w2')
    const states = [1000, 4500, 700].map((ms) => (network.run(ms), statesOf(network, 'w2')))
    assert.deepEqual(states, ['silent', 'silent', 'gone'])
  })
}

simulate('dead nodes: with fast, and after a shutdown, a node is gone at once', (seed) => {
  for (const profile of [FAST, STEADY, PATIENT]) {
    const network = cluster(seed, 5, profile)
    network.run(5000)
    if (profile !== FAST) leave(network)
    network.run(1000)
    network.powerOff('w2')
    network.run(MAX_MS)
    assert.equal(statesOf(network, 'w2'), 'gone')
  }
})

simulate(
  'dead nodes: all know of a node that fails together with its monitors',
  (seed) => {
    const network = cluster(seed, 12, STEADY)
    network.run(5000)
    const ring = network.hosts.map(({ name }) => ({ name, canMonitor: true }))
    const rack = ['w2', ...(assignMonitors(ring, STEADY.monitors).get('w2') ?? [])]
    for (const name of rack) network.powerOff(name)
    assert.notEqual(
      network.run(30_000, () => othersSee(network, 'dead', ...rack)),
      undefined,
    )
    network.run(800)
    assert.doesNotMatch(statesOf(network, ...rack), /alive/)
    // The time of the suspicion counts.
    network.run(2500)
    assert.equal(statesOf(network, ...rack), 'gone')
  },
  // With seed 12, the first report of a node comes from a monitor that has adopted it late.
  [...SEEDS, 12],
)

simulate(
  'dead nodes: the last of three finds that the others are gone, and reports nothing',
  (seed) => {
    const network = cluster(seed, 3, STEADY)
    network.run(5000)
    for (const name of ['w2', 'w3']) network.powerOff(name)
    assert.notEqual(
      network.run(60_000, () => statesOf(network, 'w2', 'w3') === 'gone'),
      undefined,
    )
    assert.deepEqual(reports(network), [])
  },
)

for (const count of [2, 3, 12]) {
  simulate(`dead nodes: patient sits out a stall of 4 s among ${count}`, (seed) => {
    const network = cluster(seed, count, PATIENT, 30_000)
    const others = network.hosts.map(({ name }) => name).filter((name) => name !== 'w2')
    const isAnyLost = () =>
      network.hosts.some(
        ({ node }) => node.members.usable().length < count || !node.holdDown.isStable,
      )
    network.run(40_000)
    for (const isFrozen of [false, true, false, true]) {
      network.partition(['w2'], others)
      if (isFrozen) network.pause('w2')
      assert.equal(network.run(4000, isAnyLost), undefined)
      network.heal()
      if (isFrozen) network.resume('w2')
      assert.equal(network.run(10_100, isAnyLost), undefined)
      assert.ok(allAlive(network))
    }
    network.powerOff('w2')
    assert.notEqual(
      network.run(5500, () => othersSee(network, 'dead', 'w2')),
      undefined,
    )
  })
}

/** Returns the states of w2 that each other host has published, as its speaker reads them: only after a change. */
function recordStates(network: Network): string[][] {
  return network.hosts
    .filter(({ name }) => name !== 'w2')
    .map(({ node }) => {
      const states: string[] = []
      const takeEffects = node.takeEffects.bind(node)
      node.takeEffects = () => {
        const effects = takeEffects()
        const isChanged = effects.some(({ kind }) => kind === 'membersChanged')
        const dead = isChanged ? node.deadNodes(network.now) : []
        const state = dead.find((it) => it.node === 'w2')?.state
        if (state && state !== states.at(-1)) states.push(state)
        return effects
      }
      return states
    })
}

simulate('dead nodes: a node becomes gone also where the reports came before its death', (seed) => {
  const network = cluster(seed, 8, STEADY)
  network.run(5000)
  const ring = network.hosts.map(({ name }) => ({ name, canMonitor: true }))
  const monitors = assignMonitors(ring, STEADY.monitors).get('w2') ?? []
  const states = recordStates(network)
  // The other members get the death late.
  for (const { name, node } of network.hosts) {
    if (monitors.includes(name)) continue
    const receive = node.receiveDatagram.bind(node)
    node.receiveDatagram = (bytes, from, now) => {
      const { messages } = decodePacket(bytes, network.host(name).security)
      if (!messages.some(({ kind }) => kind === 'dead')) return receive(bytes, from, now)
      network.after(300, () => receive(bytes, from, network.now))
    }
  }
  network.powerOff('w2')
  network.run(7000)
  assert.deepEqual([...new Set(states.map((it) => it.join()))], ['silent,gone'])
})

simulate('dead nodes: a node stays gone for the member that adopts it', (seed) => {
  const network = cluster(seed, 8, STEADY)
  network.run(5000)
  const ring = network.hosts.map(({ name }) => ({ name, canMonitor: true }))
  const [monitor = ''] = assignMonitors(ring, STEADY.monitors).get('w2') ?? []
  network.powerOff('w2')
  network.run(10_000)
  const states = recordStates(network)
  network.host(monitor).node.leave(network.now)
  network.run(3000)
  assert.deepEqual([...new Set(states.flat())], ['gone'])
})
