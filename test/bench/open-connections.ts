/**
 * `make bench-open-connections`: broken connections when addresses move, without and with connection forwarding. Each run
 * keeps 50 connections open to VIPs of both families and both traffic policies, with a request on each every 20 ms.
 * Another client opens new connections, and counts the ARP requests and neighbor solicitations that two nodes answer.
 * Runs in a new lab and removes it at the end, unless KEEP_LAB=1.
 *
 *   node test/bench/open-connections.ts [--runs 10] [--only service,rolling]
 */
import { setTimeout as delay } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { AddressWatch } from '../support/lab/clients/address-watch.ts'
import {
  allStable,
  debugView,
  installSteady,
  poolYaml,
  ready,
  speakerOn,
  speakersReady,
} from '../support/lab/product/bellwether.ts'
import { installWithComponents } from '../support/lab/product/components.ts'
import { Lab } from '../support/lab/lab.ts'
import { step } from '../../tools/host/progress.ts'
import { externalIp, serviceObject } from '../support/lab/product/services.ts'
import { owner } from '../support/lab/clients/vip.ts'
import { SCENARIOS as FAILURES } from './failover-scenarios.ts'
import type { Phase, Scenario } from './failover-scenarios.ts'
import type { OpenConnectionsResult } from './open-connections-client.ts'
import { closeConnections, createServices, openConnections } from './open-connections-run.ts'

const NAMESPACE = 'bench-open'
const PREEMPT_DELAY_S = 6
/** Several requests on each connection after the last move. */
const SETTLE_MS = 2000
/** Number of VIPs with the policy Local, the last ones of `createServices`. */
const LOCAL_VIPS = 2
/** The others have declared the node dead, and it believes that it owns all addresses. */
const CUT_MS = 15_000

const SCENARIOS: Readonly<Record<string, Scenario | undefined>> = {
  service: {
    phases: [
      {
        title: 'another Service created',
        act: async (lab) => {
          await lab.apply(serviceObject(NAMESPACE, 'another', {}))
          await externalIp(lab, `${NAMESPACE}/another`)
        },
      },
      {
        title: '… deleted',
        act: async (lab) => {
          await lab.kubectl('-n', NAMESPACE, 'delete', 'service', 'another')
        },
      },
    ],
  },
  rolling: FAILURES['rolling'],
  // `kubectl bellwether drain` and `undrain` set and remove this label.
  exclude: FAILURES['exclude'],
  kill: FAILURES['kill'],
  // The cable, or the port at the switch: the node loses its carrier.
  cable: returns('cable', (lab, node) => lab.cut(node)),
  port: returns('port at the switch, with carrier', (lab, node) => lab.disablePort(node)),
  switch: returns('switch behind it', (lab, node) => {
    const others = lab.nodes.filter((it) => it !== node)
    return lab.partition(node, [...others, 'cp', 'client'])
  }),
}

/** A node that never owned the addresses gets its network back. */
function returns(what: string, cut: (lab: Lab, node: string) => Promise<void>): Scenario {
  return {
    phases: [
      {
        title: `another node without its ${what} for 15 s`,
        act: async (lab, { node: owner }) => {
          const owners = (await debugView(lab, owner)).owners.map((it) => it.owner)
          const node = lab.nodes.find((it) => !owners.includes(it))
          if (node === undefined) throw new Error(`each node owns an address: ${owners.join()}`)
          await cut(lab, node)
          await delay(CUT_MS)
          await Promise.all([lab.heal(node), lab.partition(node, [])])
          // TCP repeats lost packets ever more slowly: connections to pods on this node need as long again.
          await delay(CUT_MS)
        },
      },
    ],
  }
}

const { values } = parseArgs({
  options: {
    runs: { type: 'string', default: '10' },
    only: { type: 'string', default: Object.keys(SCENARIOS).join() },
  },
})
const runs = Number(values.runs)
if (!(Number.isInteger(runs) && runs > 0)) {
  throw new Error(`--runs: expected a positive integer, got ${values.runs}`)
}
const scenarios = values.only.split(',').map((name): Scenario => {
  const scenario = SCENARIOS[name]
  if (scenario) return scenario
  throw new Error(`--only: expected some of ${Object.keys(SCENARIOS).join()}, got ${name}`)
})

