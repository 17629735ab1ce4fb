/** Tests the alert rules by promtool: each alert fires for its fault and for no other. */
import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { stringify } from 'yaml'
import { BELLWETHER } from '../../../tools/monitoring/alerts.ts'
import { METALLB } from '../../../tools/monitoring/metallb-alerts.ts'
import { runbookOf } from '../../../tools/monitoring/rule.ts'
import { must } from '../../../tools/host/processes.ts'
import { withChanges } from './cluster-series.ts'
import { FAULTS } from './faults.ts'
import type { Fault } from './faults.ts'
import type { Firing } from './pool-alerts.ts'
import { POOL_FAULTS } from './pool-faults.ts'
import { ensurePrometheus } from './prometheus.ts'
import { SERVICE_FAULTS } from './service-faults.ts'

const ROOT = fileURLToPath(new URL('../../../', import.meta.url))
const RULES = join(ROOT, 'manifests/prometheus/rules.yaml')
const ALERTS = [...METALLB, ...BELLWETHER]
const ALL_FAULTS = [...FAULTS, ...POOL_FAULTS, ...SERVICE_FAULTS]

const folder = mkdtempSync(join(tmpdir(), 'bellwether-rules-'))
before(ensurePrometheus)
after(() => rmSync(folder, { recursive: true }))

function definitionOf({ alert, labels }: Firing) {
  const found = ALERTS.filter((it) => it.alert === alert).find(
    ({ labels: { family, severity } }) =>
      family === labels['family'] && severity === (labels['severity'] ?? severity),
  )
  return found ?? assert.fail(`no alert ${alert}`)
}

const countsByAlert = (firing: readonly Firing[]) =>
  [...Map.groupBy(firing, ({ alert }) => alert)].map(([alertname, { length }]) => ({
    labels: `{alertname="${alertname}"}`,
    value: length,
  }))

/** Converts a fault to a promtool test that expects exactly its alerts and messages. */
const toPromtoolTest = ({ name, changes, at, firing }: Fault) => ({
  name,
  interval: '1m',
  input_series: Object.entries(withChanges(changes)).map(([series, values]) => ({
    series,
    values,
  })),
  alert_rule_test: [...new Set(ALERTS.map(({ alert }) => alert))].map((alertname) => ({
    eval_time: at,
    alertname,
    exp_alerts: firing
      .filter(({ alert }) => alert === alertname)
      .map((it) => ({
        exp_labels: { ...it.labels, severity: definitionOf(it).labels.severity },
        exp_annotations: { message: it.message, runbook: runbookOf(definitionOf(it)) },
      })),
  })),
  // Checks that no other alert fires.
  promql_expr_test: [
    {
      expr: 'count by (alertname) (ALERTS{alertstate="firing"})',
      eval_time: at,
      exp_samples: countsByAlert(firing),
    },
  ],
})

test('monitoring/rules: promtool accepts the rules', async () => {
  assert.match(await must(['promtool', 'check', 'rules', RULES]), /SUCCESS: \d+ rules found/)
})

for (const [i, fault] of ALL_FAULTS.entries()) {
  const what = fault.firing.map(({ alert }) => alert).join(', ') || 'no alert'
  test(`monitoring/rules: ${fault.name}: ${what}`, async () => {
    const file = join(folder, `${i}.yaml`)
    // A longer interval for hours saves some seconds.
    const evaluation_interval = fault.at.endsWith('h') ? '5m' : '1m'
    const tests = [toPromtoolTest(fault)]
    writeFileSync(file, stringify({ rule_files: [RULES], evaluation_interval, tests }))
    await must(['promtool', 'test', 'rules', file])
  })
}

test('monitoring/rules: each alert has a fault', () => {
  const tested = new Set(ALL_FAULTS.flatMap(({ firing }) => firing.map(definitionOf)))
  assert.deepEqual(
    ALERTS.filter((alert) => !tested.has(alert)).map(({ alert }) => alert),
    [],
  )
})

test('monitoring/rules: the sections of docs/alerts.md are the alerts', () => {
  const text = readFileSync(join(ROOT, 'docs/alerts.md'), 'utf8')
  const sections = [...text.matchAll(/^### (.*)$/gm)].map(([, heading = '']) => heading)
  const wanted = new Set(ALERTS.map(({ alert, section }) => section ?? alert))
  assert.deepEqual(sections.sort(), [...wanted].sort())
})
