/**
 * Processor time of each thread of a speaker at its start, for a new Service, and when a node joins or fails. All threads
 * run in this process, on a simulated clock and an API server in memory; messages between them are copied as between real
 * threads. Leaves out sockets.
 */
import { SpeakerInProcess } from './speaker-in-process.ts'
import type { ThreadTimes } from './speaker-in-process.ts'

/** Services created one by one, after the others are announced. */
const CREATED = 100

/** In µs. */
export interface NodeChanges {
  readonly joined: ThreadTimes
  readonly failed: ThreadTimes
}

/** Returns the CPU time of `work` by thread. */
async function measure(speaker: SpeakerInProcess, work: () => Promise<void>): Promise<ThreadTimes> {
  const before = speaker.cpuUs
  await work()
  const after = speaker.cpuUs
  return {
    main: after.main - before.main,
    gossip: after.gossip - before.gossip,
    packet: after.packet - before.packet,
  }
}

/** Returns the CPU time in µs per created Service, with `size` present. Leaves out the checks that also run at rest. */
export async function measureCreation(size: number): Promise<ThreadTimes> {
  const speaker = await SpeakerInProcess.start(3)
  await speaker.create(size)
  await speaker.finishReports()
  await speaker.create(CREATED, { oneByOne: true })
  const startedAt = speaker.clock.now()
  const all = await measure(speaker, () => speaker.create(CREATED, { oneByOne: true }))
  const atRest = await measure(speaker, () =>
    speaker.clock.advance(speaker.clock.now() - startedAt),
  )
  speaker.stop()
  const each = (thread: keyof ThreadTimes) => Math.max(0, all[thread] - atRest[thread]) / CREATED
  return { main: each('main'), gossip: each('gossip'), packet: each('packet') }
}

/** The speaker of a new node starts beside `nodes` others and existing Services. */
export async function measureStart(nodes: number, services: number): Promise<ThreadTimes> {
  const speaker = await SpeakerInProcess.start(nodes + 1, { services })
  await speaker.clock.advance(10_000)
  speaker.stop()
  return speaker.cpuUs
}

/** A node joins, and a member fails. The first of each warms up the compiler. */
export async function measureNodeChanges(nodes: number, services: number): Promise<NodeChanges> {
  const speaker = await SpeakerInProcess.start(nodes)
  await speaker.create(services)
  await speaker.addNode()
  const joined = await measure(speaker, () => speaker.addNode())
  await speaker.failMember('w1')
  const failed = await measure(speaker, () => speaker.failMember('w2'))
  speaker.stop()
  return { joined, failed }
}
