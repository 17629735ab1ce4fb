/**
 * Loaded before each test file. Ends its process after the last hook, also if sockets, timers, threads or child processes are
 * left. `--test-force-exit` would lose late errors, and the tests that follow a top-level `await`.
 */
import type { ChildProcess } from 'node:child_process'
import { subscribe } from 'node:diagnostics_channel'
import { setTimeout as delay } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'
import { killGroup } from '../../../tools/host/processes.ts'

/** Time in which the work that a file has left can still make it fail. */
const LATE_ERRORS_MS = 60_000
const CHECK_MS = 100
const ENTRY = pathToFileURL(process.argv[1] ?? '').href

/** Without those for which the file does not wait: the processes of a lab serve the next file. */
const children = new Set<ChildProcess>()
subscribe('child_process', (message) => {
  const { process: child } = message as { process: ChildProcess }
  const unref = child.unref.bind(child)
  child.unref = () => {
    children.delete(child)
    unref()
  }
  children.add(child.once('close', () => children.delete(child)))
})

let hasFailed = false
const onFailure = () => void (hasFailed = true)
// From file-processes.ts: no channel reports the hooks of suites.
process.on('SIGURG', onFailure)

let startCount = 0
subscribe('tracing:node.test:start', () => startCount++)
subscribe('tracing:node.test:end', (message) => {
  if ((message as { name: string }).name === '<root>') void endProcess()
})

async function endProcess(): Promise<void> {
  const count = startCount
  await import(ENTRY).catch(onFailure)
  for (let ms = 0; ms < LATE_ERRORS_MS; ms += CHECK_MS) {
    await delay(CHECK_MS, undefined, { ref: false })
    // A late error only sets the exit code.
    if (hasFailed || process.exitCode) break
  }
  // The file has declared more tests.
  if (startCount > count) return
  // At this event, node:test writes the last results and sets the exit code.
  process.emit('beforeExit', 0)
  do await delay(10)
  while (process.stdout.writableLength + process.stderr.writableLength > 0)
  for (const child of children) {
    if (child.pid !== undefined && !killGroup(child.pid, 'SIGKILL')) child.kill('SIGKILL')
  }
  process.exit()
}
