/** Processor time of the plugin's commands, each as a process of the bundle, and of the dashboard's reports. */
import { execFile, execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { EXIT_PROBLEM } from '../../../src/cli/exit-codes.ts'
import type { Cluster } from '../../../src/ports/cluster.ts'
import { startClient } from './api-server.ts'
import { median, repeat, report, reportMedian } from './figures.ts'
import type { MeteredLoop, Usage } from './metered-loop.ts'
import { servePlugin } from './plugin-server.ts'

const BUILD = fileURLToPath(new URL('../../../tools/plugin.ts', import.meta.url))
/** Prints the processor time of all threads, in ms. */
const METER = `process.on('exit', () => {
  const { user, system } = process.cpuUsage()
  console.error((user + system) / 1000)
})`

/** `service`: the operand of the commands that need one. `prefix`: of the titles. */
export async function measureReports(
  loop: MeteredLoop,
  server: Cluster,
  service: string,
  prefix = '',
): Promise<void> {
  await measurePlugin(server, service, prefix)
  await measureDashboard(loop, server, prefix)
}

async function measurePlugin(cluster: Cluster, service: string, prefix: string): Promise<void> {
  const cwd = mkdtempSync(join(tmpdir(), 'bellwether-bench-'))
  const server = await servePlugin(cluster)
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const kubeconfig = {
    clusters: [{ name: 'a', cluster: { server: url, 'insecure-skip-tls-verify': true } }],
    users: [{ name: 'a', user: {} }],
    contexts: [{ name: 'a', context: { cluster: 'a', user: 'a' } }],
    'current-context': 'a',
  }
  const run = (command: readonly string[]) =>
    new Promise<number>((resolve, reject) => {
      const args = ['--require', './meter.cjs', 'kubectl-bellwether', ...command]
      const options = { cwd, env: { KUBECONFIG: 'kubeconfig' }, maxBuffer: Infinity }
      execFile(process.execPath, args, options, (error: Error | null, _, stderr) => {
        if (error && !('code' in error && error.code === EXIT_PROBLEM)) reject(error)
        else resolve(Number(stderr))
      })
    })
  try {
    execFileSync(process.execPath, [BUILD, cwd])
    writeFileSync(join(cwd, 'kubeconfig'), JSON.stringify(kubeconfig))
    writeFileSync(join(cwd, 'meter.cjs'), METER)
    for (const name of ['status', 'pools', 'bgp', 'members', 'doctor', 'rebalance'])
      await reportMedian(`${prefix}plugin: ${name}`, 'linear', () => run([name]))
    for (const name of ['where', 'explain'])
      await reportMedian(`${prefix}plugin: ${name}`, 'linear', () => run([name, service]))
  } finally {
    server.close()
    rmSync(cwd, { recursive: true })
  }
}

async function measureDashboard(loop: MeteredLoop, server: Cluster, prefix: string): Promise<void> {
  const thread = await startClient(loop, 'dashboard', server)
  async function untilDone(): Promise<Usage> {
    loop.resetUsage()
    await loop.next(thread, 'done')
    return loop.usage.dashboard
  }
  function measureReport(): Promise<Usage> {
    thread.send('report', undefined)
    return untilDone()
  }
  const print = (title: string, runs: readonly Usage[]) =>
    report({
      title: `${prefix}dashboard: ${title}`,
      goal: 'linear',
      ms: median(runs.map(({ totalMs }) => totalMs)),
      longestTurnMs: median(runs.map(({ longestMs }) => longestMs)),
    })
  print('start', [await untilDone()])
  print('first report', [await measureReport()])
  print('next report', await repeat(measureReport, ({ totalMs }) => totalMs))
  thread.stop()
}
