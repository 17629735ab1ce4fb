/**
 * Measures how long this process did not run although it was due, for example because the hypervisor paused
 * the CPUs. Tests add this time to their time limits: the tested processes were paused as well.
 */

import { readFileSync } from 'node:fs'

const INTERVAL_MS = 10
/** Shorter delays are normal and not counted. */
const MIN_MS = 20

let [lastMs, totalMs] = [performance.now(), 0]

function update(): void {
  const now = performance.now()
  const lateMs = now - lastMs - INTERVAL_MS
  lastMs = now
  if (lateMs >= MIN_MS) totalMs += lateMs
}
setInterval(update, INTERVAL_MS).unref()

/** Returns a function that returns the total delay in ms since this call. */
export function lateness(): () => number {
  update()
  const before = totalMs
  return () => {
    update()
    return totalMs - before
  }
}

/** Returns the time in µs in which some process of the machine waited for a CPU (Linux, `Documentation/accounting/psi.rst`). */
function readCpuPressure(): number {
  try {
    return Number(/^some .*total=(\d+)/m.exec(readFileSync('/proc/pressure/cpu', 'utf8'))?.[1])
  } catch {
    return 0
  }
}

/**
 * Like `lateness`, for time limits on several processes: adds the time in which any process waited for a CPU, up to
 * `maxMs`. So the limit applies exactly on an idle machine.
 */
export function contention(maxMs: number): () => number {
  const [late, before] = [lateness(), readCpuPressure()]
  return () => late() + Math.min(maxMs, (readCpuPressure() - before) / 1000)
}
