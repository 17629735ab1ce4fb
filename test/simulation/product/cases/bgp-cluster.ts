/** A cluster that announces one Service in layer 2 and by BGP. */
import { BGP_PEERS, CONFIGURATION_STATES, EVENTS } from '../../../../src/ports/resources.ts'
import { parseConfigurationState } from '../../../../src/core/cluster-objects/objects.ts'
import { NAMESPACE } from '../world/objects.ts'
import { perform } from '../world/perform.ts'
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

export const sessionsOf = (world: World) =>
  [...world.objects(CONFIGURATION_STATES).values()]
    .flatMap((it) => parseConfigurationState(it) ?? [])
    .flatMap(({ node, bgpSessions }) => bgpSessions.map((it) => ({ ...it, node })))
    .sort((a, b) => a.node.localeCompare(b.node))

export const messagesOf = (world: World, reason: string): string[] =>
  [...world.objects(EVENTS).values()].flatMap((it) =>
    it['reason'] === reason ? String(it['message']) : [],
  )
