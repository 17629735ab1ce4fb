/** Processor time of the calling thread. */

export function processorMs(): number {
  // Linux then brings the time of this thread up to date. Otherwise it grows in ticks of several ms.
  process.cpuUsage()
  const { user, system } = process.threadCpuUsage()
  return (user + system) / 1000
}
