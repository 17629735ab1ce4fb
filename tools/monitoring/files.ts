/**
 * Generated files of manifests/prometheus/: alert rules (as rule file and PrometheusRule) and Grafana
 * dashboard.
 */
import { stringify } from 'yaml'
import { BELLWETHER } from './alerts.ts'
import { ROWS } from './dashboard.ts'
import { grafanaDashboard } from './grafana.ts'
import { METALLB } from './metallb-alerts.ts'
import { RECORDING_RULES } from './paging-alerts.ts'
import { runbookOf } from './rule.ts'
import type { Alert } from './rule.ts'

const rule = (alert: Alert) => ({
  alert: alert.alert,
  expr: alert.expr,
  ...(alert.for && { for: alert.for }),
  labels: alert.labels,
  annotations: { message: alert.message, runbook: runbookOf(alert) },
})

/** With a scrape every 30 s, an alert then ends within a minute of the repair. */
const interval = '15s'

const GROUPS = {
  groups: [
    { name: 'metallb.rules', interval, rules: METALLB.map(rule) },
    { name: 'bellwether.rules', interval, rules: [...RECORDING_RULES, ...BELLWETHER.map(rule)] },
  ],
}

const yaml = (it: object): string =>
  stringify(it, { aliasDuplicateObjects: false, lineWidth: 0, singleQuote: true })

/** Returns paths and contents, without the notice that the files are generated. */
export function monitoringFiles(): { readonly path: string; readonly text: string }[] {
  return [
    { path: 'manifests/prometheus/rules.yaml', text: yaml(GROUPS) },
    {
      path: 'manifests/prometheus/prometheus-rule.yaml',
      text: yaml({
        apiVersion: 'monitoring.coreos.com/v1',
        kind: 'PrometheusRule',
        metadata: {
          name: 'bellwether',
          namespace: 'metallb-system',
          labels: { app: 'metallb', prometheus: 'k8s', role: 'alert-rules' },
        },
        spec: GROUPS,
      }),
    },
    {
      path: 'manifests/prometheus/grafana-dashboard.json',
      text: `${JSON.stringify(grafanaDashboard(ROWS), null, 2)}\n`,
    },
  ]
}
