/** Counts the calls of all functions in src/, callbacks included: a measure of work that does not depend on the machine. */
import { Session } from 'node:inspector/promises'

const SOURCES = new URL('../../src/', import.meta.url).href

export async function countCalls(work: () => unknown): Promise<number> {
  const session = new Session()
  session.connect()
  try {
    await session.post('Profiler.enable')
    await session.post('Profiler.startPreciseCoverage', { callCount: true })
    await work()
    const { result } = await session.post('Profiler.takePreciseCoverage')
    return result
      .filter(({ url }) => url.startsWith(SOURCES))
      .flatMap(({ functions }) => functions)
      .reduce((sum, { ranges }) => sum + (ranges[0]?.count ?? 0), 0)
  } finally {
    session.disconnect()
  }
}
