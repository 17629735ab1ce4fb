/**
 * `make bench-bgp-failover`: failures, updates and reboots of nodes that announce a Service by BGP, as a client behind a
 * real router sees them. Three nodes, policy Local, an endpoint on each. Then false alarms of BFD beside FRR. Runs in a
 * new lab and removes it at the end, unless KEEP_LAB=1.
 *
 *   node test/bench/bgp-failover.ts [--runs 20] [--minutes 5] [--only failure,update,reboot,alarms]
 */
import { parseArgs } from 'node:util'
import { installSteady } from '../support/lab/product/bellwether.ts'
import { quantile } from '../support/lab/clients/failover-summary.ts'
import { startGatewayRouter } from '../support/lab/network/gateway-router.ts'
import { Lab } from '../support/lab/lab.ts'
import { step } from '../../tools/host/progress.ts'
import { countFalseAlarms } from '../kernel/netns/bgp/bfd-alarms.ts'
import { frrWithBfd } from '../kernel/netns/bgp/router-configs.ts'
import { failNode, rebootNode, updateSpeakers } from './bgp-failover-run.ts'
import { announcedByAll, createTarget, setPeer } from './bgp-failover-target.ts'
import type { Peer, Target } from './bgp-failover-target.ts'
import { printTable } from './print-table.ts'
import type { Row } from './print-table.ts'

/** Intervals of BFD with the multiplier 3, and the latest start of a connection that fails. */
const FAILURES = [
  { bfdMs: 300, goalMs: 1000 },
  { bfdMs: 100, goalMs: 400 },
  { bfdMs: 50, goalMs: 250 },
] as const

const { values } = parseArgs({
  options: {
    runs: { type: 'string', default: '20' },
    minutes: { type: 'string', default: '5' },
    only: { type: 'string', default: 'failure,update,reboot,alarms' },
  },
})
const [runs, minutes] = [Number(values.runs), Number(values.minutes)]
if (!(Number.isInteger(runs) && runs > 0)) {
  throw new Error(`--runs: expected a positive integer, got ${values.runs}`)
}
if (!(minutes > 0)) throw new Error(`--minutes: expected a number, got ${values.minutes}`)
const only = values.only.split(',')

const rows: Row[] = [['', 'measured', 'goal']]
const sum = (numbers: readonly number[]) => numbers.reduce((a, b) => a + b, 0)

/** Runs `measure` for one node after the other, each time with all nodes as next hops. */
async function repeat<T>(
  title: string,
  target: Target,
  peer: Peer,
  measure: (target: Target, node: string) => Promise<T>,
): Promise<T[]> {
  const { nodes } = target.lab
  const results: T[] = []
  await step(`${title}, ${runs} runs`, async () => {
    await setPeer(target, peer)
    for (let i = 0; i < runs; i++) {
      await announcedByAll(target, peer.bfdMs)
      results.push(await measure(target, nodes[i % nodes.length] ?? ''))
      console.log(`  ${JSON.stringify(results.at(-1))}`)
    }
  })
  return results
}

/**
 * Runs in which BFD lost a living node do not count: on a busy machine, that happens with short intervals. If no connection
 * fails, BFD had lost the node before.
 */
async function reportFailures(target: Target): Promise<void> {
  for (const { bfdMs, goalMs } of FAILURES) {
    const title = `a node fails, BFD ${bfdMs} ms × 3: start of the last failed connection`
    const results = await repeat(title, target, { bfdMs, gracefulRestart: false }, failNode)
    const valid = results.filter((it) => it.falseAlarms === 0 && it.failed > 0)
    const last = valid.map(({ lastFailedMs }) => lastFailedMs)
    const measured = `${quantile(last, 1)} ms, median ${quantile(last, 0.5)} ms (${valid.length} runs)`
    rows.push([title, measured, `≤ ${goalMs} ms`])
  }
}

async function reportUpdates(target: Target): Promise<void> {
  for (const peer of [{ gracefulRestart: true }, { gracefulRestart: true, bfdMs: 300 }]) {
    const title = `update of all speakers, graceful restart${peer.bfdMs ? `, BFD ${peer.bfdMs} ms × 3` : ''}`
    const results = await repeat(title, target, peer, updateSpeakers)
    const count = (name: 'packets' | 'lost' | 'connections') => sum(results.map((it) => it[name]))
    const broken = sum(results.flatMap((it) => Object.values(it.broken)))
    rows.push([`${title}: lost packets`, `${count('lost')} of ${count('packets')}`, '0'])
    rows.push(['… broken connections', `${broken} of ${count('connections')}`, '0'])
  }
}

async function reportReboots(target: Target): Promise<void> {
  const title = 'shutdown and reboot of a node, graceful restart: failed new connections'
  const results = await repeat(title, target, { gracefulRestart: true }, rebootNode)
  const count = (name: 'failed' | 'total') => sum(results.map((it) => it[name]))
  rows.push([title, `${count('failed')} of ${count('total')}`, '0'])
}

async function reportFalseAlarms(): Promise<void> {
  const title = `false alarms of BFD in ${minutes} min with busy processors`
  const { sessions, errors } = await step(title, () => countFalseAlarms(minutes))
  for (const { intervalMs, bellwether, frr } of sessions) {
    const goal = intervalMs === 300 ? '0, and never more than FRR' : ''
    rows.push([`${title}, ${intervalMs} ms × 3`, `${bellwether}; FRR ${frr}`, goal])
  }
  for (const error of errors) console.log(`  ${error}`)
}

async function measureInLab(): Promise<void> {
  const lab = new Lab({ prefix: process.env['LAB'] ?? 'bwbench', proxyMode: 'nftables' })
  await lab.up()
  try {
    const router = await startGatewayRouter(lab, frrWithBfd(50))
    try {
      await step('installing Bellwether', () => installSteady(lab))
      const target = await createTarget(lab, router)
      if (only.includes('failure')) await reportFailures(target)
      if (only.includes('update')) await reportUpdates(target)
      if (only.includes('reboot')) await reportReboots(target)
    } finally {
      await router.remove()
    }
  } finally {
    if (process.env['KEEP_LAB'] !== '1') await lab.down()
  }
}

try {
  if (only.some((name) => name !== 'alarms')) await measureInLab()
  if (only.includes('alarms')) await reportFalseAlarms()
} finally {
  // After an error, print the results up to then.
  printTable(rows)
}
