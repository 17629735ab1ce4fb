/** The dashboard of a controller in a cluster, opened by the commands of docs/operate.md. */
import assert from 'node:assert/strict'
import { delimiter, dirname } from 'node:path'
import { after, test } from 'node:test'
import { fileURLToPath } from 'node:url'
import type {
  DashboardReport,
  ServicePath,
} from '../../../src/report/dashboard/dashboard-report.ts'
import { binaries } from '../../support/lab/software/binaries.ts'
import { commandsBelow } from '../../support/lab/product/documented.ts'
import { must } from '../../../tools/host/processes.ts'
import { Running } from '../../support/lab/clients/running.ts'
import { reading } from '../../support/lab/timing/readings.ts'
import { passes, until } from '../../support/lab/timing/until.ts'
import { owner } from '../../support/lab/clients/vip.ts'
import { fixture, lab } from './harness.ts'

const GUIDE = 'docs/operate.md'
const ROOT = fileURLToPath(new URL('../../../', import.meta.url))
const URL_OF_PAGE = 'http://localhost:8080/'
const LABEL = 'node.kubernetes.io/exclude-from-external-load-balancers'

const vips = fixture('dashboard', ['172.18.15.10-172.18.15.20'])

/** Command line that runs the commands in the root folder of the project, as the administrator. */
const shell = async (commands: string): Promise<string[]> => {
  const { kubectl } = await binaries()
  const path = `PATH=${dirname(kubectl)}${delimiter}${process.env['PATH'] ?? ''}`
  const env = [path, `KUBECONFIG=${lab.kubeconfig}`]
  return ['env', '-C', ROOT, ...env, 'sh', '-euc', commands]
}

after(async () => {
  await must(await shell(commandsBelow(GUIDE, 'Disable')))
})

/** Whether the dashboard answers inside the pod of the controller. */
async function isServed(): Promise<boolean> {
  const script = `fetch('http://127.0.0.1:8080/').then(() => 'yes', () => 'no').then(console.log)`
  const inPod = ['exec', 'deploy/controller', '--', 'node', '-e', script]
  return (await lab.kubectl('-n', 'metallb-system', ...inPod)).trim() === 'yes'
}

/** Subscribes to the event stream as the page does. The returned function has the last report. */
async function subscribe(signal: AbortSignal): Promise<() => DashboardReport | undefined> {
  let report: DashboardReport | undefined
  const { body } = await fetch(`${URL_OF_PAGE}reports`, { signal })
  const read = async () => {
    let text = ''
    for await (const chunk of body?.pipeThrough(new TextDecoderStream()) ?? []) {
      const events = (text + chunk).split('\n\n')
      text = events.pop() ?? ''
      for (const event of events) {
        const data = /^event: report\ndata: (.*)$/m.exec(event)?.[1]
        if (data !== undefined) report = JSON.parse(data) as DashboardReport
      }
    }
  }
  read().catch((error: unknown) => {
    if (!signal.aborted) throw error
  })
  return () => reading('the last report', report)
}

test('e2e/dashboard: opened as documented, it shows nodes, an address, and a handover as it happens', async () => {
  const ip = await vips.expose('shown')
  const before = await vips.home('shown', ip)
  assert.equal(await isServed(), false, 'it is off by default')
  const commands = commandsBelow(GUIDE, 'Enable').split('\n')
  const forward = commands.pop() ?? ''
  await must(await shell(commands.join('\n')))
  const forwarding = new Running(await shell(`exec ${forward}`))
  const stop = new AbortController()
  try {
    const page = await until('the page', () => fetch(URL_OF_PAGE)).catch((error: unknown) => {
      throw new Error(forwarding.stderr, { cause: error })
    })
    assert.match(await page.text(), /<script/)
    const report = await subscribe(stop.signal)
    const shown = () => report()?.services.find(({ key }) => key === vips.key('shown'))
    await until(`${before} to be shown as owner`, () => shown()?.owner?.node === before)
    assert.deepEqual(shown()?.addresses, [ip])
    await passes('the path of the Service', async () => {
      const response = await fetch(`${URL_OF_PAGE}services/${vips.key('shown')}`)
      const { nodes } = (await response.json()) as ServicePath
      assert.deepEqual([nodes[0]?.name, nodes[0]?.addresses], [before, [ip]])
    })
    await passes('all nodes to be shown as ready', () => {
      const speakers = report()?.speakers.map((it) => [it.node, it.nodeReady, it.speaker])
      const expected = [...lab.nodes].sort().map((node) => [node, true, 'ready'])
      assert.deepEqual(speakers, expected)
    })
    const known = new Set(Object.keys(report()?.failovers ?? {}))
    await lab.kubectl('label', 'node', before, `${LABEL}=`)
    const move = await until('the move', () =>
      Object.entries(report()?.failovers ?? {}).find(([key, { service }]) => {
        return service === vips.key('shown') && !known.has(key)
      }),
    )
    const { from, to, addresses, cause } = move[1]
    assert.deepEqual([from, addresses, cause], [before, [ip], 'handover'])
    assert.equal(await isServed(), true)
    await until(`${to} to be shown as owner`, () => shown()?.owner?.node === to)
    assert.equal(await owner(lab, ip, before), to)
    await until(`${before} to be shown as excluded`, () =>
      report()?.speakers.some((it) => it.node === before && it.excluded),
    )
  } finally {
    stop.abort()
    await forwarding.stop()
    await lab.kubectl('label', 'node', before, `${LABEL}-`)
  }
})
