/** A revert must arrive while a speaker is not ready, so nothing in the examples for Flux and Argo CD may wait for the speakers. */
import assert from 'node:assert/strict'
import { globSync } from 'node:fs'
import { test } from 'node:test'
import { readPage } from '../docs/pages.ts'

const WAITS = /^[^#\n]*(?:sync-wave|\/hook\b|dependsOn|healthChecks|wait: true)/m

test('gitops-examples: no object waits for the health of another', () => {
  const cwd = new URL('../../../', import.meta.url)
  const paths = globSync(['examples/gitops/**/*.yaml', 'charts/bellwether/templates/*.yaml'], {
    cwd,
  })
  assert.ok(paths.includes('examples/gitops/flux.yaml'))
  assert.deepEqual(
    paths.filter((path) => WAITS.test(readPage(path))),
    [],
  )
})
