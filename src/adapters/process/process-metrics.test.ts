import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MetricSet } from './metric-set.ts'

async function read(metrics: MetricSet<object>): Promise<Record<string, number>> {
  const samples = [...(await metrics.render({})).matchAll(/^(\w+) (\S+)$/gm)]
  return Object.fromEntries(samples.map(([, name = '', value]) => [name, Number(value)]))
}

test('adapters/process-metrics: current values of CPU, memory and files at each scrape', async () => {
  const metrics = new MetricSet<object>([])
  const before = await read(metrics)
  const { user, system } = process.cpuUsage()
  const cpu = before['process_cpu_seconds_total'] ?? NaN
  assert.ok(cpu > 0 && cpu <= (user + system) / 1e6, `${cpu} s`)
  const memory = (before['process_resident_memory_bytes'] ?? NaN) / process.memoryUsage.rss()
  assert.ok(memory > 0.5 && memory < 2, `${memory} of the expected value`)
  assert.ok((before['process_open_fds'] ?? 0) >= 3)
  const running = Date.now() / 1000 - (before['process_start_time_seconds'] ?? NaN)
  assert.ok(Math.abs(running - process.uptime()) < 1, `${running} s`)

  while (process.cpuUsage({ user, system }).user < 20_000);
  const after = await read(metrics)
  assert.ok((after['process_cpu_seconds_total'] ?? NaN) > cpu)
})
