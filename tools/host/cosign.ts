/** Finds cosign on the machine, or builds it from source. */
import { existsSync, mkdirSync, renameSync } from 'node:fs'
import { join } from 'node:path'
import { locked } from './cache.ts'
import { goToolchain } from './go-toolchain.ts'
import { must, run } from './processes.ts'
import { step } from './progress.ts'
import { CACHE } from './environment.ts'

const COSIGN_VERSION = 'v3.1.7'

/** Returns the path of `cosign`. Builds it if neither the machine nor the cache has it. */
export async function cosignBinary(): Promise<string> {
  const { stdout } = await run(['cosign', 'version']).catch(() => ({ stdout: '' }))
  if (/GitVersion: +v3\./.test(stdout)) return 'cosign'
  const folder = join(CACHE, `cosign-${COSIGN_VERSION}`)
  await locked('cosign', async () => {
    if (existsSync(folder)) return
    const { go, env } = await locked('kubernetes', goToolchain)
    const building = `${folder}.building`
    mkdirSync(building, { recursive: true })
    await step(
      `building cosign ${COSIGN_VERSION} from source`,
      async () => {
        const flags = ['-trimpath', '-buildvcs=false', '-ldflags', '-s -w']
        const source = `github.com/sigstore/cosign/v3/cmd/cosign@${COSIGN_VERSION}`
        const options = { ...env, CGO_ENABLED: '0', GOBIN: building }
        await must([go, 'install', ...flags, source], { env: options })
        renameSync(building, folder)
      },
      'about 10 min the first time',
    )
  })
  return join(folder, 'cosign')
}
