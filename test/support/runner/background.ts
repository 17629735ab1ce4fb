/** Starts processes with a low priority, so that they do not delay tests that run in real time. */
import { AsyncLocalStorage } from 'node:async_hooks'
import type { ChildProcess } from 'node:child_process'
import { subscribe } from 'node:diagnostics_channel'
import { constants, getPriority, setPriority } from 'node:os'

const isBackground = new AsyncLocalStorage<boolean>()
/** Only root may raise a priority. */
const NICE = Math.max(getPriority(), constants.priority.PRIORITY_BELOW_NORMAL)

// `run` of node:test does not return its processes.
subscribe('child_process', (message) => {
  if (!isBackground.getStore()) return
  const { process: child } = message as { process: ChildProcess }
  child.once('spawn', () => child.pid && setPriority(child.pid, NICE))
})

/** Runs `work`. The processes that it starts get a low priority, which their children inherit. */
export const inBackground = <T>(work: () => Promise<T>): Promise<T> => isBackground.run(true, work)
