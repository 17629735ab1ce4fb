/**
 * `make image`, `make push` and the SBOM of `make audit`:
 *
 *   node tools/image/cli.ts build | push NAME | sbom FILE   [--base IMAGE]
 */
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { parseArgs } from 'node:util'
import { NATIVE, push, sbomIn, withFilesOf } from '../host/buildah.ts'
import { locked } from '../host/cache.ts'
import { reportFailure } from '../host/failure.ts'
import { orCleanUp } from '../host/interruption.ts'
import { BUILD_PACKAGES, ensureFiles } from '../host/packages.ts'
import { needRoot } from '../host/processes.ts'
import { step } from '../host/progress.ts'
import { newestBaseOrStandIn, requireBase } from './base.ts'
import { buildProjectImage, projectImage } from './project-image.ts'

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { base: { type: 'string' } },
})
const [name = '', target] = positionals

const COMMANDS: Readonly<Record<string, () => Promise<void>>> = {
  async build() {
    const base =
      values.base === undefined ? await newestBaseOrStandIn() : await requireBase(values.base)
    const archive = await buildProjectImage(base)
    console.log(`base image: ${base}\n${projectImage()}: ${archive}`)
  },
  async push() {
    if (target === undefined) throw new Error('push: expected the target image name')
    await buildProjectImage(await requireBase(values.base))
    await step(`pushing ${target}`, () => push(projectImage(), target))
  },
  async sbom() {
    if (target === undefined) throw new Error('sbom: expected an output file')
    await buildProjectImage(await requireBase(values.base))
    mkdirSync(dirname(target), { recursive: true })
    writeFileSync(target, await withFilesOf(projectImage(), NATIVE, sbomIn))
  },
}

await reportFailure(async () => {
  const command = COMMANDS[name]
  if (command === undefined) throw new Error(`expected one of ${Object.keys(COMMANDS).join(', ')}`)
  needRoot()
  await orCleanUp(async () => {
    await ensureFiles(BUILD_PACKAGES)
    await locked('images', command)
  })
})
