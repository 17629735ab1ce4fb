/** Which node answers for an address, and what the kernels have (docs/layer2.md, docs/data-path.md). */
import { mayBeLimited, stayedInPools } from './address-invariants.ts'
import { familyOf, podAddress } from './objects.ts'
import {
  hasOtherHost,
  hasSpeakerFault,
  hasStep,
  holdersOf,
  isAnnouncedBy,
  listOf,
  ownersOf,
  poolOf,
  wasEdited,
} from './observation.ts'
import type { Evidence, Invariant, Observation, ObservedService } from './observation.ts'
import { ALL_ADDRESSES, EXTRA_POOL, isLimited } from './pools.ts'

/** Connections may be open for 10 minutes, and the speaker writes its table once a minute. */
const MAX_LINGER_MS = 13 * 60_000
/** docs/all-nodes.md: the owners serve further addresses alone. */
const MAX_ALL_NODES = 100
/** Beyond that limit, while their connections may be open (core/data-path/all-nodes-planner.ts). */
const MAX_LEAVING = 50

const isLongQuiet = ({ now }: Evidence): boolean => now.quietMs >= MAX_LINGER_MS

export function findEligible({ now }: Evidence, { options, pods }: ObservedService): string[] {
  const nodes = options.local || pods.length === 0 ? pods : now.nodes
  return nodes.filter((node) => node !== now.drained)
}

function isOnAllNodes({ now }: Evidence, { options }: ObservedService, ip: string): boolean {
  if (!now.forwards || !isAnnouncedBy(now, ip, 'layer2')) return false
  if (isLimited(now, poolOf(now, ip))) return false
  return options.allNodes ?? (now.advertisesAllNodes && poolOf(now, ip) === EXTRA_POOL)
}

/** Returns whether the Service has had these pods all the time since the previous observation. */
const keptPods = ({ steps }: Observation, { name, pods }: ObservedService): boolean =>
  steps.every(
    (it) => it.do !== 'scale' || it.name !== name || pods.every((pod) => it.pods.includes(pod)),
  )

/** Returns the Services of the previous observation that have only got more pods, and have had their addresses alone. */
export function findUndisturbed({ now, earlier }: Evidence): ObservedService[] {
  // With `six`, the name of a pool decides on the protocol.
  if (hasStep(now, 'announce') || (now.announced.six && hasStep(now, 'pools'))) return []
  return (earlier.at(-1)?.services ?? []).filter((before) => {
    const { name, options, ips } = before
    const after = now.services.find((it) => it.name === name)
    if (wasEdited(now, name) || options.sharingKey || !keptPods(now, before)) return false
    if (mayBeLimited(now, options)) return false
    return ips.every((ip) => stayedInPools(now, ip) && after?.ips.includes(ip))
  })
}

/** For a Service that was created again, the other host was first. Only the controller of its class can give it another address. */
function mayBeLeftToHost(
  { now, earlier }: Evidence,
  service: ObservedService,
  ip: string,
): boolean {
  const { name, options, warnings } = service
  if (!options.otherClass || !hasOtherHost(now, ip) || !warnings.includes('AddressConflict'))
    return false
  const deletedAt = [...earlier, now].findLastIndex(({ steps }) =>
    steps.some((it) => it.do === 'delete' && it.name === name),
  )
  const wasAnswered = (check: Observation) =>
    holdersOf(check, ip).some((it) => it.name === name) && check.answering.get(ip)?.length === 1
  return deletedAt >= 0 && !earlier.slice(deletedAt).some(wasAnswered)
}

