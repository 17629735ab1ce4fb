/** Finds Helm on the machine, installs it from conda-forge, or builds it from source. */
import { existsSync, mkdirSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { CACHE, locked } from './cache.ts'
import { goToolchain } from './go-toolchain.ts'
import { must, run } from './processes.ts'
import { step } from './progress.ts'

/** Built from source. Any patch version of the machine or of conda-forge serves, too. */
const VERSIONS = { 3: '3.19.5', 4: '4.2.0' }
type Major = keyof typeof VERSIONS

export const CHART = fileURLToPath(new URL('../../charts/bellwether', import.meta.url))

/** Returns the path of `helm`. */
export async function helmBinary(major: Major = 3): Promise<string> {
  const minor = VERSIONS[major].replace(/\.\d+$/, '')
  const { stdout } = await run(['helm', 'version', '--short']).catch(() => ({ stdout: '' }))
  if (stdout.startsWith(`v${minor}.`)) return 'helm'
  const binary = join(CACHE, `helm-v${minor}`, 'helm')
  await locked('helm', async () => {
    if (existsSync(binary)) return
    const work = `${binary}.installing`
    rmSync(work, { recursive: true, force: true })
    mkdirSync(work, { recursive: true })
    renameSync(await install(minor, work).catch(() => build(major, work)), binary)
    rmSync(work, { recursive: true })
  })
  return binary
}

/** Returns the path of the program in `folder`. Rejects without `micromamba`. */
async function install(minor: string, folder: string): Promise<string> {
  const prefix = join(folder, 'environment')
  const options = ['--yes', '--quiet', '--root-prefix', folder, '--prefix', prefix]
  const channel = ['--override-channels', '--channel', 'conda-forge']
  await must(['micromamba', 'create', ...options, ...channel, `kubernetes-helm=${minor}`])
  return join(prefix, 'bin/helm')
}

async function build(major: Major, folder: string): Promise<string> {
  // The build of Kubernetes downloads the toolchain under the same lock.
  const { go, env } = await locked('kubernetes', goToolchain)
  const [module, version] = [`helm.sh/helm/v${major}`, `v${VERSIONS[major]}`]
  const stamp = `-X ${module}/internal/version.version=${version}`
  const flags = ['-trimpath', '-buildvcs=false', '-ldflags', `-s -w ${stamp}`]
  await step(
    `building Helm ${version} from source`,
    () =>
      must([go, 'install', ...flags, `${module}/cmd/helm@${version}`], {
        env: { ...env, CGO_ENABLED: '0', GOBIN: folder },
      }),
    'about 3 min the first time',
  )
  return join(folder, 'helm')
}
