/** Performs one step of a user, or starts one fault. */
import { delay } from '../../src/adapters/process/delay.ts'
import { LEASES, SERVICES } from '../../src/ports/resources.ts'
import { HEALTHY_API } from './api-client.ts'
import { addressesOf } from './observation.ts'
import type { Replica } from './pod.ts'
import { PlainHost } from './segment.ts'
import { isApiStep } from './steps.ts'
import type { FaultStep, Prefix, Target, UserStep } from './steps.ts'
import type { World } from './world.ts'

/** Between the router advertisements that two nodes get. */
const ADVERTISEMENT_SPREAD_MS = 700
const SCAN_INTERVAL_MS = 5000

/** Resolves when a fault is over; for other steps, without simulated time. */
export async function perform(world: World, step: UserStep | FaultStep): Promise<void> {
  const { users, clock, nodes } = world
  if (isApiStep(step)) return users.perform(step)
  switch (step.do) {
    case 'addHost':
      return addHost(world, step.ip)
    case 'addConflict':
      return addConflict(world, step.service)
    case 'prefix':
      return changePrefix(world, step.prefix)
    case 'scan':
      return scan(world, step.ms)
    case 'partition': {
      const named = (names: readonly string[]) => nodes.filter(({ name }) => names.includes(name))
      const heal = world.segment.partition(named([step.node]), named(step.others))
      return delay(clock, step.ms).then(heal)
    }
    case 'kill':
      return findTarget(world, step.target)?.kill()
    case 'pause':
      findTarget(world, step.target)?.pause(step.ms)
      return delay(clock, step.ms)
    case 'replaceSpeakers':
      if (step.detection) world.installation = { ...world.installation, detection: step.detection }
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

async function changePrefix({ users, nodes, clock }: World, prefix: Prefix): Promise<void> {
  const { administrator } = users
  administrator.settings = { ...administrator.settings, prefix }
  for (const node of nodes) {
    node.setPrefix(administrator.settings.prefix)
    await delay(clock, ADVERTISEMENT_SPREAD_MS)
  }
}

async function scan({ clock, client, nodes, users }: World, ms: number): Promise<void> {
  const end = clock.now() + ms
  for (const node of nodes) node.pingedUntil = end
  while (clock.now() < end) {
    for (const ip of Object.values(users.state.pools).flat()) client.request(ip)
    await delay(clock, SCAN_INTERVAL_MS)
  }
}

function addHost(world: World, ip: string): void {
  // Otherwise it would be a conflict.
  if (world.client.neighbors.has(ip) || world.holdersOf(ip).length > 0) return
  attachHost(world, ip, world.foreign)
}

function addConflict(world: World, service: string): void {
  const [ip = ''] = addressesOf(world.objects(SERVICES).get(service))
  const isAnnounced = world.nodeWithMac(world.client.neighbors.get(ip)) !== undefined
  if (isAnnounced) attachHost(world, ip, world.conflicts)
}

function attachHost({ segment, foreign, conflicts }: World, ip: string, list: Set<string>): void {
  if (foreign.has(ip) || conflicts.has(ip)) return
  list.add(ip)
  new PlainHost(segment, (0xe0 + foreign.size + conflicts.size).toString(16), [ip]).announce(ip)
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
  step: Extract<FaultStep, { do: 'cut' | 'reboot' | 'pauseFilter' }>,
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
    node.bootedAt = world.clock.now() + step.ms
    const replicas = [...world.speakers, ...world.controllers]
    for (const replica of replicas) if (replica.node === node) replica.kill(step.ms)
  }
  await delay(world.clock, step.ms)
  reconnect()
}
