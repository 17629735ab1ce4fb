import assert from 'node:assert/strict'
import { test } from 'node:test'
import { HEALTHY, daemonSet, problems } from '../../../test/fakes/doctor.ts'

test('doctor: another BGP daemon with unknown routers, or with the same router', () => {
  const calicoNode = daemonSet('kube-system', 'calico-node', 'calico/node:v3.30.0', {
    env: [{ name: 'CLUSTER_TYPE', value: 'k8s,bgp' }],
  })
  const calico = { workloads: { value: [calicoNode] } }
  const spec = { myASN: 1, peerASN: 2, peerAddress: '10.9.0.1', enableGracefulRestart: true }
  const session = { peer: 'router', established: true, since: '2026-01-02T03:00:00Z' }
  const states = (changes: object) =>
    ['w1', 'w2', 'w3'].map((name) => ({
      metadata: { name: `speaker-${name}`, labels: { 'metallb.io/node-name': name } },
      status: { bgpSessions: [{ ...session, ...(name === 'w1' && changes) }] },
    }))
  const bgpPeers = [{ metadata: { name: 'router' }, spec: { ...spec, bfdProfile: 'fast' } }]
  const notChecked = 'other BGP daemons unknown: not checked: Calico on the nodes'
  const unknownRouters = `${notChecked}: its routers are not known`
  assert.deepEqual(problems(calico, { bgpPeers, configurationStates: states({}) }), [
    unknownRouters,
  ])
  const failing = states({ established: false, error: 'connection refused' })
  assert.deepEqual(problems(calico, { bgpPeers, configurationStates: failing }), [
    'BGP sessions error: 2 of 3 established; router: connection refused (w1)',
    unknownRouters,
  ])
  const crd = { name: 'bgppeers.crd.projectcalico.org', release: undefined, versions: [] }
  const mesh = { ...calico, crds: { value: [...(HEALTHY.crds.value ?? []), crd] } }
  assert.equal(problems(mesh, { bgpPeers, configurationStates: failing }).length, 1)
  const established = { bgpPeers, configurationStates: states({}) }
  const peer = { object: 'BGPPeer tor', address: '10.9.0.1', isOnAllNodes: true }
  assert.match(
    problems(
      { ...mesh, pluginPeers: { value: [{ ...peer, plugin: 'Calico' }] } },
      established,
    ).join(),
    /^other BGP daemons warning: BGPPeer\/router: Calico also peers with 10.9.0.1 \(BGPPeer tor\)/,
  )
  const pluginPeers = { unavailable: 'forbidden' }
  assert.deepEqual(problems({ ...mesh, pluginPeers }, established), [`${notChecked}: forbidden`])
  assert.deepEqual(problems({ pluginPeers }, established), [])
})
