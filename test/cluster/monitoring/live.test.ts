/**
 * Prometheus with the configuration and rules of the manifests: scrapes a controller and two speakers over
 * HTTPS, authorized by a real API server, and fires alerts for faults.
 */
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { parse, stringify } from 'yaml'
import { BELLWETHER } from '../../../tools/monitoring/alerts.ts'
import { METALLB } from '../../../tools/monitoring/metallb-alerts.ts'
import { RECORDING_RULES } from '../../../tools/monitoring/paging-alerts.ts'
import { ROWS } from '../../../tools/monitoring/dashboard.ts'
import { ensureRawSocket } from '../../support/lab/software/raw-socket.ts'
import { passes, until } from '../../support/lab/timing/until.ts'
import { Installation, NAMESPACE, ROOT } from './installation.ts'
import { operatorCrds } from './operator.ts'
import { Prometheus, ensurePrometheus } from './prometheus.ts'
import type { Alert } from './prometheus.ts'

const SERVICE_ACCOUNT = ['prometheus-k8s', 'monitoring'] as const
const VIP = '10.89.0.64'
const manifest = (name: string) => readFileSync(join(ROOT, 'manifests/prometheus', name), 'utf8')

interface ScrapeConfig {
  readonly scrape_configs: readonly {
    readonly job_name: string
    readonly kubernetes_sd_configs?: unknown
  }[]
}

interface PodList {
  readonly items: readonly {
    readonly metadata: {
      readonly namespace: string
      readonly name: string
      readonly labels: Readonly<Record<string, string>>
    }
    readonly spec: {
      readonly nodeName: string
      readonly containers: readonly {
        readonly name: string
        readonly ports: readonly { readonly name: string; readonly containerPort: number }[]
      }[]
    }
    readonly status: { readonly podIP: string }
  }[]
}

/** Replaces `kubernetes_sd_configs` of the role pod, which Debian's Prometheus does not support. */
const discoverPods = ({ items }: PodList) =>
  items.flatMap(({ metadata, spec, status }) =>
    spec.containers.flatMap((container) =>
      container.ports.map((port) => ({
        targets: [`${status.podIP}:${port.containerPort}`],
        labels: {
          __meta_kubernetes_namespace: metadata.namespace,
          __meta_kubernetes_pod_name: metadata.name,
          __meta_kubernetes_pod_node_name: spec.nodeName,
          __meta_kubernetes_pod_container_name: container.name,
          __meta_kubernetes_pod_container_port_name: port.name,
          ...Object.fromEntries(
            Object.entries(metadata.labels).map(([label, value]) => [
              `__meta_kubernetes_pod_label_${label}`,
              value,
            ]),
          ),
        },
      })),
    ),
  )

/** Writes the configuration of the manifests with a token file, and with short intervals for the test. */
async function writeConfig(it: Installation): Promise<string> {
  const [name, namespace] = SERVICE_ACCOUNT
  await it.api.kubectl('create', 'namespace', namespace)
  await it.api.kubectl('create', 'serviceaccount', name, '-n', namespace)
  await it.api.apply(manifest('rbac.yaml'))
  const token = join(it.folder, 'token')
  writeFileSync(token, (await it.api.kubectl('create', 'token', name, '-n', namespace)).trim())
  writeFileSync(
    join(it.folder, 'rules.yaml'),
    manifest('rules.yaml').replaceAll('interval: 15s', 'interval: 1s'),
  )
  const as = ['--as', `system:serviceaccount:${namespace}:${name}`]
  const pods = await it.api.kubectl('get', 'pods', '-n', NAMESPACE, '-o', 'json', ...as)
  const found = join(it.folder, 'pods.json')
  writeFileSync(found, JSON.stringify(discoverPods(JSON.parse(pods) as PodList)))
  const config = parse(manifest('scrape-config.yaml')) as ScrapeConfig
  const scrape_configs = config.scrape_configs.map(({ kubernetes_sd_configs: _, ...job }) => ({
    ...job,
    scrape_interval: '1s',
    authorization: { credentials_file: token },
    file_sd_configs: [{ files: [found] }],
  }))
  const global = { scrape_interval: '1s', evaluation_interval: '1s' }
  const file = join(it.folder, 'prometheus.yaml')
  writeFileSync(file, stringify({ ...config, global, scrape_configs }))
  return file
}

let it: Installation
let prometheus: Prometheus
let crds: readonly string[]
before(async () => {
  await ensurePrometheus()
  await ensureRawSocket()
  crds = await operatorCrds()
  it = await Installation.start()
  const config = await writeConfig(it)
  prometheus = await Prometheus.start(it.daemons, it.folder, config, 9090)
  await it.pool('pool', [`${VIP}-10.89.0.65`])
  await it.advertise()
  await it.service('one')
})
after(() => it.stop())

const alertsNamed = async (alert: string): Promise<Alert[]> =>
  (await prometheus.alerts()).alerts.filter(({ labels }) => labels['alertname'] === alert)

/** Waits for `count` alerts of that name and returns their messages, sorted. */
const messages = (alert: string, count: number): Promise<string[]> =>
  until(`${count} ${alert}`, async () => {
    const all = await alertsNamed(alert)
    return all.length === count && all.map(({ annotations }) => annotations['message'] ?? '').sort()
  })

const waitForAnnouncement = () =>
  until('the address to be announced', async () => {
    const announced = await prometheus.query(`metallb_speaker_announced{ip="${VIP}"}`)
    return announced.length === 1
  })

