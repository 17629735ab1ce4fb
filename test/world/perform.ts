/** Performs one step of a user, or starts one fault. */
import { delay } from '../../src/adapters/process/delay.ts'
import { LEASES } from '../../src/ports/resources.ts'
import { HEALTHY_API } from './api-client.ts'
import type { Replica } from './pod.ts'
import { PlainHost } from './segment.ts'
import type { FaultStep, Target, UserStep } from './steps.ts'
import type { World } from './world.ts'

/** Resolves when a fault is over; for other steps, without simulated time. */
export async function perform(world: World, step: UserStep | FaultStep): Promise<void> {
  const { users, clock } = world
  switch (step.do) {
    case 'apply':
      return users.apply(step.name, step.pods, step.options)
    case 'scale':
      return users.scale(step.name, step.pods)
    case 'delete':
      return users.delete(step.name)
    case 'pools':
      return users.setPools(step.layout, step.retain ?? false)
    case 'advertise':
      return users.advertise(step.allNodes)
    case 'drain':
      return users.drain(step.node)
    case 'deleteStatuses':
      return users.deleteStatuses()
    case 'addHost':
      return addHost(world, step.ip)
    case 'kill':
      return findTarget(world, step.target)?.kill()
    case 'pause':
      findTarget(world, step.target)?.pause(step.ms)
      return delay(clock, step.ms)
    case 'replaceSpeakers':
      if (step.atOnce) await Promise.all(world.speakers.map((it) => it.replace()))
      else for (const speaker of world.speakers) await speaker.replace()
      return
    case 'slowApi':
      world.apiQuality = step
      await delay(clock, step.ms)
      if (world.apiQuality === step) world.apiQuality = HEALTHY_API
      return
    case 'cut':
    case 'reboot':
    case 'pauseFilter':
      return disturbNode(world, step)
  }
}

function addHost(world: World, ip: string): void {
  const { client, foreign, segment } = world
  // Otherwise it would be a conflict, which the product only reports.
  if (foreign.has(ip) || client.neighbors.has(ip) || world.holdersOf(ip).length > 0) return
  foreign.add(ip)
  new PlainHost(segment, `f${foreign.size}`, [ip])
}

function findTarget(world: World, target: Target): Replica | undefined {
  if (target.startsWith('w')) return world.speakers.find(({ node }) => node.name === target)
  const [lease] = world.objects(LEASES).values()
  const { holderIdentity = '' } = (lease?.['spec'] ?? {}) as { readonly holderIdentity?: string }
  return world.controllers.find(
    ({ pod }) => holderIdentity.startsWith(pod) === (target === 'leader'),
  )
}

async function disturbNode(
  world: World,
  step: Extract<FaultStep, { node: string }>,
): Promise<void> {
  const node = world.nodes.find(({ name }) => name === step.node)
  if (!node) return
  if (step.do === 'pauseFilter') {
    node.dataPath.pausedUntil = world.clock.now() + step.ms
    return delay(world.clock, step.ms)
  }
  const reconnect = node.cut(step.do === 'reboot' || step.keepsCarrier)
  if (step.do === 'reboot') {
    node.dataPath.clear()
    const replicas = [...world.speakers, ...world.controllers]
    for (const replica of replicas) if (replica.node === node) replica.kill(step.ms)
  }
  await delay(world.clock, step.ms)
  reconnect()
}
