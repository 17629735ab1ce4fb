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

test('doctor: names the mode of kube-proxy that the speakers report, and guesses no default', () => {
  for (const [mode, kubeProxy, expected] of [
    ['', 'nftables', 'ok mode nftables'],
    ['', undefined, 'ok default mode'],
    ['iptables', 'ipvs', 'error mode ipvs'],
    ['ipvs', 'iptables', 'error mode ipvs'],
  ] as const) {
    const checks = runDoctor(healthy({ views: { w1: view('w1', { kubeProxy }) } }), {
      ...HEALTHY,
      kubeProxy: { value: { mode, strictARP: false } },
    })
    const check = checks.find(({ name }) => name === 'kube-proxy')
    assert.equal(`${check?.status} ${check?.text.split(',')[0]}`, expected)
  }
})
