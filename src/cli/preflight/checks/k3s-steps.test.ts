/** The variants of k3s and RKE2. test/cluster/contract/preflight-k3s.test.ts runs the steps. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { run } from '../../../../test/fakes/preflight-cluster.ts'

const ownedBy = (name: string, kind = 'k3s.cattle.io/v1, Kind=Addon') => ({
  annotations: {
    'objectset.rio.cattle.io/owner-gvk': kind,
    'objectset.rio.cattle.io/owner-name': name,
  },
})
const RELEASE = {
  instance: 'metallb',
  metadata: { annotations: { 'meta.helm.sh/release-name': 'metallb' } },
}

function runWithChart(spec: object, annotations = {}) {
  const value = [{ metadata: { name: 'metallb', namespace: 'lb', annotations }, spec }]
  return run({ ...RELEASE, others: { helmCharts: { value } } })
}

test('preflight: names the folder of RKE2, and the pools in the file of MetalLB', () => {
  const pools = ['a', 'b'].map((it) => ({ metadata: { name: `in-${it}`, ...ownedBy(it) } }))
  const { text, failed } = run({
    metadata: ownedBy('a'),
    others: { pools, kubernetes: 'v1.34.1+rke2r1' },
  })
  assert.deepEqual(failed, ['warning installer'])
  assert.match(text, /managed by RKE2[^]*rke2\/server\/manifests[^]*the pools in-a and their/)
})

test('preflight: warns of the file of k3s after Flux has taken over', () => {
  const labels = { 'kustomize.toolkit.fluxcd.io/name': 'a' }
  assert.match(run({ metadata: { ...ownedBy('a'), labels } }).text, /managed by Flux[^]*\.skip/)
})

test('preflight: another owner and an unmanaged HelmChart are no installers', () => {
  assert.deepEqual(run({ metadata: ownedBy('a', '/v1, Kind=Secret') }).failed, [])
  assert.deepEqual(runWithChart({}, { 'helmcharts.helm.cattle.io/unmanaged': '' }).failed, [])
})

test('preflight: replaces each kind of source in a HelmChart, but no parent chart', () => {
  for (const chart of [
    'metallb',
    'oci://a.example/metallb',
    'https://a.example/metallb-0.15.3.tgz',
  ])
    assert.match(runWithChart({ chart }).text, /helm-chart.yaml/)
  assert.match(runWithChart({ chartContent: 'AA==' }).text, /chartContent: null/)
  assert.match(runWithChart({ chart: 'network' }).text, /failurePolicy[^]*Change your parent chart/)
})

test('preflight: only on k3s, the steps for a release need the list of HelmCharts', () => {
  const runOn = (kubernetes: string) =>
    run({ ...RELEASE, others: { kubernetes, helmCharts: { unavailable: 'no permission' } } })
  assert.deepEqual(runOn('v1.34.1+k3s1').failed, ['error steps'])
  assert.deepEqual(runOn('v1.34.1').failed, [])
})
