/** Interfaces that go down: all members learn it and move only the addresses of that node. */
import assert from 'node:assert/strict'
import { STEADY } from '../../../src/core/failure-detector/detector-profiles.ts'
import { allAlive, cluster, describeDisagreement, simulate } from './cluster.ts'
import type { Network } from './network.ts'
import { createCandidates, electOwnersBy, findOwnershipConflict } from './ownership.ts'

/** One datagram to each member publishes the change. */
const PUBLISH_MS = 50

/** Returns the owner of each address as elected by a host. */
function ownersBy(network: Network, name: string): Map<string, string | undefined> {
  const candidates = createCandidates(network.hosts.map(({ name }) => name))
  const owned = electOwnersBy(network.host(name).node, candidates)
  return new Map(owned.map(({ ip, owner }) => [ip, owner]))
}

simulate(
  'interface-states: a node without interfaces loses its addresses, no others move',
  (seed) => {
    const network = cluster(seed, 5, STEADY, 0)
    network.run(1000)
    const before = ownersBy(network, 'w1')
    network.host('w2').node.setNodeState({ interfaceStates: new Map([['*', 'down']]) }, network.now)
    const hasMoved = () => ![...ownersBy(network, 'w1').values()].includes('w2')
    const took = network.run(
      PUBLISH_MS,
      () => hasMoved() && findOwnershipConflict(network) === undefined,
    )
    assert.notEqual(took, undefined, findOwnershipConflict(network))
    for (const [ip, owner] of ownersBy(network, 'w1')) {
      if (before.get(ip) !== 'w2') assert.equal(owner, before.get(ip))
    }
    assert.ok(allAlive(network), describeDisagreement(network))
    network.host('w2').node.setNodeState({ interfaceStates: new Map() }, network.now)
    const isBack = () =>
      JSON.stringify([...ownersBy(network, 'w1')]) === JSON.stringify([...before])
    assert.notEqual(
      network.run(PUBLISH_MS, () => isBack() && findOwnershipConflict(network) === undefined),
      undefined,
    )
  },
)

simulate('interface-states: a member that joins later receives them', (seed) => {
  const network = cluster(seed, 3, STEADY, 0)
  network.host('w2').node.setNodeState({ interfaceStates: new Map([['*', 'down']]) }, network.now)
  network.run(1000)
  network.crash('w3')
  network.run(2000)
  network.restart('w3')
  network.join('w3', 'w1')
  network.run(1000)
  assert.equal(findOwnershipConflict(network), undefined)
  assert.ok(![...ownersBy(network, 'w3').values()].includes('w2'))
})
