/** Leader election between controller processes with a real API server, and the time of a failover. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { after, before, test } from 'node:test'
import { fileURLToPath } from 'node:url'
import type { Cluster } from '../../../src/ports/cluster.ts'
import { LEASES, SERVICES } from '../../../src/ports/resources.ts'
import { ingressOf } from '../../fakes/controller.ts'
import { freePorts } from '../../support/lab/network/free-ports.ts'
import { timeLimit } from '../../support/lab/timing/time-limit.ts'
import { reading } from '../../support/lab/timing/readings.ts'
import { until } from '../../support/lab/timing/until.ts'
import type { ApiServer } from './api-server.ts'
import { NAMESPACE, startInstalledApiServer } from './installed-manifest.ts'
import { MemoryLog } from '../../fakes/memory-log.ts'

const MAIN = fileURLToPath(new URL('../../../src/controller/main.ts', import.meta.url))

const FLAGS = [
  // All processes share one address, so they cannot use the same ports.
  '--webhook-mode=disabled',
  '--port=0',
  '--ml-secret-name=memberlist',
  '--deployment=controller',
]

let api: ApiServer
let cluster: Cluster
/** With the permissions of the service account of the controller. */
let kubeconfig: string
before(async () => {
  api = await startInstalledApiServer()
  cluster = api.connect(new MemoryLog())
  kubeconfig = await api.kubeconfigOf('controller', NAMESPACE)
  await api.apply({
    apiVersion: 'metallb.io/v1beta1',
    kind: 'IPAddressPool',
    metadata: { name: 'pool', namespace: NAMESPACE },
    spec: { addresses: ['10.200.0.0/24'] },
  })
})
after(() => api.stop())

interface Line {
  readonly event: string
  readonly [field: string]: unknown
}

/** Starts a controller process. */
async function start(pod: string, ...flags: string[]) {
  const [healthPort = 0] = await freePorts(1)
  const argv = [`--namespace=${NAMESPACE}`, `--pod-name=${pod}`, ...FLAGS, ...flags]
  const child = spawn(process.execPath, [MAIN, `--health-probe-port=${healthPort}`, ...argv], {
    env: { ...process.env, KUBECONFIG: kubeconfig },
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  const lines: Line[] = []
  let rest = ''
  child.stdout.on('data', (chunk: Buffer) => {
    const parts = (rest + chunk.toString()).split('\n')
    rest = parts.pop() ?? ''
    for (const part of parts) lines.push(JSON.parse(part) as Line)
  })
  const readLines = () => reading(`the log of ${pod}`, lines)
  const ready = async () => {
    readLines()
    const response = await fetch(`http://127.0.0.1:${healthPort}/readyz`)
    reading('GET /readyz', await response.text())
    return response.ok
  }
  await until(`a ready ${pod}`, ready)
  const exited = once(child, 'close')
  return {
    pod,
    lines,
    readLines,
    isLeader: () => lines.some(({ event }) => event === 'leadership-acquired'),
    waitForEvent: (event: string) =>
      until(`${pod}: ${event}`, () => readLines().find((it) => it.event === event), {
        everyMs: 20,
      }),
    signal: (name: NodeJS.Signals) => child.kill(name),
    async end(name: NodeJS.Signals) {
      if (child.exitCode === null && child.signalCode === null) child.kill(name)
      await exited
    },
  }
}

const lease = async () => {
  const lease = await cluster.get(LEASES, { namespace: NAMESPACE, name: 'bellwether-controller' })
  return lease['spec'] as { holderIdentity: string; leaseDurationSeconds: number }
}
const holder = async () => (await lease()).holderIdentity

/** Waits for the short Lease: on a slow machine, late renewals use the long one for a minute. */
const waitForShortLease = () =>
  until('a Lease of 4 s', async () => (await lease()).leaseDurationSeconds === 4, {
    timeoutMs: 180_000,
  })

const create = (name: string) =>
  cluster.create(SERVICES, {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { namespace: 'default', name },
    spec: { type: 'LoadBalancer', ports: [{ port: 80 }] },
  })

const waitForAddress = (name: string) =>
  until(
    `an address of ${name}`,
    async () => ingressOf(await cluster.get(SERVICES, { namespace: 'default', name }))[0],
    { everyMs: 20 },
  )

test('leadership: the standby takes over from a leader that is killed, stopped or paused, and no address moves', async (t) => {
  const one = await start('one')
  await one.waitForEvent('leadership-acquired')
  const two = await start('two')
  await two.waitForEvent('standby')
  assert.match(await holder(), /^one_/)
  await create('first')
  const first = await waitForAddress('first')
  assert.equal(two.isLeader(), false, JSON.stringify([one.lines, two.lines]))

  // Killed: the Lease must expire. Only the time limit needs the short one, which a busy machine may never reach.
  if (process.env['BELLWETHER_BENCH'] === '1') await waitForShortLease()
  const checkKill = timeLimit(t, 'address after SIGKILL', 5000)
  const killedAt = performance.now()
  await one.end('SIGKILL')
  await create('second')
  await waitForAddress('second')
  checkKill(performance.now() - killedAt)

  // Stopped: it releases the Lease.
  const three = await start('three')
  await three.waitForEvent('standby')
  const checkStop = timeLimit(t, 'leader after SIGTERM', 1000)
  const stoppedAt = performance.now()
  two.signal('SIGTERM')
  await three.waitForEvent('leadership-acquired')
  checkStop(performance.now() - stoppedAt)
  await two.waitForEvent('lease-released')
  await two.end('SIGTERM')
  await create('third')
  await waitForAddress('third')

  // Paused for longer than its term: it detects the lost leadership and writes nothing.
  const four = await start('four')
  await four.waitForEvent('standby')
  three.signal('SIGSTOP')
  await four.waitForEvent('leadership-acquired')
  await create('fourth')
  await waitForAddress('fourth')
  three.signal('SIGCONT')
  // The last term: after a late renewal, it may have lost and regained the Lease before.
  const lastChange = () =>
    three.readLines().findLastIndex(({ event }) => /^leadership-(acquired|lost)$/.test(event))
  await until('the end of its term', () => three.lines[lastChange()]?.event === 'leadership-lost')
  const lostAt = lastChange()
  await create('fifth')
  const addresses = [first]
  for (const name of ['second', 'third', 'fourth', 'fifth'])
    addresses.push(await waitForAddress(name))
  assert.deepEqual(
    addresses,
    [0, 1, 2, 3, 4].map((i) => `10.200.0.${i}`),
  )
  assert.match(await holder(), /^four_/)
  await three.end('SIGTERM')
  const late = three.lines.slice(lostAt)
  assert.deepEqual(
    late.filter(({ event }) => event === 'service-status-written'),
    [],
  )
  await four.end('SIGTERM')
  // The permissions of the manifest are sufficient.
  const forbidden = [one, two, three, four].flatMap(({ lines }) =>
    lines.filter((line) => JSON.stringify(line).includes('orbidden')),
  )
  assert.deepEqual(forbidden, [])
})

test('leadership: a single controller can run without leader election', async () => {
  const alone = await start('alone', '--leader-elect=false')
  await create('alone')
  await waitForAddress('alone')
  assert.equal(alone.isLeader(), false, JSON.stringify(alone.lines))
  await alone.end('SIGTERM')
})
