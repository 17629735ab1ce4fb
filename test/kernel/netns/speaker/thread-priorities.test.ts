/** Scheduling of a speaker's threads, for nodes with few processors. */
import assert from 'node:assert/strict'
import { existsSync, readFileSync, readdirSync } from 'node:fs'
import { after, before, test } from 'node:test'
import { ensureLabPackages } from '../../../../tools/host/packages.ts'
import { reading } from '../../../support/lab/timing/readings.ts'
import { until } from '../../../support/lab/timing/until.ts'
import { PacketProcess, createNamespaces, removeNamespaces } from '../layer2/packet-namespaces.ts'

let thread: PacketProcess

before(async () => {
  await ensureLabPackages()
  await createNamespaces()
  thread = new PacketProcess()
  await thread.waitFor('ready')
})
after(async () => {
  await thread.stop()
  await removeNamespaces()
})

/** Returns the nice value of each thread. */
const readNiceness = (pid: number) =>
  new Map(
    readdirSync(`/proc/${pid}/task`).map((tid) => {
      const fields = readFileSync(`/proc/${pid}/task/${tid}/stat`, 'utf8')
        .split(') ')[1]
        ?.split(' ')
      return [Number(tid), Number(fields?.[16])] as const
    }),
  )

test('netns/thread-priorities: only the main thread has a lower priority', async () => {
  const threads = await until('the main thread to lower its priority', () => {
    const threads = reading('nice values', readNiceness(thread.pid))
    return threads.get(thread.pid) === 10 && threads
  })
  threads.delete(thread.pid)
  assert.deepEqual([...new Set(threads.values())], [0], [...threads].join(' '))
})

/** Returns the time slice of each thread in ns; undefined if the kernel does not show it. */
const readTimeSlices = (pid: number): (number | undefined)[] =>
  readdirSync(`/proc/${pid}/task`).map((tid) => {
    const text = readFileSync(`/proc/${pid}/task/${tid}/sched`, 'utf8')
    const slice = /^se\.slice\s*:\s*(\d+)$/m.exec(text)?.[1]
    return slice === undefined ? undefined : Number(slice)
  })

test('netns/thread-priorities: only the packet thread has the shortest time slice', (t) => {
  if (!existsSync('/proc/self/sched') || readTimeSlices(process.pid).includes(undefined)) {
    return t.skip('this kernel does not show time slices')
  }
  const slices = readTimeSlices(thread.pid)
  assert.equal(slices.filter((slice) => slice === 100_000).length, 1, slices.join())
})
