/** The processes of the test files, which `run` of node:test does not return. */
import type { ChildProcess } from 'node:child_process'
import { subscribe } from 'node:diagnostics_channel'
import type { Readable } from 'node:stream'
import { setImmediate as nextTurn } from 'node:timers/promises'

/** Each of them imports this module. */
export const END_FILE = new URL('end-file.ts', import.meta.url).href

const processes = new Set<ChildProcess>()

subscribe('child_process', (message) => {
  const { process: child } = message as { process: ChildProcess }
  child.once('spawn', () => child.spawnargs.includes(END_FILE) && processes.add(child))
  child.once('exit', () => {
    if (!processes.delete(child)) return
    for (const pipe of [child.stdout, child.stderr]) if (pipe) void endOutput(pipe)
  })
})

/** `run` waits for the end of the output, which other processes can hold open. */
async function endOutput(pipe: Readable): Promise<void> {
  // All output is in the pipe, and a whole turn of the event loop reads more than a pipe holds.
  await nextTurn()
  await nextTurn()
  if (pipe.readable) pipe.resume().push(null)
}

/** Lets the process of a file end right after its last hook. A process without a handler ignores this signal. */
export function notifyOfFailure(file: string): void {
  for (const child of processes) if (child.spawnargs.includes(file)) child.kill('SIGURG')
}
