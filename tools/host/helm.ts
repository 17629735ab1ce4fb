/** Finds Helm on the machine, installs it from conda-forge, or builds it from source. */
import { existsSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { locked } from './cache.ts'
import { goToolchain } from './go-toolchain.ts'
import { must, run } from './processes.ts'
import { step } from './progress.ts'
import { CACHE } from './environment.ts'
import { firstAvailable } from './download.ts'
import { installFromCondaForge } from './conda-forge.ts'

/**
 * Built from source. Any patch version of the machine serves, too. conda-forge and its mirrors can
 * lag behind, so their newest one up to this minor version is taken.
 */
const VERSIONS = { 3: '3.22.2', 4: '4.3.3' }
type Major = keyof typeof VERSIONS

export const CHART = fileURLToPath(new URL('../../charts/bellwether', import.meta.url))

/** Returns the path of `helm`. */
export async function helmBinary(major: Major = 4, { mayCompile = true } = {}): Promise<string> {
  const minor = VERSIONS[major].replace(/\.\d+$/, '')
  const { stdout } = await run(['helm', 'version', '--short']).catch(() => ({ stdout: '' }))
  if (stdout.startsWith(`v${minor}.`)) return 'helm'
  const folder = join(CACHE, `helm-v${minor}`)
  const binary = join(folder, 'helm')
  await locked('helm', async () => {
    if (existsSync(binary)) return
    await firstAvailable(
      () => installFromCondaForge([`kubernetes-helm>=${major},<${minor}.999`], ['helm'], folder),
      ...(mayCompile ? [() => build(major, folder)] : []),
    )
  })
  return binary
}

async function build(major: Major, folder: string): Promise<void> {
  const work = `${folder}.building`
  // The build of Kubernetes downloads the toolchain under the same lock.
  const { go, env } = await locked('kubernetes', goToolchain)
  const [module, version] = [`helm.sh/helm/v${major}`, `v${VERSIONS[major]}`]
  const stamp = `-X ${module}/internal/version.version=${version}`
  const flags = ['-trimpath', '-buildvcs=false', '-ldflags', `-s -w ${stamp}`]
  await step(
    `building Helm ${version} from source`,
    () =>
      must([go, 'install', ...flags, `${module}/cmd/helm@${version}`], {
        env: { ...env, CGO_ENABLED: '0', GOBIN: work },
      }),
    'about 3 min the first time',
  )
  rmSync(folder, { recursive: true, force: true })
  renameSync(work, folder)
}
