/** A cluster that announces one Service in layer 2 and by BGP. */
import { BGP_PEERS, CONFIGURATION_STATES, EVENTS } from '../../../../src/ports/resources.ts'
import { parseConfigurationState } from '../../../../src/core/cluster-objects/objects.ts'
import { NAMESPACE } from '../world/objects.ts'
import { perform } from '../world/perform.ts'
import type { Replica } from '../world/pod.ts'
import { withSimulatedTime } from '../world/time.ts'
import { World } from '../world/world.ts'

export const PEER = { namespace: NAMESPACE, name: 'router' }

export const withBgpCluster = (nodes: number, work: (world: World) => Promise<void>) =>
  withSimulatedTime(async (clock) => {
    const world = new World(clock, { plain: true, seed: 1, nodes, steps: [] })
    await world.start()
    await clock.advance(10_000)
    void perform(world, { do: 'announce', by: 'both' })
    void perform(world, { do: 'apply', name: 'red/a', pods: ['w1'], options: {} })
    await clock.advance(30_000)
    await work(world)
  })

export const editPeer = (world: World, spec: object) =>
  world.cluster.patch(BGP_PEERS, PEER, { spec })

/** Returns the nodes by which the router reaches the Service. */
export const nextHopsOf = ({ router }: World): string[] =>
  [...router.findRoutes().values()].flat().sort()

/** Returns the smallest number of next hops in this time. */
export async function watchNextHops(world: World, ms: number): Promise<number> {
  let least = Infinity
  for (let passed = 0; passed < ms; passed += 100) {
    await world.clock.advance(100)
    least = Math.min(least, nextHopsOf(world).length)
  }
  return least
}

/**
 * Updates the speakers as the DaemonSet controller does: each old pod that is not ready is replaced at once, and the next one in
 * `order` while all are ready.
 */
export function updateSpeakers(world: World, order = world.nodes.map(({ name }) => name)): void {
  const revision = ++world.revision
  const replaced = new Set<Replica>()
  const sync = () => {
    if (world.revision !== revision) return
    world.clock.after(500, sync)
    const all = order.flatMap((name) => world.speakers.filter(({ node }) => node.name === name))
    const old = all.filter((it) => it.revision !== revision && !replaced.has(it))
    const isReady = (it: Replica) => it.isReady && (it.revision === revision || old.includes(it))
    for (const it of all.every(isReady) ? old.slice(0, 1) : old.filter((it) => !it.isReady)) {
      replaced.add(it)
      void it.replace()
    }
  }
  sync()
}

export const sessionsOf = (world: World) =>
  [...world.objects(CONFIGURATION_STATES).values()]
    .flatMap((it) => parseConfigurationState(it) ?? [])
    .flatMap(({ node, bgpSessions }) => bgpSessions.map((it) => ({ ...it, node })))
    .sort((a, b) => a.node.localeCompare(b.node))

export const messagesOf = (world: World, reason: string): string[] =>
  [...world.objects(EVENTS).values()].flatMap((it) =>
    it['reason'] === reason ? String(it['message']) : [],
  )
