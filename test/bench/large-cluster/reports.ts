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
import { figures } from './figures.ts'
import { LIMITS } from './limits.ts'
import type { MeteredLoop } from './metered-loop.ts'
import { servePlugin } from './plugin-server.ts'
import type { Context } from './programs.ts'

const BUILD = fileURLToPath(new URL('../../../tools/plugin.ts', import.meta.url))
/** Prints the processor time of the main thread, in ms. V8's helper threads work beside it. */
const METER = `process.on('exit', () => {
  const { user, system } = process.threadCpuUsage()
  console.error((user + system) / 1000)
})`

const report = (title: string, ms: number) => figures.push({ title, limitMs: LIMITS.report, ms })

/** `service`: the operand of the commands that need one. */
export async function measureReports({ cluster, programs }: Context, service: string) {
  await measurePlugin(cluster.server, service)
  await measureDashboard(programs.loop, cluster.server)
}

async function measurePlugin(cluster: Cluster, service: string): Promise<void> {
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
      report(`plugin: ${name}`, await run([name]))
    for (const name of ['where', 'explain']) report(`plugin: ${name}`, await run([name, service]))
  } finally {
    server.close()
    rmSync(cwd, { recursive: true })
  }
}

async function measureDashboard(loop: MeteredLoop, server: Cluster): Promise<void> {
  const thread = await startClient(loop, 'dashboard', server)
  await loop.next(thread, 'done')
  loop.resetUsage()
  thread.send('report', undefined)
  await loop.next(thread, 'done')
  report('dashboard: first report', loop.usage.dashboard.totalMs)
  thread.stop()
}
