/**
 * Floods all open ports of controllers and speakers at the same time, from a host without credentials. No leader
 * and no owner changes, memory stays limited, and other clients still get answers.
 */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { after, test } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { NAMESPACE, findLogged, leader } from '../../support/lab/product/bellwether.ts'
import { lateness } from '../../support/lab/timing/lateness.ts'
import { StealTime } from '../../support/lab/timing/steal-time.ts'
import { until } from '../../support/lab/timing/until.ts'
import { owner } from '../../support/lab/clients/vip.ts'
import { fixture, installSteady, lab } from './harness.ts'

const SECONDS = Number(process.env['FLOOD_SECONDS'] ?? 600)
/** Peak of the resident memory (docs/measurements.md). */
const MAX_MIB = { controller: 384, speaker: 512 }
const DATAGRAMS_PER_SECOND = 10_000
/** Addresses of the attacker for the three kinds of connections. */
const ALIASES = ['172.18.0.201', '172.18.0.202', '172.18.0.203']
const WEBHOOK = 'validate-metallb-io-v1beta1-ipaddresspool'

/** By `performance.now()`. */
const startedAt = performance.now()
const vips = fixture('floods', ['172.18.7.0/26'], 3, installSteady)

interface Pod {
  readonly metadata: { readonly name: string }
  readonly spec: { readonly nodeName: string }
  readonly status: {
    readonly podIP: string
    readonly hostIP: string
    readonly containerStatuses: readonly { readonly restartCount: number }[]
  }
}

const podsOf = async (component: string): Promise<readonly Pod[]> => {
  const path = `/api/v1/namespaces/${NAMESPACE}/pods?labelSelector=component%3D${component}`
  return (await lab.get<{ items: readonly Pod[] }>(path)).items
}

/** Everything that a flood must not change. */
async function state(ip: string) {
  const all = [...(await podsOf('controller')), ...(await podsOf('speaker'))]
  const lease = `/apis/coordination.k8s.io/v1/namespaces/${NAMESPACE}/leases/bellwether-controller`
  const { spec } = await lab.get<{ spec: { readonly leaseTransitions: number } }>(lease)
  return {
    restarts: all.map(({ metadata, status }) => [
      metadata.name,
      status.containerStatuses.map(({ restartCount }) => restartCount),
    ]),
    leader: await leader(lab),
    leaseTransitions: spec.leaseTransitions,
    owner: await owner(lab, ip),
    expiredLeases: lab.nodes.flatMap((node) => expiredLeases(node)),
  }
}

/** Number of answers by URL and status. */
type Answers = Readonly<Record<string, Readonly<Record<string, number>>>>

/** Statuses that show that the flood has reached a limit, or cost as much as possible. */
const expectedAnswers = (url: string): readonly string[] =>
  url.includes(WEBHOOK) ? ['200', '413'] : url.startsWith('https') ? ['429'] : ['200']

const late = lateness()
const cpuShortage = new StealTime(() => [late()])

after(() => cpuShortage.stop())

/** Ownership leases of a speaker that expired, except for those while even this process got no CPU time. */
function expiredLeases(node: string): readonly object[] {
  const offset = Date.now() - performance.now()
  return findLogged(lab, node, 'speaker', 'process-paused').filter(({ time, pausedMs }) => {
    const endedAt = Date.parse(String(time)) - offset
    const shortageMs = cpuShortage.maxMs(endedAt - Number(pausedMs) - 100, endedAt + 100)
    return endedAt > startedAt && shortageMs < Number(pausedMs) / 4
  })
}

