/** Checks the workflow files of GitHub, which run nowhere else. */
import { readFileSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { locked } from '../../../tools/host/cache.ts'
import { goToolchain } from '../../../tools/host/go-toolchain.ts'
import { ensureFiles } from '../../../tools/host/packages.ts'
import { must } from '../../../tools/host/processes.ts'

const LINTER = 'github.com/rhysd/actionlint/cmd/actionlint@v1.7.12'
const WORKFLOWS = fileURLToPath(new URL('../../../.github/workflows', import.meta.url))

test('release: actionlint and shellcheck accept the workflow files', async () => {
  await ensureFiles({ shellcheck: 'shellcheck' })
  const { go, env } = await locked('kubernetes', goToolchain)
  const options = { env: { ...env, GOTOOLCHAIN: 'auto' } }
  for (const name of readdirSync(WORKFLOWS)) {
    const text = readFileSync(join(WORKFLOWS, name), 'utf8')
    // The linter knows the inputs of an action by its major version, not by its commit.
    const input = text.replaceAll(/@[0-9a-f]{40} # (v\d+)\S*/g, '@$1')
    await must([go, 'run', LINTER, '-stdin-filename', name, '-'], { ...options, input })
  }
})
