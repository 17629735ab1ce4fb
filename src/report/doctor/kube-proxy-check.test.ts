import assert from 'node:assert/strict'
import { test } from 'node:test'
import { HEALTHY } from '../../../test/fakes/doctor.ts'
import { healthy, view } from '../../../test/fakes/snapshot.ts'
import { runDoctor } from './doctor.ts'

test('doctor: without a ConfigMap, as on k3s, kube-proxy gets only a remark, unless its mode is ipvs', () => {
  for (const [views, remark] of [
    [{}, true],
    [{ w1: view('w1', { kubeProxy: 'ipvs' }) }, undefined],
  ] as const) {
    const checks = runDoctor(healthy({ views }), { ...HEALTHY, kubeProxy: { value: undefined } })
    const check = checks.find(({ name }) => name === 'kube-proxy')
    assert.deepEqual([check?.status, check?.remark], ['warning', remark])
  }
})
