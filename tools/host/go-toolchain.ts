/** Finds or downloads a Go toolchain that can build Kubernetes. */
import { chmodSync, cpSync, existsSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { ensureFiles } from './packages.ts'
import { must, run } from './processes.ts'
import { step } from './progress.ts'
import { CACHE } from './environment.ts'

/** Downloaded if the machine has no Go, or an older one than MIN_GO_MINOR. */
const GO_VERSION = '1.27.5'
/** Both download a newer Go themselves if a module requires it. */
const MIN_GO_MINOR = 27

export interface GoToolchain {
  readonly go: string
  readonly env: Readonly<Record<string, string>>
}

/**
 * Returns the `go` of PATH if it is new enough. Otherwise an older `go` downloads a newer one from the module
 * proxy.
 */
export async function goToolchain(): Promise<GoToolchain> {
  const version = await goVersion('go')
  const env = { GOTOOLCHAIN: 'auto' }
  if (version !== undefined && version >= MIN_GO_MINOR) return { go: 'go', env }
  const root = join(CACHE, `go-${GO_VERSION}`)
  const toolchain = { go: join(root, 'bin/go'), env: { ...env, GOROOT: root } }
  if (existsSync(toolchain.go)) return toolchain
  await step(`fetching Go ${GO_VERSION}`, async () => {
    await ensureFiles({ go: 'golang-go' })
    await fetchToolchain(root)
  })
  return toolchain
}

/** Returns the minor version of a Go command, or undefined if it is missing. */
async function goVersion(go: string): Promise<number | undefined> {
  const { stdout } = await run([go, 'version']).catch(() => ({ stdout: '' }))
  const minor = /go1\.(\d+)/.exec(stdout)?.[1]
  return minor === undefined ? undefined : Number(minor)
}

/** Downloads a toolchain as a module, which also works with Go versions that can't switch toolchains. */
async function fetchToolchain(root: string): Promise<void> {
  const arch = (await must(['go', 'env', 'GOARCH'])).trim()
  const module = `golang.org/toolchain@v0.0.1-go${GO_VERSION}.linux-${arch}`
  const { Dir } = JSON.parse(await must(['go', 'mod', 'download', '-json', module])) as {
    Dir: string
  }
  const copy = `${root}.copying`
  rmSync(copy, { recursive: true, force: true })
  cpSync(Dir, copy, { recursive: true })
  // Files of a module are never executable (go.dev/doc/toolchain), so set the mode.
  for (const folder of ['bin', `pkg/tool/linux_${arch}`]) {
    for (const file of readdirSync(join(copy, folder))) chmodSync(join(copy, folder, file), 0o755)
  }
  await must(['mv', copy, root])
}