export const NODE_INVARIANTS = {
  *'exactly one eligible node answers for an address, and none for a free one'(evidence) {
    const { now } = evidence
    for (const ip of ALL_ADDRESSES) {
      const holders = isAnnouncedBy(now, ip, 'layer2') ? holdersOf(now, ip) : []
      const eligible = holders.flatMap((it) => findEligible(evidence, it))
      const nodes = now.answering.get(ip) ?? []
      if (nodes.length === 0 && holders.some((it) => mayBeLeftToHost(evidence, it, ip))) continue
      const isRight =
        nodes.length === Math.min(1, eligible.length) && nodes.every((it) => eligible.includes(it))
      if (!isRight) yield `${listOf(nodes)} answers for ${ip}; eligible: ${listOf(eligible)}`
    }
  },

  *'the neighbor table of the client names the owner'({ now }) {
    for (const [ip, [owner]] of now.answering) {
      const cached = now.cached.get(ip)
      if (owner && cached !== owner && !hasOtherHost(now, ip))
        yield `${ip}: ${cached}, not ${owner}`
    }
  },

  *'ServiceL2Status names the owners'({ now }) {
    for (const service of now.services) {
      const [reported, owners] = [listOf(service.reported), listOf(ownersOf(now, service))]
      if (service.pods.length > 0 && reported !== owners)
        yield `${service.name}: ${reported}, not ${owners}`
    }
  },

  *'the home node is the owner'({ now }) {
    if (now.electsAsMetalLb) return
    for (const service of now.services) {
      // One of several addresses returns to its home node.
      const { count, otherClass } = service.options
      if (count !== undefined || otherClass || service.reported.length === 0) continue
      const [homes, owners] = [listOf(service.homes), listOf(ownersOf(now, service))]
      // An address follows the oldest Service that has it, but there is one home node for both families.
      const holders = service.ips.map((ip) => listOf(holdersOf(now, ip).map(({ name }) => name)))
      const isPartlyShared = new Set(holders).size > 1 && new Set(ownersOf(now, service)).size > 1
      if (homes !== owners && !isPartlyShared) yield `${service.name}: ${homes}, not ${owners}`
    }
  },

  *'no address moves without a cause'(evidence) {
    const { now, earlier } = evidence
    if (hasStep(now, 'drain') || hasSpeakerFault(now)) return
    for (const { name, options, ips } of findUndisturbed(evidence)) {
      // Several addresses spread over new nodes.
      if (options.count !== undefined) continue
      // Without a home node, an address follows its ServiceL2Status, or the hash of MetalLB.
      if (options.otherClass && hasStep(now, 'deleteStatuses')) continue
      if (now.electsAsMetalLb && options.local && hasStep(now, 'scale')) continue
      for (const ip of ips) {
        const [from] = earlier.at(-1)?.answering.get(ip) ?? []
        const [to] = now.answering.get(ip) ?? []
        if (from && to && from !== to) yield `${ip} of ${name}: from ${from} to ${to}`
      }
    }
  },

  *'a node answers pings to exactly its addresses'({ now }) {
    for (const [name, kernel] of now.kernels) {
      const has = (ip: string) =>
        now.answering.get(ip)?.includes(name) || now.routes.get(ip)?.includes(name)
      const owned = listOf(ALL_ADDRESSES.filter(has))
      // A router may still send to a drained node.
      const isOptional = (ip: string) => name === now.drained && isAnnouncedBy(now, ip, 'bgp')
      const inKernel = listOf(kernel.own.filter((ip) => has(ip) || !isOptional(ip)))
      if (owned !== inKernel) yield `${name}: ${inKernel}, not ${owned}`
    }
  },

  *'egress has the address of the Service'(evidence) {
    const { now } = evidence
    for (const [node, kernel] of now.kernels) {
      const expected = now.services.flatMap((service) => {
        const { id, options, pods, ips } = service
        if (!now.forwards || !options.egress || !pods.includes(node)) return []
        if (ips.some((ip) => isOnAllNodes(evidence, service, ip))) return []
        const allowed = ips.filter((ip) => !isLimited(now, poolOf(now, ip)))
        const owned = allowed.filter((ip) => now.answering.get(ip)?.includes(node))
        return owned.map((ip) => podAddress(id, node, familyOf(ip)))
      })
      const inKernel = listOf(kernel.egress)
      if (inKernel !== listOf(expected)) yield `${node}: ${inKernel}, not ${listOf(expected)}`
    }
  },

  *'the nodes with pods serve an all-nodes address'(evidence) {
    const { now } = evidence
    const wanted = now.services.flatMap((it) =>
      it.ips.filter((ip) => isOnAllNodes(evidence, it, ip)),
    )
    if (wanted.length > MAX_ALL_NODES) return
    for (const service of now.services) {
      const expected = findEligible(evidence, service).filter((it) => service.pods.includes(it))
      for (const ip of service.ips.filter((ip) => isOnAllNodes(evidence, service, ip))) {
        const [owner = ''] = now.answering.get(ip) ?? []
        const kernel = now.kernels.get(owner)
        if (!kernel || expected.length === 0 || holdersOf(now, ip).length > 1) continue
        const servers = kernel.servers.get(ip) ?? [owner]
        if (listOf(servers) !== listOf(expected))
          yield `${ip}: ${listOf(servers)}, not ${listOf(expected)}`
      }
    }
  },

  *'a kernel has the buckets of at most 100 addresses, and of 50 that leave'(evidence) {
    const { now } = evidence
    const limit = MAX_ALL_NODES + (isLongQuiet(evidence) ? 0 : MAX_LEAVING)
    for (const [name, { servers }] of now.kernels) {
      if (servers.size > limit) yield `${name} has those of ${servers.size}`
    }
  },

  *'without connection forwarding, no kernel passes packets to another node'({ now }) {
    if (now.forwards) return
    for (const [name, { moved, servers }] of now.kernels) {
      const ips = [...moved, ...servers.keys()]
      if (ips.length > 0) yield `${name} has ${listOf(ips)}`
    }
  },

  *'an address that is gone leaves the kernels'(evidence) {
    const { now } = evidence
    if (!isLongQuiet(evidence)) return
    for (const [name, { moved, servers }] of now.kernels) {
      for (const ip of [...moved, ...servers.keys()]) {
        if (holdersOf(now, ip).length === 0) yield `${name} has ${ip}`
      }
    }
  },
} satisfies Record<string, Invariant>