const lab = new Lab({ prefix: process.env['LAB'] ?? 'bwbench', proxyMode: 'nftables' })

interface Result extends OpenConnectionsResult {
  readonly doubles: number
  readonly newConnections: number
  readonly failed: number
}

async function measure(
  ips: readonly string[],
  { act, moves }: Phase,
  node: string,
): Promise<Result> {
  const [ip = ''] = ips
  const watch = await AddressWatch.start(lab, ips)
  const client = await openConnections(lab, ips)
  await act(lab, await speakerOn(lab, node))
  if (moves) await owner(lab, ip, node)
  else {
    await speakersReady(lab)
    await allStable(lab)
  }
  await delay(SETTLE_MS)
  const result = await closeConnections(client)
  const addresses = await watch.stop()
  // With the policy Cluster, new connections also reach pods on a node that is cut off.
  const local = addresses.slice(-LOCAL_VIPS)
  return {
    ...result,
    doubles: total(addresses, ({ arp }) => arp.doubles),
    newConnections: total(local, ({ tcp }) => tcp.total),
    failed: total(local, ({ tcp }) => tcp.failed),
  }
}

const total = <T>(list: readonly T[], value: (item: T) => number): number =>
  list.reduce((sum, item) => sum + value(item), 0)

function print(title: string, results: readonly Result[]): void {
  const reasons = new Map<string, number>()
  for (const { broken } of results) {
    for (const [reason, count] of Object.entries(broken)) {
      reasons.set(reason, (reasons.get(reason) ?? 0) + count)
    }
  }
  const broken = [...reasons.values()].reduce((a, b) => a + b, 0)
  const pause = Math.max(...results.map(({ longestPauseMs }) => longestPauseMs))
  const list = [...reasons].map(([reason, count]) => `${count} ${reason}`).join(', ')
  const count = (name: 'connections' | 'doubles' | 'newConnections' | 'failed') =>
    total(results, (result) => result[name])
  console.log(
    `  ${title}: ${broken} of ${count('connections')} broken${list && ` (${list})`}, longest pause ${pause} ms; ` +
      `${count('doubles')} requests answered by two nodes, ` +
      `${count('failed')} of ${count('newConnections')} new connections failed`,
  )
}

async function run(ips: readonly string[], { phases, cleanUp }: Scenario): Promise<void> {
  const results = phases.map((): Result[] => [])
  for (let i = 0; i < runs; i++) {
    await ready(lab)
    await allStable(lab)
    const victim = await speakerOn(lab, await owner(lab, ips[0] ?? ''))
    for (const [i, phase] of phases.entries()) {
      results[i]?.push(await measure(ips, phase, victim.node))
    }
    await cleanUp?.(lab, victim)
  }
  for (const [i, { title }] of phases.entries()) print(title, results[i] ?? [])
}

await lab.up()
try {
  await lab.apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: NAMESPACE } })
  let ips: readonly string[] | undefined
  // In this order: the rules outlast the container.
  for (const isForwarding of [false, true]) {
    const mode = `${isForwarding ? 'with' : 'without'} connection forwarding`
    await step(`installing Bellwether ${mode}`, async () => {
      if (isForwarding) {
        await installWithComponents(lab, ['connection-forwarding'], PREEMPT_DELAY_S)
      } else await installSteady(lab, PREEMPT_DELAY_S)
      const addresses = ['172.18.4.10-172.18.4.30', 'fd00:18::4:10-fd00:18::4:30']
      await lab.apply(poolYaml(NAMESPACE, addresses))
      ips ??= await createServices(lab, NAMESPACE)
    })
    console.log(`\n${mode}, ${runs} runs:`)
    for (const scenario of scenarios) await run(ips ?? [], scenario)
  }
} finally {
  if (process.env['KEEP_LAB'] !== '1') await lab.down()
}
