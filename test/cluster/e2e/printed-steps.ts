/** Follows the steps that `preflight` prints, as a user does in a checkout. */
import assert from 'node:assert/strict'
import { cpSync, writeFileSync } from 'node:fs'
import { delimiter, dirname, join, resolve } from 'node:path'
import type { PreflightReport } from '../../../src/cli/preflight/checks/preflight.ts'
import type { Step } from '../../../src/cli/preflight/checks/steps.ts'
import { helmBinary } from '../../../tools/host/helm.ts'
import { must } from '../../../tools/host/processes.ts'
import { binaries } from '../../support/lab/software/binaries.ts'
import { lab, plugin } from './harness.ts'
import { projectImage } from '../../../tools/image/project-image.ts'

/** Some steps wait without an end until a pod is ready. */
const STEP_MS = 600_000

export type Shell = (script: string) => Promise<string>

/** Returns a shell in this empty folder, with Helm, kubectl and the plugin. Its variables last from one script to the next. */
export async function openShell(folder: string): Promise<Shell> {
  for (const it of ['charts', 'manifests']) cpSync(it, join(folder, it), { recursive: true })
  const wrapper = join(folder, 'kubectl-bellwether')
  const command = `exec '${process.execPath}' '${resolve('src/cli/main.ts')}' "$@"`
  writeFileSync(wrapper, `#!/bin/sh\n${command}\n`, { mode: 0o755 })
  writeFileSync(join(folder, 'variables'), '')
  const programs = [wrapper, await helmBinary(), (await binaries()).kubectl]
  const PATH = [...programs.map((it) => dirname(it)), process.env['PATH']].join(delimiter)
  const options = { cwd: folder, env: { PATH, KUBECONFIG: lab.kubeconfig }, timeoutMs: STEP_MS }
  return (script) =>
    must(['sh', '-aeuc', `. ./variables\n${script}\nexport -p > variables`], options)
}

export async function runPreflight(): Promise<PreflightReport> {
  const { exit, out, err } = await plugin('preflight', '-o', 'json')
  assert.equal(exit, 0, `expected preflight to find no error, got ${out}${err}`)
  return JSON.parse(out) as PreflightReport
}

/** The lab reaches no registry: the image is its own, and MetalLB's chart and manifest are in the folder of the shell. */
const withLocalSources = (script: string): string =>
  script
    .replace(/^IMAGE=.*/m, `IMAGE=${projectImage().replace(':', ' TAG=')}`)
    .replace(/^METALLB=.*/m, 'METALLB=metallb.yaml')
    .replaceAll(/metallb --repo \S+ --version \S+/g, './metallb')

/** `afterNode` runs after a step for a single node. */
export async function followSteps(
  shell: Shell,
  steps: readonly Step[],
  afterNode: () => Promise<void>,
): Promise<void> {
  for (const { commands } of steps) {
    const script = withLocalSources(commands.join('\n'))
    if (!script.includes('${NODE')) {
      await shell(script)
      continue
    }
    for (const node of lab.nodes) {
      await shell(`NODE=${node}\n${script}`)
      await afterNode()
    }
  }
}
