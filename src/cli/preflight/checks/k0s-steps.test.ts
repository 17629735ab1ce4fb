import assert from 'node:assert/strict'
import { test } from 'node:test'
import { run } from '../../../../test/fakes/preflight-cluster.ts'
import type { InstallationObjects } from './installation.ts'

const metadata = { name: 'k0s-addon-chart-metallb', namespace: 'kube-system' }
const OURS = { releaseName: 'metallb', namespace: 'lb' }

const runWith = (k0sCharts: InstallationObjects['k0sCharts'], kubernetes = 'v1.34.1+k0s') =>
  run({
    instance: 'metallb',
    metadata: { annotations: { 'meta.helm.sh/release-name': 'metallb' } },
    others: { kubernetes, k0sCharts },
  })

test('preflight: changes the entry of k0s, and prints no helm upgrade', () => {
  for (const chart of [{ spec: OURS }, { spec: {}, status: OURS }]) {
    const { text, failed, steps, wayBack } = runWith({ value: [{ metadata, ...chart }] })
    assert.deepEqual(failed, ['warning k0s'])
    assert.match(text, /managed by k0s[^]*Never remove the entry/)
    for (const list of [steps, wayBack]) {
      assert.match(
        list.map((it) => it.text).join('\n'),
        /forceUpgrade to false[^]*until k0s has applied the change.\nWait until all pods/,
      )
      assert.doesNotMatch(list.flatMap((it) => it.commands).join('\n'), /helm .*(upgrade|rollback)/)
    }
  }
})

test('preflight: the Charts of other releases are no installers', () => {
  const specs = [{ releaseName: 'other' }, { namespace: 'other' }]
  const { text, failed } = runWith({
    value: specs.map((it) => ({ metadata, spec: { ...OURS, ...it } })),
  })
  assert.deepEqual(failed, [])
  assert.match(text, /managed by Helm/)
})

test('preflight: only on k0s, the steps for a release need the list of Charts', () => {
  assert.deepEqual(runWith({ unavailable: 'no permission' }).failed, ['error steps'])
  assert.deepEqual(runWith({ unavailable: 'no permission' }, 'v1.34.1').failed, [])
})
