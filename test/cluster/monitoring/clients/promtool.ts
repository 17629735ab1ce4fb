/** Lets promtool evaluate the shipped rules on recorded scrapes. */
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { stringify } from 'yaml'
import { run } from '../../../../tools/host/processes.ts'

export type Labels = Readonly<Record<string, string>>
/** Values by series, `name{label="value"}`. */
export type Scrape = ReadonlyMap<string, string>

/** As in manifests/prometheus/. */
export const SCRAPE_MS = 30_000

const RULES = fileURLToPath(new URL('../../../../manifests/prometheus/rules.yaml', import.meta.url))
const RULES_TEXT = readFileSync(RULES, 'utf8')

export const parseLabels = (text: string): Labels =>
  Object.fromEntries(
    [...text.matchAll(/(\w+)="([^"]+)"/g)].map(([, key = '', value = '']) => [key, value]),
  )

/** Returns the series of one target that the rules use. As with `honor_labels`, the labels of a metric replace those of the target. */
export function parseExposition(text: string, target: Labels): [string, string][] {
  return [...text.matchAll(/^(\w+)(\{.*\})? (\S+)$/gm)]
    .filter(([, name = '']) => RULES_TEXT.includes(name))
    .map(([, name, own = '', value = '']) => {
      const labels = Object.entries({ ...target, ...parseLabels(own) })
      return [`${name}{${labels.map(([key, it]) => `${key}="${it}"`).join()}}`, value]
    })
}

/** Returns the labels of the result of each query, after each scrape. `value` has that of the sample. */
export async function evaluate<Name extends string>(
  scrapes: readonly Scrape[],
  queries: Readonly<Record<Name, string>>,
): Promise<Record<Name, Labels[]>[]> {
  const names = Object.keys(queries) as Name[]
  const expr = names
    .map((name) => `label_replace(${queries[name]}, "query", "${name}", "", "")`)
    .join(' or ')
  const input_series = [...new Set(scrapes.flatMap((it) => [...it.keys()]))].map((series) => ({
    series,
    values: scrapes.map((it) => it.get(series) ?? 'stale').join(' '),
  }))
  // promtool prints a result only if it is not the expected one. This one is never empty.
  const promql_expr_test = scrapes.map((_, i) => ({
    expr: `${expr} or vector(0)`,
    eval_time: `${i * SCRAPE_MS}ms`,
  }))
  const tests = [{ interval: `${SCRAPE_MS}ms`, input_series, promql_expr_test }]
  using folder = mkdtempDisposableSync(join(tmpdir(), 'bellwether-alerts-'))
  const file = join(folder.path, 'test.yaml')
  writeFileSync(file, stringify({ rule_files: [RULES], evaluation_interval: '15s', tests }))
  const { stdout, stderr } = await run(['promtool', 'test', 'rules', file])
  const results = [...`${stdout}${stderr}`.matchAll(/^ *got: ?(.*)$/gm)]
  if (results.length !== scrapes.length) throw new Error(`promtool: ${stdout}${stderr}`)
  return results.map(([, text = '']) => {
    const samples = [...text.matchAll(/\{(.*?)\} ([^,]+)/g)].map(
      ([, labels = '', value]): Labels => ({ ...parseLabels(labels), value: `${Number(value)}` }),
    )
    const entries = names.map((name) => [name, samples.filter((it) => it['query'] === name)])
    return Object.fromEntries(entries) as Record<Name, Labels[]>
  })
}
