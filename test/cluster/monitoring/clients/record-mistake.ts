/** Records a mistake with one field or object (test/simulation/product/edits/), which is taken back after some minutes. */
import { delay } from '../../../../src/adapters/process/delay.ts'
import { haveSameNetwork, parseIp } from '../../../../src/core/net/ip.ts'
import { SERVICES } from '../../../../src/ports/resources.ts'
import { SETTLE_MS } from '../../../simulation/product/edits/behavior.ts'
import { SPARE_POOL } from '../../../simulation/product/edits/examples.ts'
import type { Mistake } from '../../../simulation/product/edits/mistakes.ts'
import { Programs } from '../../../simulation/product/edits/programs.ts'
import { applyEdit } from '../../../simulation/product/edits/single-edits.ts'
import { takeSnapshot } from '../../../simulation/product/world/reports.ts'
import { withSimulatedTime } from '../../../simulation/product/world/time.ts'
import { Recorder, WATCHED_MS } from './recorder.ts'
import type { Moment, Simulation } from './recorder.ts'

const BEFORE_MS = 61_000
const MISTAKE_MS = 210_000
const AFTER_MS = 90_000
const ANSWER_MS = 50

export async function recordMistake(mistake: Mistake, hasSparePool: boolean): Promise<Moment[]> {
  const recorder = await withSimulatedTime(async (clock) => {
    const programs = new Programs(clock)
    const { cluster } = programs
    const { services = [], others = [] } = Object.groupBy(mistake.examples, ({ resource }) =>
      resource === SERVICES ? 'services' : 'others',
    )
    await programs.create(hasSparePool ? [...others, SPARE_POOL] : others)
    programs.startFresh()
    await clock.advance(SETTLE_MS)
    const recorder = new Recorder(toSimulation(programs))
    await clock.advance(WATCHED_MS)
    for (const { resource, object } of services) await cluster.create(resource, object)
    // The examples have their addresses already, which only a new leader accepts.
    programs.startFresh()
    await clock.advance(BEFORE_MS)
    programs.refuseOtherSessions()
    for (const edit of mistake.edits) await applyEdit(cluster, edit)
    await clock.advance(MISTAKE_MS)
    const speakerRoutes = new Map(programs.speakers.map((it) => [it.node.name, it.routes]))
    recorder.addSnapshot(await takeSnapshot({ cluster, clock, speakerRoutes }, () => true))
    for (const edit of mistake.undo) await applyEdit(cluster, edit)
    await clock.advance(AFTER_MS)
    return recorder
  })
  return recorder.evaluate()
}

function covers(prefix: string, ip: string): boolean {
  const [network, length] = prefix.split('/')
  const [a, b] = [parseIp(network ?? ''), parseIp(ip)]
  return !!a && !!b && a.family === b.family && haveSameNetwork(a, b, Number(length))
}

const toSimulation = (programs: Programs): Simulation => ({
  clock: programs.clock,
  cluster: programs.cluster,
  scrape: () => [
    { component: 'controller', node: 'w1', response: programs.controllerMetrics?.response() },
    ...programs.speakers.map(({ node, routes }) => {
      return { component: 'speaker', node: node.name, response: routes['/metrics']() } as const
    }),
  ],
  async findAnswering(ips) {
    const { client, clock, speakers } = programs
    for (const ip of ips) client.request(ip)
    await delay(clock, ANSWER_MS)
    const prefixes = speakers.flatMap(({ bgp }) =>
      [...bgp.routers.keys()].flatMap((it) => it.prefixes),
    )
    return ips.filter((ip) => client.answers.get(ip)?.size || prefixes.some((it) => covers(it, ip)))
  },
})
