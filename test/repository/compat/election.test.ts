/**
 * Speakers of the last release and of the present tree elect the same owners from each other's
 * metadata. The simulation of mixed speakers cannot show that: the handover hides a disagreement.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import type * as sharedAddress from '../../../src/core/election/candidates/shared-address.ts'
import type * as commonRule from '../../../src/core/election/choice/common-rule.ts'
import type * as eligibleMembers from '../../../src/core/election/members/eligible-members.ts'
import type { Member } from '../../../src/core/memberlist/members.ts'
import type * as nodeMetadata from '../../../src/core/memberlist/node-metadata.ts'
import { parseIps } from '../../../src/core/net/ip.ts'
import type { Ip } from '../../../src/core/net/ip.ts'
import { parsePrefix } from '../../../src/core/wire/bgp/prefix.ts'
import { treeOf } from '../../simulation/gossip/releases/released-code.ts'
import type { Release } from '../../simulation/gossip/releases/released-code.ts'
import { RELEASE } from '../../support/releases.ts'

const NODES = ['w1', 'w2', 'w3', 'w4']
const IPS = ['10.0.0.1', '10.0.0.2', '10.0.1.1']
const NETWORKS = ['10.0.0.0/24', '10.0.1.0/24'].flatMap((it) => parsePrefix(it) ?? [])

const node = fc.constantFrom(...NODES)
const someNodes = fc.subarray(NODES)
const mostly = <T>(usual: fc.Arbitrary<T>, rare: fc.Arbitrary<T>) =>
  fc.oneof({ weight: 4, arbitrary: usual }, rare)
const rarely = <T>(value: fc.Arbitrary<T>) => mostly<T | undefined>(fc.constant(undefined), value)
const someIps = mostly<Ip[]>(fc.constant([]), fc.subarray(parseIps(IPS)))

const servingState = fc.record({
  problem: rarely(fc.constantFrom('kubeProxy', 'removal', 'apiServer')),
  networks: mostly(fc.constant(NETWORKS), fc.subarray(NETWORKS)),
  unforwarded: someIps,
})
const state = fc.record(
  {
    interfaceStates: fc
      .array(fc.tuple(fc.constantFrom('eth0', '*'), fc.constantFrom('down', 'holdDown')), {
        maxLength: 1,
      })
      .map((entries) => new Map(entries)),
    canForward: fc.boolean(),
    ignoresCordon: fc.boolean(),
    addresses: someIps,
    checks: fc.record({
      api: rarely(fc.constantFrom('lost', 'answers', 'outdated')),
      proxyAnswers: fc.boolean(),
      missing: fc.constant([]),
      forwarded: fc.constant([]),
    }),
  },
  { requiredKeys: [] },
)
const speaker = fc.record({
  name: node,
  program: fc.oneof(
    { weight: 12, arbitrary: fc.constantFrom<Release>(RELEASE, 'present') },
    fc.constant('metallb' as const),
  ),
  isStable: mostly(fc.constant(true), fc.constant(false)),
  state,
  /** A speaker has none until its packet thread has reported. */
  servingState: fc.option(servingState, { freq: 8, nil: undefined }),
  rollout: fc.record({ revision: fc.nat(2), startedAt: fc.nat(3) }),
})
const candidate = fc.record(
  {
    service: fc.constantFrom('d/a', 'd/b', 'd/c'),
    ip: fc.constantFrom(...IPS),
    nodes: fc.shuffledSubarray(NODES, { minLength: 1 }),
    interfaces: fc.constantFrom<'all' | string[]>('all', ['eth0']),
    endpointGaps: fc.dictionary(node, fc.constantFrom('terminating', 'new', 'otherFamily')),
    weights: fc.dictionary(node, fc.constantFrom(1, 2), { maxKeys: 1 }),
    cordoned: someNodes,
    home: node,
    storedHome: node,
    spread: fc.record({ homes: fc.tuple(node, node, node), index: fc.nat(2) }),
    lastOwner: node,
    reportedHome: node,
    nodesWithPods: someNodes,
  },
  { requiredKeys: ['service', 'ip', 'nodes', 'interfaces'] },
)

async function loadElection(release: Release) {
  const load = <T>(file: string) =>
    import(new URL(`src/core/${file}`, treeOf(release)).href) as Promise<T>
  return {
    ...(await load<typeof nodeMetadata>('memberlist/node-metadata.ts')),
    ...(await load<typeof eligibleMembers>('election/members/eligible-members.ts')),
    ...(await load<typeof sharedAddress>('election/candidates/shared-address.ts')),
    ...(await load<typeof commonRule>('election/choice/common-rule.ts')),
  }
}

test(`compat: with any members and candidates, speakers of ${RELEASE} elect the same owners`, async () => {
  const code = { [RELEASE]: await loadElection(RELEASE), present: await loadElection('present') }
  const speakers = fc.uniqueArray(speaker, { selector: ({ name }) => name, minLength: 1 })
  const candidates = fc.uniqueArray(candidate, {
    selector: ({ service, ip }) => service + ip,
    maxLength: 4,
  })
  const property = fc.property(speakers, candidates, (speakers, candidates) => {
    const members = speakers.map(({ name, program, isStable, state, servingState, rollout }) => {
      const published = { ...state, ...(servingState && { servingState }) }
      const meta =
        program === 'metallb'
          ? new Uint8Array()
          : code[program].encodeNodeMetadata(isStable, 1, published, rollout)
      return { name, meta } as Member
    })
    const elect = (release: Release) => {
      const { electOwners, groupByAddress, toEligibleMembers } = code[release]
      return electOwners(groupByAddress(candidates), toEligibleMembers(members))
    }
    assert.deepEqual(elect('present'), elect(RELEASE))
  })
  await fc.assert(property, { seed: 1, numRuns: 10_000 })
})
