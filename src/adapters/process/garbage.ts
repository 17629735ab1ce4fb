/**
 * Forced garbage collections. V8 lets even a small heap grow by 8 MiB before it collects, and keeps the free pages.
 * Without the flag `--expose-gc` of the manifests, they do nothing.
 */
import type { Clock } from '../../ports/clock.ts'

const CHECK_INTERVAL_MS = 10_000
/** Size of the young generation, which V8 collects itself. */
const MIN_GROWTH_BYTES = 2 * 2 ** 20
/** A collection blocks the thread. With a larger heap, it would take too long. */
const MAX_HEAP_BYTES = 48 * 2 ** 20
/** Share of the time in which a thread at rest is busy, or waits for a processor. */
const MAX_UTILIZATION = 0.1
/** The pause after a collection, as a multiple of its duration: under a light load, a large heap grows again at once. */
const REST_FACTOR = 500
const MAX_PAUSE_MS = 60_000

export interface Heap {
  /** Bytes that it takes from the system. */
  size(): number
  /** Time in which the thread was busy since its start. */
  busyMs(): number
  collect(): void
}

/** Collects the heap of this thread, and returns its free pages to the system. */
export function collectGarbage(): void {
  globalThis.gc?.({ type: 'major', execution: 'sync', flavor: 'last-resort' })
}

const threadHeap: Heap = {
  size: () => process.memoryUsage().heapTotal,
  busyMs: () => performance.eventLoopUtilization().active,
  collect: collectGarbage,
}

/** Collects when the heap has grown and the thread is at rest. Not for threads that ARP, gossip or BFD wait for. */
export function collectGarbageAtRest(
  clock: Clock,
  { heap = threadHeap, maxBytes = MAX_HEAP_BYTES } = {},
): void {
  let collectedSize = 0
  let pausedUntil = -Infinity
  const check = (busyBeforeMs: number) => {
    const size = heap.size()
    const isAtRest = heap.busyMs() - busyBeforeMs <= MAX_UTILIZATION * CHECK_INTERVAL_MS
    const now = clock.now()
    const hasGrown = size - collectedSize > MIN_GROWTH_BYTES
    if (isAtRest && hasGrown && size <= maxBytes && now >= pausedUntil) {
      const startedAt = heap.busyMs()
      heap.collect()
      pausedUntil = now + Math.min(REST_FACTOR * (heap.busyMs() - startedAt), MAX_PAUSE_MS)
      collectedSize = heap.size()
    }
    // V8 has collected itself.
    collectedSize = Math.min(collectedSize, size)
    const busyMs = heap.busyMs()
    clock.after(CHECK_INTERVAL_MS, () => check(busyMs))
  }
  clock.after(CHECK_INTERVAL_MS, () => check(0))
}
