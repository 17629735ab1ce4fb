import assert from 'node:assert/strict'
import { test } from 'node:test'
import { WorkerThread } from './worker-thread.ts'

test('process/worker-thread: a thread that cannot start is like one that has failed', async () => {
  // A function cannot be copied to a thread.
  const thread = new WorkerThread('packet-thread', import.meta.url, { workerData: () => undefined })
  thread.send('ignored')
  await assert.rejects(thread.exited, /could not be cloned/)
  await assert.rejects(thread.next(), /could not be cloned/)
  await thread.terminate()
})
