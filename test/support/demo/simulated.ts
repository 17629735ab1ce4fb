/**
 * The demo without a lab: the tutorial and a failover on the simulated cluster. Its clock starts in the past, so that these steps
 * need no waiting. Then it follows the real clock, by which the browser computes the ages in the dashboard.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { formatExplanation } from '../../../src/report/explain/explain.ts'
import { formatStatus } from '../../../src/report/status.ts'
import { renderText } from '../../../src/report/text/text.ts'
import type { StyledText } from '../../../src/report/text/text.ts'
import { runReports } from '../../simulation/product/reports.ts'
import { withSimulatedTime } from '../../simulation/product/time.ts'
import { startDashboard } from './dashboard.ts'
import { SimulatedCluster } from './simulated-cluster.ts'

const SERVICE = 'default/nginx'
const FILES = ['ip-pool', 'advertise', 'test-lb', 'test-lb2']
/** Simulated times: until the speakers are stable, and after each of the two steps. */
const [START_MS, STEP_MS] = [45_000, 10_000]
const TICK_MS = 50
/** After a laptop has slept, the simulation catches up in such steps, and reads keys in between. */
const MAX_TICK_MS = 30_000
/** Without a terminal. */
const DEFAULT_DURATION_S = 20
/** With Ctrl-C and Ctrl-D, which a raw terminal passes on. */
const QUIT_KEYS = ['q', '\x03', '\x04']

const realNow = Date.now
const hasTerminal = process.stdin.isTTY && process.stdout.isTTY
const durationS = Number(process.env['DURATION'] || (hasTerminal ? Infinity : DEFAULT_DURATION_S))

function printReport(command: string, text: StyledText): void {
  console.log(`\n$ kubectl bellwether ${command}`)
  console.log(renderText(text, undefined, process.stdout.columns || 120).trimEnd())
}

async function followTutorial(cluster: SimulatedCluster): Promise<void> {
  for (const file of FILES.map((name) => `examples/tutorial/${name}.yaml`)) {
    console.log(`$ kubectl apply -f ${file}`)
    await cluster.apply(file)
  }
  await cluster.world.clock.advance(STEP_MS)
  printReport('status', formatStatus((await runReports(cluster.world)).status))
}

async function explain({ world }: SimulatedCluster): Promise<void> {
  const { explanations } = await runReports(world)
  const explanation = explanations.find(({ service }) => service === SERVICE)
  if (explanation) printReport(`explain ${SERVICE}`, formatExplanation(explanation))
}

function toggleCable(cluster: SimulatedCluster): void {
  if (cluster.cutNode !== undefined) {
    console.log(`\nThe cable of ${cluster.cutNode} is back.`)
    console.log(
      'Addresses can return to it. The dashboard can need a minute to show the node as ready.',
    )
    return cluster.reconnect()
  }
  const ip = cluster.addressOf(SERVICE)
  cluster.cutOwner(ip, (node, outageMs) => {
    const seconds = (outageMs / 1000).toFixed(2)
    console.log(`Failover: ${node} announces ${ip} after ${seconds} s (simulated time).`)
  })
  console.log(`\n${cluster.cutNode} announces ${ip}. Its cable is cut now.`)
}

function printKeys({ cutNode }: SimulatedCluster): void {
  const action = cutNode ? `plug ${cutNode} back in` : 'cut the cable of the announcing node'
  console.log(`Keys: [space] ${action}   [e] explain   [q] quit`)
}

/** Keys wait in a queue, because only one caller at a time may advance the clock. */
async function runInRealTime(cluster: SimulatedCluster): Promise<void> {
  const { clock, journal } = cluster.world
  const keys: string[] = []
  if (hasTerminal) {
    process.stdin.setRawMode(true).on('data', (bytes) => keys.push(...bytes.toString()))
    printKeys(cluster)
  } else console.log(`No terminal: the demo ends in ${durationS} s. DURATION=600 keeps it longer.`)
  for (const endsAt = realNow() + durationS * 1000; realNow() < endsAt; await delay(TICK_MS)) {
    await clock.advance(Math.max(0, Math.min(MAX_TICK_MS, realNow() - Date.now())))
    // Only tests read the journal, which would grow without end.
    journal.length = 0
    for (const key of keys.splice(0)) {
      if (QUIT_KEYS.includes(key)) return
      if (key === ' ') toggleCable(cluster)
      if (key === 'e') await explain(cluster)
      printKeys(cluster)
    }
  }
}

if (!(durationS >= 0)) {
  console.error(`DURATION: expected a number of seconds, got "${process.env['DURATION']}"`)
  process.exit(2)
}
console.log(`SIMULATION: the real controller, speakers and dashboard run in this process.
Kubernetes, its three nodes, the network and all times are simulated. You cannot connect to the Services.\n`)
const startsAt = realNow() - START_MS - 2 * STEP_MS
await withSimulatedTime(async (clock) => {
  const cluster = new SimulatedCluster(clock)
  await cluster.start()
  const url = await startDashboard(cluster.world)
  await clock.advance(START_MS)
  await followTutorial(cluster)
  toggleCable(cluster)
  await clock.advance(STEP_MS)
  await explain(cluster)
  console.log(`\nThe dashboard of the simulated cluster shows the failover: ${url}`)
  await runInRealTime(cluster)
}, startsAt)
// The server and the terminal would keep the process alive.
process.stdout.write('The simulation has ended. There is nothing to remove.\n', () =>
  process.exit(),
)
