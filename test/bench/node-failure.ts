/**
 * `make bench-node-failure`: connections to a VIP that fail after the failure of a node, without and with
 * `--dead-nodes=protect`, and endpoints that are removed by mistake. Three endpoints, one on each node; a client opens a
 * connection every 50 ms. Runs in a new lab and removes it at the end, unless KEEP_LAB=1.
 *
 *   node test/bench/node-failure.ts [--runs 20] [--only off,endpoints,live] [--json FILE]
 *     [--proxy-mode iptables] [--control-plane]
 *
 * `--control-plane`: the node that fails also has an API server and the leading controller manager. kube-proxies that
 * were connected to it notice after up to 45 s, or earlier with the settings in docs/node-failure.md, which the lab takes
 * from the environment.
 */
import { writeFileSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import {
  NAMESPACE as BELLWETHER,
  allStable,
  installSteady,
  poolYaml,
  ready,
} from '../support/lab/product/bellwether.ts'
import { parseProxyMode } from '../support/lab/cluster/context.ts'
import { RemovedPods, installWithDeadNodes } from '../support/lab/product/dead-nodes.ts'
import { quantile } from '../support/lab/clients/failover-summary.ts'
import { Lab } from '../support/lab/lab.ts'
import { countFailed } from '../support/lab/clients/outage.ts'
import { step } from '../../tools/host/progress.ts'
import {
  externalIp,
  serviceObject,
  startBackendOnEachNode,
} from '../support/lab/product/services.ts'
import { LIVE_FAULTS } from './node-failure-faults.ts'
import type { LiveFault } from './node-failure-faults.ts'
import { expectedFailures, failNode, recovered } from './node-failure-run.ts'
import type { Failure, FailureOptions, Target } from './node-failure-run.ts'

const NAMESPACE = 'bench-node-failure'
const PREEMPT_DELAY_S = 6

/** `endpoints`: the controller only; `both`: also the connection filter. */
type Mode = 'off' | 'endpoints' | 'both'

interface Scenario {
  readonly title: string
  readonly mode: Mode
  readonly failure: FailureOptions
  readonly apiStopped?: true
  /** Services with different pods; default 1. */
  readonly services?: number
  /** Overrides `--runs`. */
  readonly runs?: number
}

const ENDPOINTS = { timeoutMs: 1000, windowMs: 6000 }
const BOTH = { timeoutMs: 5000, windowMs: 6000 }
const CONTROL_PLANE_WINDOW_MS = 60_000
/** A kubelet restores its pods within 10 s. */
const RESTORE_MS = 15_000

const SCENARIOS: Readonly<Record<string, Scenario>> = {
  off: {
    title: 'without --dead-nodes',
    mode: 'off',
    failure: { victim: 'other', timeoutMs: 1000, windowMs: 90_000 },
    runs: 1,
  },
  endpoints: {
    title: 'endpoints removed, no connection filter',
    mode: 'endpoints',
    failure: { victim: 'other', ...ENDPOINTS },
  },
  'endpoints-owner': {
    title: '… the node owned the VIP',
    mode: 'endpoints',
    failure: { victim: 'owner', ...ENDPOINTS },
  },
  'ten-services': {
    title: '… ten Services',
    mode: 'endpoints',
    failure: { victim: 'other', ...ENDPOINTS },
    services: 10,
  },
  both: {
    title: 'with the connection filter',
    mode: 'both',
    failure: { victim: 'other', ...BOTH },
  },
  'both-owner': {
    title: '… the node owned the VIP',
    mode: 'both',
    failure: { victim: 'owner', ...BOTH },
  },
  'api-stopped': {
    title: '… the API server was stopped before',
    mode: 'both',
    failure: { victim: 'other', ...BOTH },
    apiStopped: true,
  },
}
const LIVE = 'live'

const { values } = parseArgs({
  options: {
    runs: { type: 'string', default: '20' },
    only: { type: 'string', default: [...Object.keys(SCENARIOS), LIVE].join() },
    json: { type: 'string' },
    'proxy-mode': { type: 'string', default: 'nftables' },
    'control-plane': { type: 'boolean', default: false },
  },
})

const secondControlPlane = values['control-plane']
const proxyMode = parseProxyMode(values['proxy-mode'])
const lab = new Lab({ prefix: process.env['LAB'] ?? 'bwbench', proxyMode, secondControlPlane })

/** Prints a result at once: a run of all scenarios takes an hour. */
const print = (title: string, result: string, bar: string): void => {
  console.log(`\n  ${title}\n    measured: ${result}\n    aim:      ${bar}\n`)
}
const results: Record<string, readonly Failure[]> = {}
let installed: Mode | undefined

async function setMode(mode: Mode): Promise<void> {
  if (mode === installed) return
  await step(`installing Bellwether, mode ${mode}`, async () => {
    if (mode === 'off') return installSteady(lab, PREEMPT_DELAY_S)
    await installWithDeadNodes(lab, PREEMPT_DELAY_S)
    if (mode === 'both') return
    const speaker = ['daemonset/speaker', '-c', 'speaker', 'BELLWETHER_CONNECTION_FILTER-']
    await lab.kubectl('-n', BELLWETHER, 'set', 'env', ...speaker)
    await ready(lab)
  })
  installed = mode
}

/** Creates a Service with its own pod on each node. Returns its VIP. */
async function createService(namespace: string): Promise<string> {
  await startBackendOnEachNode(lab, namespace)
  await lab.apply(serviceObject(namespace, 'vip', {}))
  return externalIp(lab, `${namespace}/vip`)
}

/** Adds other Services to the target while `work` runs. */
async function withServices(
  target: Target,
  count: number,
  work: (target: Target) => Promise<void>,
): Promise<void> {
  const namespaces = Array.from({ length: count - 1 }, (_, i) => `${NAMESPACE}-${i + 2}`)
  const ips = await Promise.all(namespaces.map(createService))
  const services = namespaces.map((namespace) => `${namespace}/vip`)
  await work({ services: [...target.services, ...services], ips: [...target.ips, ...ips] })
  if (count > 1) await lab.kubectl('delete', 'namespace', ...namespaces)
}

/**
 * The node returns soon, which counts as a false alarm. New controllers do not know of it, and remove endpoints again.
 */
async function replaceControllers(): Promise<void> {
  await lab.kubectl('-n', BELLWETHER, 'delete', 'pod', '-l', 'component=controller')
  await ready(lab)
}

/** Adds one element per run to `failures`. */
async function measure(
  target: Target,
  scenario: Scenario,
  runs: number,
  failures: Failure[],
): Promise<void> {
  const failure = secondControlPlane
    ? { ...scenario.failure, victim: lab.nodes.at(-1) ?? '', windowMs: CONTROL_PLANE_WINDOW_MS }
    : scenario.failure
  if (scenario.apiStopped) {
    await recovered(lab, target)
    await lab.stopApiServer()
  }
  try {
    for (let i = 0; i < runs; i++) {
      if (scenario.apiStopped) await allStable(lab)
      else
        await Promise.all([recovered(lab, target), scenario.mode !== 'off' && replaceControllers()])
      if (secondControlPlane) await lab.leadOnWorker()
      failures.push(await failNode(lab, target, failure))
      if (values.json !== undefined) writeFileSync(values.json, JSON.stringify(results))
    }
  } finally {
    if (scenario.apiStopped) await lab.startApiServer()
  }
}

async function report({ title, mode, failure }: Scenario, failures: readonly Failure[]) {
  const { timeoutMs, windowMs } = failure
  const counts = failures.map(({ begun }) => countFailed(begun, 0))
  const sum = (numbers: readonly number[]) => numbers.reduce((a, b) => a + b, 0)
  const ofAll = (list: typeof counts) =>
    `${sum(list.map(({ failed }) => failed))} of ${sum(list.map(({ total }) => total))}`
  if (mode !== 'both') {
    const last = counts.map(({ lastFailedMs }) => lastFailedMs)
    const seconds = (q: number) => {
      const ms = quantile(last, q)
      // Connections failed to the end.
      return ms > windowMs - timeoutMs ? `> ${windowMs / 1000} s` : `${(ms / 1000).toFixed(2)} s`
    }
    const name = `${title}: start of the last failed connection, worst / median of ${failures.length}`
    const bar = mode === 'off' ? '40 to 60 s' : '≤ 2 s / ≤ 1.2 s'
    print(name, `${seconds(1)} / ${seconds(0.5)} (${ofAll(counts)} failed)`, bar)
    return
  }
  const late = failures.map(({ begun }) => countFailed(begun, 0, { fromMs: 1000 }))
  const percent = (share: number) => `${(share * 100).toFixed(1)} %`
  const share = sum(late.map(({ failed }) => failed)) / sum(late.map(({ total }) => total))
  const sysctl = ['sysctl', '-n', 'net.ipv4.tcp_syn_linear_timeouts']
  const linearTimeouts = Number((await lab.exec('client', sysctl)).stdout)
  const chance = percent(expectedFailures(timeoutMs, linearTimeouts))
  const name = `${title}: failed connections that began later than 1 s, ${failures.length} runs`
  print(name, `${percent(share)} (${ofAll(late)})`, `≤ 1 %; by chance up to ${chance}`)
}

async function countRemovals({ title, bar, inject }: LiveFault): Promise<void> {
  await replaceControllers()
  await allStable(lab)
  const removed = await RemovedPods.of(lab)
  await inject(lab)
  await delay(RESTORE_MS)
  const removals = removed.all
  await removed.stop()
  const seconds = ({ from, to }: (typeof removals)[number]) =>
    to === undefined ? 'for ever' : `${(Date.parse(to) - Date.parse(from)) / 1000} s`
  const list = removals.map((removal) => `${removal.pod} ${seconds(removal)}`)
  print(`endpoints removed: ${title}`, list.join(', ') || 'none', bar)
}

await lab.up()
try {
  await setMode('off')
  await lab.apply(poolYaml(NAMESPACE, ['172.18.4.10-172.18.4.30']))
  const ip = await createService(NAMESPACE)
  const target: Target = { services: [`${NAMESPACE}/vip`], ips: [ip] }
  for (const name of values.only.split(',')) {
    const scenario = SCENARIOS[name]
    if (scenario) {
      const runs = scenario.runs ?? Number(values.runs)
      await setMode(scenario.mode)
      const failures: Failure[] = []
      results[name] = failures
      await withServices(target, scenario.services ?? 1, (target) =>
        step(`${name}, ${runs} runs`, () => measure(target, scenario, runs, failures)),
      )
      await report(scenario, failures)
    } else if (name === LIVE) {
      await setMode('both')
      for (const fault of LIVE_FAULTS) await step(fault.title, () => countRemovals(fault))
    } else {
      const known = [...Object.keys(SCENARIOS), LIVE].join()
      throw new Error(`--only: expected some of ${known}, got ${name}`)
    }
  }
} finally {
  if (process.env['KEEP_LAB'] !== '1') await lab.down()
}
