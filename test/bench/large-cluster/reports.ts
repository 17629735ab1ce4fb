/** Processor time of the plugin's commands, each as a process of the bundle, and of the dashboard's reports. */
import { execFile, execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { runInSlices } from '../../../src/adapters/process/slices.ts'
import { EXIT_PROBLEM } from '../../../src/cli/exit-codes.ts'
import type { Steps } from '../../../src/core/steps.ts'
import type { Clock } from '../../../src/ports/clock.ts'
import { keyOf } from '../../../src/ports/cluster.ts'
import type { Cluster } from '../../../src/ports/cluster.ts'
import { SNAPSHOT_RESOURCES, scopeOf } from '../../../src/ports/resources.ts'
import { DashboardModel } from '../../../src/report/dashboard/dashboard-model.ts'
import { SNAPSHOT_PARTS } from '../../../src/report/snapshot/snapshot.ts'
import { NAMESPACE } from '../../simulation/product/world/objects.ts'
import { median, repeat, report, reportMedian } from './figures.ts'
import { processorMs } from './metered-loop.ts'
import { servePlugin } from './plugin-server.ts'

const BUILD = fileURLToPath(new URL('../../../tools/plugin.ts', import.meta.url))
/** Prints the processor time of all threads, in ms. */
const METER = `process.on('exit', () => {
  const { user, system } = process.cpuUsage()
  console.error((user + system) / 1000)
})`
const OF_NODES = { fieldSelector: 'involvedObject.kind=Node' }

/** `service`: the operand of the commands that need one. `prefix`: of the titles. */
export async function measureReports(server: Cluster, service: string, prefix = ''): Promise<void> {
  await measurePlugin(server, service, prefix)
  await measureDashboard(server, prefix)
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

async function measureDashboard(server: Cluster, prefix: string): Promise<void> {
  const model = new DashboardModel({ namespace: NAMESPACE, loadBalancerClass: undefined })
  for (const part of SNAPSHOT_PARTS) {
    const resource = SNAPSHOT_RESOURCES[part]
    const scope = { ...scopeOf(resource, NAMESPACE), ...(part === 'nodeEvents' && OF_NODES) }
    // Copies, so that no parser knows them yet.
    for (const object of await server.list(resource, scope))
      model.put(part, keyOf(object), structuredClone(object))
  }
  function* format(): Steps {
    const content = yield* model.report(Date.now())
    yield
    JSON.stringify(content)
  }
  const measure = () => measureTurns(format())
  const title = `${prefix}dashboard: first report`
  report({ title, goal: 'linear', ...(await measure()) })
  const runs = await repeat(measure, ({ ms }) => ms)
  report({
    title: `${prefix}dashboard: next report`,
    goal: 'linear',
    ms: median(runs.map(({ ms }) => ms)),
    longestTurnMs: median(runs.map(({ longestTurnMs }) => longestTurnMs)),
  })
}

async function measureTurns(steps: Steps): Promise<{ ms: number; longestTurnMs: number }> {
  const startMs = processorMs()
  let [turnStartMs, longestTurnMs] = [startMs, 0]
  const endTurn = () => {
    longestTurnMs = Math.max(longestTurnMs, processorMs() - turnStartMs)
    turnStartMs = processorMs()
  }
  const clock: Clock = {
    now: processorMs,
    after(_, fire) {
      endTurn()
      queueMicrotask(fire)
      return { cancel: () => undefined }
    },
  }
  await runInSlices(clock, steps)
  endTurn()
  return { ms: turnStartMs - startMs, longestTurnMs }
}
