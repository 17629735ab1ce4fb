/** `scrape-config.yaml` finds the pods of the chart, whichever labels they have. With `helm template`. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { parse, parseAllDocuments } from 'yaml'
import { parseProgram } from '../../../src/cli/preflight/checks/program.ts'
import type { Program } from '../../../src/cli/preflight/checks/program.ts'
import { CHART, helmBinary } from '../../../tools/host/helm.ts'
import { must } from '../../../tools/host/processes.ts'

interface Job {
  readonly job_name: string
  /** The first one keeps the targets. */
  readonly relabel_configs: readonly [{ source_labels: string[]; regex: string }]
}

const file = join(CHART, '../../manifests/prometheus/scrape-config.yaml')
const jobs = (parse(readFileSync(file, 'utf8')) as { scrape_configs: Job[] }).scrape_configs

/** Returns `JOB PORT` for each target that Prometheus keeps of these pods. */
function listTargets({ podLabels, main }: Program): string[] {
  return main.ports.flatMap(({ name: port }) => {
    const found = new Map([['__meta_kubernetes_pod_container_port_name', port]])
    for (const [key, value] of Object.entries(podLabels))
      found.set(`__meta_kubernetes_pod_label_${key.replaceAll(/\W/g, '_')}`, value)
    return jobs
      .filter(({ relabel_configs: [{ source_labels, regex }] }) =>
        new RegExp(`^(?:${regex})$`).test(source_labels.map((it) => found.get(it)).join(';')),
      )
      .map(({ job_name }) => `${job_name} ${port}`)
  })
}

for (const metallbNames of [false, true]) {
  test(`chart-scrape: each program is a target of its job with metallbNames=${metallbNames}`, async () => {
    const values = `--set=metallbNames=${metallbNames},image.repository=localhost/bellwether`
    const argv = ['template', 'metallb', CHART, '--kube-version=1.34', values]
    const objects = parseAllDocuments(await must([await helmBinary(), ...argv]))
    for (const component of ['controller', 'speaker'] as const) {
      const programs = objects.flatMap((it) => parseProgram(component, it.toJS()) ?? [])
      assert.deepEqual(programs.flatMap(listTargets), [`${component}-monitor-service metricshttps`])
    }
  })
}
