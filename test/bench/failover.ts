/**
 * `make bench-failover`: outage that a client on the segment sees when the owner of a VIP fails, for each of
 * the scenarios in failover-scenarios.ts. Runs in a new lab and removes it at the end, unless KEEP_LAB=1.
 *
 *   node test/bench/failover.ts [--runs 20] [--only link,kill] [--settle 3] [--detection fast] [--json FILE]
 *
 * A run begins when all speakers are ready and only one node has answered for `--settle` seconds. That node
 * is the victim.
 */
import { writeFileSync } from 'node:fs'
import { parseArgs } from 'node:util'
import {
  NAMESPACE as NAMESPACE_OF_SPEAKERS,
  install,
  poolYaml,
  ready,
  speakerOn,
  speakersReady,
} from '../support/lab/product/bellwether.ts'
import { summarize, formatTable } from '../support/lab/clients/failover-summary.ts'
import type { RunResult } from '../support/lab/clients/failover-summary.ts'
import { Lab } from '../support/lab/lab.ts'
import { step } from '../../tools/host/progress.ts'
import {
  externalIp,
  serviceObject,
  startBackendOnEachNode,
} from '../support/lab/product/services.ts'
import { SCENARIOS } from './failover-scenarios.ts'
import type { Scenario } from './failover-scenarios.ts'
import { SegmentWatch } from './segment-watch.ts'

const NAMESPACE = 'bench-failover'

const { values } = parseArgs({
  options: {
    runs: { type: 'string', default: '20' },
    only: { type: 'string', default: Object.keys(SCENARIOS).join() },
    settle: { type: 'string', default: '3' },
    detection: { type: 'string', default: 'steady' },
    json: { type: 'string' },
  },
})
const [runs, settleMs] = [Number(values.runs), Number(values.settle) * 1000]
if (!(Number.isInteger(runs) && runs > 0))
  throw new Error(`--runs: expected a positive integer, got ${values.runs}`)
if (!(settleMs > 0)) throw new Error(`--settle: expected seconds, got ${values.settle}`)
const scenarios = values.only.split(',').map((name): [string, Scenario] => {
  const scenario = SCENARIOS[name]
  if (scenario) return [name, scenario]
  throw new Error(`--only: expected some of ${Object.keys(SCENARIOS).join()}, got ${name}`)
})

const lab = new Lab({ prefix: process.env['LAB'] ?? 'bwbench', proxyMode: 'nftables' })
/** Results of each phase by its title, one per run. */
const results = new Map<string, RunResult[]>()

/**
 * Creates a Service and returns its address. It has a backend on every node and `externalTrafficPolicy:
 * Local`: the failure of a node then affects only the VIP, not the backends of other nodes.
 */
async function createService(): Promise<string> {
  await lab.apply(poolYaml(NAMESPACE, ['172.18.3.10-172.18.3.20']))
  await startBackendOnEachNode(lab, NAMESPACE)
  const spec = { externalTrafficPolicy: 'Local' }
  await lab.apply(serviceObject(NAMESPACE, 'vip', { spec }))
  return externalIp(lab, `${NAMESPACE}/vip`)
}

async function run(ip: string, { phases, cleanUp }: Scenario): Promise<void> {
  await speakersReady(lab)
  const watch = new SegmentWatch(lab, ip, settleMs)
  try {
    let mac = await watch.rest()
    const victim = await speakerOn(lab, await lab.nodeByMac(mac))
    const starts: { title: string; mac: string; fromMs: number }[] = []
    for (const { title, act, moves } of phases) {
      starts.push({ title, mac, fromMs: Date.now() })
      await act(lab, victim)
      mac = await watch.rest(moves && mac)
    }
    await speakersReady(lab)
    await watch.rest()
    for (const [i, { title, mac, fromMs }] of starts.entries()) {
      const toMs = starts[i + 1]?.fromMs ?? Infinity
      results.set(title, [...(results.get(title) ?? []), watch.figures(mac, { fromMs, toMs })])
    }
    await cleanUp?.(lab, victim)
  } finally {
    await watch.stop()
  }
}

await lab.up()
try {
  await step('installing Bellwether', () => install(lab))
  const setting = `BELLWETHER_FAILURE_DETECTION=${values.detection}`
  await lab.kubectl('-n', NAMESPACE_OF_SPEAKERS, 'set', 'env', 'daemonset/speaker', setting)
  await ready(lab)
  const ip = await createService()
  for (const [name, scenario] of scenarios) {
    await step(`${name}, ${runs} runs`, async () => {
      for (let i = 0; i < runs; i++) await run(ip, scenario)
    })
  }
} finally {
  // After an error, print the results up to then.
  const summaries = [...results].map(([title, runs]) => summarize(title, runs))
  console.log(`\n${formatTable(summaries)}`)
  if (values.json !== undefined) writeFileSync(values.json, JSON.stringify(summaries, null, 2))
  if (process.env['KEEP_LAB'] !== '1') await lab.down()
}