const peakMemoryMiB = (pid: number): number =>
  Number(/^VmHWM:\s+(\d+) kB/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1024

async function createScraper(): Promise<string> {
  const { namespace } = vips
  await lab.kubectl('-n', namespace, 'create', 'serviceaccount', 'scraper')
  const role = '--clusterrole=metallb-system:metrics-reader'
  const account = `--serviceaccount=${namespace}:scraper`
  await lab.kubectl('delete', 'clusterrolebinding', 'flood-scraper', '--ignore-not-found')
  await lab.kubectl('create', 'clusterrolebinding', 'flood-scraper', role, account)
  return (await lab.kubectl('-n', namespace, 'create', 'token', 'scraper')).trim()
}

test('e2e/floods: a host without credentials cannot stop controllers or speakers', async (t) => {
  const ip = await vips.expose('web')
  await vips.home('web', ip)
  const token = await createScraper()
  const [controllers, speakers] = [await podsOf('controller'), await podsOf('speaker')]
  for (const { status } of controllers) {
    const route = ['ip', 'route', 'replace', status.podIP, 'via', status.hostIP]
    assert.equal((await lab.exec('client', route)).code, 0)
    t.after(() => lab.exec('client', ['ip', 'route', 'del', status.podIP]))
  }
  for (const alias of ALIASES) {
    await lab.exec('client', ['ip', 'addr', 'replace', `${alias}/16`, 'dev', 'eth0'])
    t.after(() => lab.exec('client', ['ip', 'addr', 'del', `${alias}/16`, 'dev', 'eth0']))
  }
  const before = await state(ip)

  const urls = [
    ...controllers.flatMap(({ status: { podIP } }) => [
      `https://${podIP}:9443/${WEBHOOK}`,
      `https://${podIP}:9120/metrics`,
      `http://${podIP}:17472/healthz`,
    ]),
    ...speakers.map(({ status: { podIP } }) => `https://${podIP}:9120/metrics`),
  ]
  // An attacker has its own processors: here, the others have priority.
  const start = (path: string, ...argv: string[]) => {
    const script = fileURLToPath(new URL(path, import.meta.url))
    return lab.spawn('client', ['nice', '-n', '5', process.execPath, script, ...argv])
  }
  const flood = start('../../support/lab/faults/port-flood.ts', ...ALIASES, ...urls)
  const target = speakers.find(({ spec }) => spec.nodeName === before.owner)?.status.podIP ?? ''
  const gossip = [
    '../../kernel/netns/gossip/gossip-flood.ts',
    target,
    `${DATAGRAMS_PER_SECOND}`,
    'true',
  ] as const
  const gossipFlood = start(...gossip, ...ALIASES)
  const endsAt = performance.now() + SECONDS * 1000
  let scrapes = 0
  do {
    await delay(Math.min(15_000, SECONDS * 250))
    for (const { metadata, status } of [...controllers, ...speakers]) {
      const url = `https://${status.podIP}:9120/metrics`
      const header = `Authorization: Bearer ${token}`
      await until(`metrics of ${metadata.name}`, async () => {
        const { stdout } = await lab.exec('cp', ['curl', '-skm', '10', '-H', header, url])
        return stdout.includes('process_resident_memory_bytes')
      })
      scrapes++
    }
    assert.deepEqual(await state(ip), before)
  } while (performance.now() < endsAt)

  const answers = await until(
    'all kinds of answers to the attacker',
    () => {
      assert.equal(gossipFlood.stderr + flood.stderr, '')
      const counts = JSON.parse(flood.stdout.split('\n').at(-2) ?? '{}') as Answers
      const missing = urls.flatMap((url) =>
        expectedAnswers(url)
          .filter((status) => !counts[url]?.[status])
          .map((it) => `${it} ${url}`),
      )
      if (missing.length > 0) throw new Error(`no answer ${missing.join()}`)
      return counts
    },
    { timeoutMs: 120_000 },
  )
  assert.deepEqual(await state(ip), before)
  await Promise.all([flood.stop(), gossipFlood.stop()])
  t.diagnostic(`${scrapes} scrapes, answers to the attacker: ${JSON.stringify(answers, null, 1)}`)
  for (const [component, pods] of Object.entries({ controller: controllers, speaker: speakers })) {
    for (const { metadata, spec } of pods) {
      const pid = await lab.podProcess(spec.nodeName, NAMESPACE, metadata.name, component)
      const mib = peakMemoryMiB(pid)
      t.diagnostic(`${metadata.name}: at most ${mib.toFixed(0)} MiB`)
      assert.ok(mib < MAX_MIB[component as keyof typeof MAX_MIB], `${metadata.name}: ${mib} MiB`)
    }
  }
  await lab.kubectl('delete', 'clusterrolebinding', 'flood-scraper')
})