interface Target {
  readonly labels: Readonly<Record<string, string>>
  readonly health: string
  readonly lastError: string
}

test('monitoring/live: finds and scrapes all targets over HTTPS, with the roles of the manifest', async () => {
  const targets = await until('three targets', async () => {
    const { activeTargets } = await prometheus.get<{ activeTargets: Target[] }>('targets')
    const wrong = activeTargets.filter(({ health }) => health !== 'up')
    if (wrong.length > 0) throw new Error(wrong.map(({ lastError }) => lastError).join('; '))
    return activeTargets.length === 3 && activeTargets
  })
  assert.deepEqual(targets.map(({ labels }) => `${labels['job']} ${labels['pod']}`).sort(), [
    'controller-monitor-service controller-w1',
    'speaker-monitor-service speaker-w1',
    'speaker-monitor-service speaker-w2',
  ])
})

test('monitoring/live: evaluates the rules without error; no alert fires', async () => {
  await waitForAnnouncement()
  const rules = await until('all rules to be evaluated', async () => {
    const { groups } = await prometheus.get<{
      groups: { rules: { name: string; health: string; lastError?: string }[] }[]
    }>('rules')
    const all = groups.flatMap(({ rules }) => rules)
    return all.every(({ health }) => health !== 'unknown') && all
  })
  assert.deepEqual(
    rules.map(({ name }) => name).sort(),
    [...METALLB, ...BELLWETHER, ...RECORDING_RULES]
      .map((it) => ('alert' in it ? it.alert : it.record))
      .sort(),
  )
  assert.deepEqual(
    rules.filter(({ health }) => health !== 'ok').map(({ name, lastError }) => [name, lastError]),
    [],
  )
  await until('no alerts', async () => {
    const { alerts } = await prometheus.alerts()
    if (alerts.length > 0) throw new Error(JSON.stringify(alerts))
    return true
  })
})

test('monitoring/live: alerts for a pool without a free address', async () => {
  await it.service('two')
  assert.deepEqual(await messages('MetalLBAddressPoolExhausted', 1), [
    'address pool pool has no free address for more than a minute',
  ])
  assert.deepEqual(await alertsNamed('MetalLBAddressPoolUsage95Percent'), [])
})

test('monitoring/live: alerts for each program with an invalid configuration', async () => {
  await it.pool('twice', ['10.89.1.0/24', '10.89.1.0/24'])
  assert.deepEqual(
    await messages('MetalLBStaleConfig', 3),
    [
      'controller-monitor-service at w1',
      'speaker-monitor-service at w1',
      'speaker-monitor-service at w2',
    ].map((target) => `${target} uses a stale configuration for more than a minute`),
  )
})

test('monitoring/live: alerts for another host that uses our address, with its MAC', async () => {
  const conflict = until('the alert', async () => {
    await it.arping('10.89.0.1', VIP)
    return (await alertsNamed('BellwetherAddressConflict'))[0]
  })
  const { labels, annotations } = await conflict
  assert.equal(labels['ip'], VIP)
  assert.match(labels['mac'] ?? '', /^([0-9a-f]{2}:){5}[0-9a-f]{2}$/)
  assert.equal(
    annotations['message'],
    `another host, with MAC ${labels['mac']}, uses the address ${VIP} of default/one`,
  )
})

/** Panels without data in this test. */
const EMPTY_PANELS = ['Services with a problem', 'Suspicions suppressed, by reason']

test('monitoring/live: each expression of the dashboard returns data', async () => {
  await waitForAnnouncement()
  await it.arping(VIP)
  // Nothing listens there: the session has metrics nevertheless.
  await it.api.apply({
    apiVersion: 'metallb.io/v1beta2',
    kind: 'BGPPeer',
    metadata: { name: 'router', namespace: NAMESPACE },
    spec: { myASN: 65001, peerASN: 65000, peerAddress: '10.89.0.1' },
  })
  for (const { title, queries } of ROWS.flatMap(({ panels }) => panels)) {
    for (const [, expr] of queries) {
      const ready = expr.replaceAll('$__rate_interval', '1m')
      if (EMPTY_PANELS.includes(title)) await prometheus.query(ready)
      else {
        await until(`${title}: ${ready}`, async () => {
          // The address has moved since the last test, and the new owner has not seen the conflict.
          if (title.startsWith('Address conflicts')) await it.arping('10.89.0.1', VIP)
          return (await prometheus.query(ready)).length > 0
        })
      }
    }
  }
})

test('monitoring/live: alerts for a stopped speaker', async () => {
  await it.daemons.stop('speaker-w2')
  await passes('the alert', async () => {
    const messages = (await alertsNamed('BellwetherSpeakerDown')).map(
      (it) => it.annotations['message'],
    )
    // One slow scrape of another speaker also makes a pending alert, until the next scrape.
    assert.deepEqual(messages, ['no metrics from the speaker on w2 for more than 2 min'])
  })
})

test('monitoring/live: the kinds of the Prometheus operator accept the manifests without unknown fields', async () => {
  for (const file of crds) await it.api.kubectl('create', '-f', file)
  for (const kind of ['servicemonitors', 'podmonitors', 'prometheusrules']) {
    await until(`${kind} to be served`, () => it.api.kubectl('get', kind, '-A'))
  }
  for (const name of ['service-monitors.yaml', 'pod-monitors.yaml', 'prometheus-rule.yaml']) {
    await it.api.kubectlWith(manifest(name), 'apply', '--validate=strict', '-f', '-')
  }
})
