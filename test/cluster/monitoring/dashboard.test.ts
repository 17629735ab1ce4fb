/** Checks the Grafana dashboard: its metrics exist, its panels do not overlap. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { BELLWETHER } from '../../../tools/monitoring/alerts.ts'
import { METALLB } from '../../../tools/monitoring/metallb-alerts.ts'
import { RECORDING_RULES } from '../../../tools/monitoring/paging-alerts.ts'
import { ROWS } from '../../../tools/monitoring/dashboard.ts'
import { exportedByController, exportedBySpeaker, seriesOf } from './exported.ts'

/** Returns the metrics in a PromQL expression, with the labels in their matchers. */
function metricsIn(expr: string): { readonly name: string; readonly labels: readonly string[] }[] {
  const found = expr.matchAll(/\b((?:metallb|bellwether|process)_\w+)(?:\{([^}]*)\})?/g)
  return [...found].map(([, name = '', matchers = '']) => ({
    name,
    labels: [...matchers.matchAll(/(\w+)(?:=|!)/g)].map(([, label = '']) => label),
  }))
}

const PANELS = ROWS.flatMap(({ panels }) => panels)
const EXPRESSIONS = [
  ...PANELS.flatMap(({ queries }) => queries.map(([, expr]) => expr)),
  ...[...METALLB, ...BELLWETHER, ...RECORDING_RULES].map(({ expr }) => expr),
]
/** Labels that Prometheus adds. */
const SCRAPE_LABELS = ['job', 'instance', 'le']

test('monitoring/dashboard: dashboard and alerts use only metrics and labels that the programs export', async () => {
  const both = [await exportedByController(), await exportedBySpeaker()]
  const series = new Set(both.flatMap(seriesOf))
  const labels = new Map(both.flatMap((metrics) => [...metrics]))
  assert.ok(EXPRESSIONS.length > 50)
  const wrong = EXPRESSIONS.flatMap(metricsIn).flatMap(({ name, labels: wanted }) => {
    if (!series.has(name)) return [name]
    const known = [...(labels.get(name)?.labels ?? []), ...SCRAPE_LABELS]
    return wanted.filter((label) => !known.includes(label)).map((label) => `${name}{${label}}`)
  })
  assert.deepEqual([...new Set(wrong)], [])
})

interface Grid {
  readonly x: number
  readonly y: number
  readonly w: number
  readonly h: number
}

test('monitoring/dashboard: panels do not overlap and fit the width', () => {
  const url = new URL('../../../manifests/prometheus/grafana-dashboard.json', import.meta.url)
  const { panels } = JSON.parse(readFileSync(url, 'utf8')) as {
    panels: { readonly id: number; readonly title: string; readonly gridPos: Grid }[]
  }
  assert.equal(panels.length, PANELS.length + ROWS.length)
  const taken = new Map<string, string>()
  for (const { title, gridPos } of panels) {
    assert.ok(gridPos.x + gridPos.w <= 24, title)
    for (let x = gridPos.x; x < gridPos.x + gridPos.w; x++) {
      for (let y = gridPos.y; y < gridPos.y + gridPos.h; y++) {
        assert.equal(taken.get(`${x} ${y}`), undefined, `${title} overlaps another panel`)
        taken.set(`${x} ${y}`, title)
      }
    }
  }
})
