/** Faults of the pods behind a Service. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { testExplain, web } from '../../../test/fakes/explain-cases.ts'
import { gatewaySlice, healthy, pool, service, slice, view } from '../../../test/fakes/snapshot.ts'
import { explain } from './explain.ts'

testExplain([
  {
    name: 'externalTrafficPolicy Local, and no endpoint',
    parts: { services: [web({ externalTrafficPolicy: 'Local' })], endpointSlices: [] },
    check: 'endpoints',
    fix: 'Service/default/web',
    advice: /^start pods with the labels app=web in namespace default, or correct spec\.selector/,
    reason: 'noEndpoints',
  },
  {
    name: 'no endpoint is ready',
    parts: { endpointSlices: [slice('web', [{ node: 'w1', ready: false }])] },
    check: 'endpoints',
    fix: 'Service/default/web',
    advice: /not ready: kubectl -n default get pods -l app=web$/,
    reason: 'noEndpoints',
  },
  {
    name: 'no endpoint of a Service without a selector is ready',
    parts: {
      services: [web({ selector: {} })],
      endpointSlices: [slice('web', [{ node: 'w1', ready: false }])],
    },
    check: 'endpoints',
    fix: 'Service/default/web',
    advice: /^set conditions\.ready in the EndpointSlices of Service default\/web, /,
    reason: 'noEndpoints',
  },
  {
    name: 'the pods do not listen on the targetPort',
    parts: { views: { w3: view('w3', { refusedPorts: { '10.0.0.1': 80 } }) } },
    check: 'endpoints',
    fix: 'Service/default/web',
    advice: /^correct spec\.ports\[\]\.targetPort of Service default\/web, /,
  },
  {
    name: 'with IPVS, a refused port can also lack its rule',
    parts: { views: { w3: view('w3', { kubeProxy: 'ipvs', refusedPorts: { '10.0.0.1': 80 } }) } },
    check: 'endpoints',
    fix: 'Service/default/web',
    advice: /^run ipvsadm -Ln on w3\. .* restart kube-proxy there; otherwise correct .*targetPort/,
  },
  {
    name: 'the pods listen only on IPv4',
    parts: {
      services: [
        service(
          'web',
          { clusterIPs: ['10.96.0.1', 'fd00:96::1'] },
          { ips: ['10.0.0.1', 'fd00::1'] },
        ),
      ],
      endpointSlices: ['IPv4', 'IPv6'].map((addressType) => ({
        ...slice('web', [{ node: 'w1' }]),
        addressType,
      })),
      pools: [pool('first', ['10.0.0.0/24', 'fd00::/124'])],
      views: { w3: view('w3', { refusedPorts: { 'fd00::1': 80 } }) },
    },
    check: 'endpoints',
    fix: 'Service/default/web',
    advice: /^let the program .* listen on IPv6/,
  },
])

for (const [what, endpoints, kubeProxy, advice] of [
  ['pods', slice('web', [{ node: 'w1' }]), 'nftables', /^restart the pods/],
  ['a placeholder, and kube-proxy', gatewaySlice('web'), 'nftables', /^add an EndpointSlice with/],
  ['a placeholder, and another proxy', gatewaySlice('web'), 'replaced', /^nothing to fix$/],
] as const) {
  test(`explain: a dual-stack Service has only IPv4 endpoints: ${what}`, () => {
    const snapshot = healthy({
      services: [
        service(
          'web',
          { clusterIPs: ['10.96.0.1', 'fd00:96::1'] },
          { ips: ['10.0.0.1', 'fd00::1'] },
        ),
      ],
      endpointSlices: [endpoints],
      pools: [pool('first', ['10.0.0.0/24', 'fd00::/124'])],
      views: { w3: view('w3', { kubeProxy }) },
    })
    assert.match(explain(snapshot, 'default/web').advice, advice)
  })
}
