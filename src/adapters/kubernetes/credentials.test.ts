import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { test } from 'node:test'
import { KubeConfig } from '@kubernetes/client-node'
import { readCredentials } from './credentials.ts'

test('kube/credentials: uses a new token, whatever the date is', async (t) => {
  const folder = mkdtempSync(`${tmpdir()}/token-`)
  t.after(() => rmSync(folder, { recursive: true }))
  const tokenFile = `${folder}/token`
  const config = new KubeConfig()
  config.loadFromClusterAndUser(
    { name: 'test', server: 'https://127.0.0.1:1', skipTLSVerify: false },
    { name: 'test', authProvider: { name: 'tokenFile', config: { tokenFile } } },
  )
  for (const token of ['old', 'new']) {
    writeFileSync(tokenFile, token)
    assert.equal((await readCredentials(config)).headers['Authorization'], `Bearer ${token}`)
  }
})
