/** Records a case of the simulation of the whole product. Prometheus runs beside the clients. */
import { EVENTS } from '../../../../src/ports/resources.ts'
import type { Case } from '../../../simulation/product/run.ts'
import { perform } from '../../../simulation/product/world/perform.ts'
import { takeSnapshot } from '../../../simulation/product/world/reports.ts'
import type { Step } from '../../../simulation/product/world/steps.ts'
import { withSimulatedTime } from '../../../simulation/product/world/time.ts'
import { World } from '../../../simulation/product/world/world.ts'
import { Recorder, WATCHED_MS } from './recorder.ts'
import type { Simulation } from './recorder.ts'

/** For a hold-down, the longest `for` of an alert about Services, and two scrapes. */
const REST_MS = 240_000
const START_MS = 10_000
const STEP_MS = 20

/** `check` waits for the faults to end, and `look` does not. Both then wait for the alerts, and add a snapshot. */
export type RecordedStep = Step | { readonly do: 'look' } | ((world: World) => Promise<unknown>)

export interface RecordedCase extends Omit<Case, 'steps'> {
  readonly steps: readonly RecordedStep[]
}

const isStep = (it: RecordedStep): it is Step => typeof it !== 'function' && it.do !== 'look'

export async function recordFaults({ steps, ...installation }: RecordedCase) {
  const { recorder, ...others } = await withSimulatedTime(async (clock) => {
    const world = new World(clock, { ...installation, steps: steps.filter(isStep) })
    await world.start()
    await clock.advance(START_MS)
    const recorder = new Recorder(toSimulation(world))
    await clock.advance(WATCHED_MS)
    let running = 0
    for (const step of steps) {
      if (typeof step === 'function') await step(world)
      else if (step.do === 'wait') await clock.advance(step.ms)
      else if (step.do === 'check' || step.do === 'look') {
        while (step.do === 'check' && running > 0) await clock.advance(1000)
        await clock.advance(REST_MS)
        const isReached = (node: string) =>
          !!findSpeaker(world, node)?.isWorking && isUp(world, node)
        recorder.addSnapshot(await takeSnapshot(world, isReached))
      } else {
        running++
        void perform(world, step).then(() => {
          running--
          world.clients.noteChange()
        })
      }
      world.clients.noteChange()
      await clock.advance(STEP_MS)
    }
    return { recorder, history: world.clients.history, events: [...world.objects(EVENTS).values()] }
  })
  return { moments: await recorder.evaluate(), ...others }
}

const findSpeaker = ({ speakers }: World, node: string) =>
  speakers.find((it) => it.node.name === node)

const isUp = ({ nodes }: World, node: string) =>
  nodes.some((it) => it.name === node && it.isConnected)

function toSimulation(world: World): Simulation {
  const targets = (component: 'controller' | 'speaker') =>
    world[`${component}s`].map((it) => ({
      component,
      node: it.node.name,
      response: it.node.isConnected ? it.renderMetrics() : undefined,
    }))
  const isAnswering = (ip: string) => {
    const {
      answering = [],
      servers = [],
      failing = [],
      routes = [],
    } = world.clients.history.samples.get(ip)?.at(-1) ?? {}
    const isTaken = world.conflicts.has(ip) || world.foreign.has(ip)
    return answering.length > 0 ? !isTaken && failing.length < servers.length : routes.length > 0
  }
  return {
    clock: world.clock,
    cluster: world.cluster,
    scrape: () => [...targets('controller'), ...targets('speaker')],
    findAnswering: (ips) => Promise.resolve(ips.filter(isAnswering)),
  }
}
