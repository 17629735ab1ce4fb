import assert from 'node:assert/strict'
import { test } from 'node:test'
import { HEALTHY, daemonSet } from '../../../test/fakes/doctor.ts'
import { advertisement, healthy, pod, view } from '../../../test/fakes/snapshot.ts'
import type { Obj, Parts } from '../../../test/fakes/snapshot.ts'
import { runDoctor } from './doctor.ts'

const PATIENT = '--failure-detection=patient'
const FULL = ['--connection-forwarding', '--release-cordoned']

const speakers = (...args: string[]) => ['w1', 'w2'].map((it) => pod('speaker', it, true, args))

/** Returns the status, or the variables that the remedy changes. */
function check(pods: readonly Obj[], parts: Parts = {}, replacement = 'true') {
  const ciliumConfig = { value: { 'kube-proxy-replacement': replacement } }
  const checks = runDoctor(healthy({ pods, ...parts }), { ...HEALTHY, ciliumConfig })
  const found = checks.find(({ name }) => name === 'address moves')
  return found?.remedy?.match(/(?<=BELLWETHER_)[\w=-]+/g)?.join(' ') ?? found?.status
}

for (const [args, expected] of [
  [[], 'ok'],
  [['--failure-detection=steady'], 'FAILURE_DETECTION=patient'],
  [FULL, 'FAILURE_DETECTION=patient CONNECTION_FORWARDING- RELEASE_CORDONED-'],
  [[...FULL, PATIENT, '--ignore-exclude-lb'], 'CONNECTION_FORWARDING-'],
  [[PATIENT], 'ok'],
  [[PATIENT, '--release-cordoned'], 'ok'],
  [['--failure-detection=memberlist'], 'ok'],
  [['--ml-wan-config'], 'ok'],
] as const) {
  test(`doctor/address-moves-check: speakers with [${args.join(' ')}]: ${expected}`, () => {
    assert.equal(check(speakers(...args)), expected)
  })
}

test('doctor/address-moves-check: accepts the variable that its remedy sets', () => {
  const env = [
    { name: 'BELLWETHER_FAILURE_DETECTION', value: 'patient' },
    { name: 'BELLWETHER_CONNECTION_FORWARDING', value: 'true' },
  ]
  const pods = ['w1', 'w2'].map((nodeName) => ({
    ...pod('speaker', nodeName),
    spec: { nodeName, containers: [{ env }] },
  }))
  assert.equal(check(pods), 'CONNECTION_FORWARDING-')
})

test('doctor/address-moves-check: says to remove a flag that would override the variable', () => {
  const ciliumConfig = { value: { 'kube-proxy-replacement': 'true' } }
  const advise = (...args: string[]) =>
    runDoctor(healthy({ pods: speakers(...args) }), { ...HEALTHY, ciliumConfig }).find(
      ({ name }) => name === 'address moves',
    )?.remedy ?? ''
  assert.match(advise('--failure-detection=fast'), /remove any --failure-detection/)
  assert.doesNotMatch(advise(...FULL), /remove any/)
})

test('doctor/address-moves-check: is silent with kube-proxy, on one node, and with BGP alone', () => {
  assert.equal(check(speakers(), {}, 'false'), undefined)
  assert.equal(check(speakers().slice(1)), undefined)
  const bgp = { l2Advertisements: [], bgpAdvertisements: [advertisement('all')] }
  assert.equal(check(speakers(), bgp), undefined)
})

for (const [name, image, states, plugin, proxy] of [
  ['ovnkube-node', 'release@sha256:0', [], 'OVN-Kubernetes', 'OVN-Kubernetes'],
  ['agent', 'antrea/antrea-agent-ubuntu:v2', ['replaced', 'replaced'], 'Antrea', 'another program'],
  ['agent', 'antrea/antrea-agent-ubuntu:v2', ['replaced', 'iptables'], 'Antrea', undefined],
  ['node', 'calico/node:v3', ['replaced', 'replaced'], 'Calico', undefined],
  ['node', 'rancher/mirrored-calico-node:v3', ['replaced', 'replaced'], 'Calico', undefined],
] as const) {
  test(`doctor/address-moves-check: ${image} with kube-proxy [${states.join()}] names ${proxy}`, () => {
    const views = Object.fromEntries(
      states.map((kubeProxy, i) => [`w${i + 1}`, view(`w${i + 1}`, { kubeProxy })]),
    )
    const checks = runDoctor(healthy({ pods: speakers(...FULL), views }), {
      ...HEALTHY,
      workloads: { value: [daemonSet('network', name, image)] },
    })
    const textOf = (check: string) => checks.find((it) => it.name === check)?.text
    assert.equal(textOf('network plugin'), plugin)
    assert.equal(textOf('address moves')?.match(/^with (.*) instead of kube-proxy/)?.[1], proxy)
  })
}
