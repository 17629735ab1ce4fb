/** From API objects to the port at which the owner checks a new address: kube-proxy must translate it for the node itself. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { computeChanges } from '../../../test/fakes/candidate-table.ts'
import { parseEndpointSlice } from '../../core/config/endpoint-slice.ts'
import { parseService } from '../../core/config/kubernetes-objects.ts'
import { parseConfig } from '../../core/config/parse/config.ts'
import { NEW_ADDRESS_MS } from '../../core/election/candidates/new-addresses.ts'
import { CandidateTable } from './candidate-table.ts'

const ADMIN = { name: 'admin', protocol: 'TCP', port: 9000 }
const HTTP = { name: 'http', protocol: 'TCP', port: 80 }
const [IPV4, IPV6] = [{ ip: '10.0.0.1' }, { ip: 'fd00::1' }]

const slice = (ports: object[], { addressType = 'IPv4', conditions = {}, labels = {} } = {}) => ({
  metadata: { namespace: 'default', labels: { 'kubernetes.io/service-name': 'web', ...labels } },
  addressType,
  ports,
  endpoints: [{ nodeName: 'w1', conditions }],
})

interface Objects {
  readonly slices?: readonly object[]
  readonly spec?: object
  readonly ingress?: readonly object[]
}

/** Returns the port of each address that has candidates. */
function checkPorts({ slices = [slice([ADMIN, HTTP])], spec, ingress = [IPV4] }: Objects) {
  let now = 0
  const options = { self: 'w1', ignoreExcludeLabel: false, loadBalancerClass: undefined }
  const table = new CandidateTable({ ...options, now: () => now })
  const parsed = parseConfig({
    pools: [{ metadata: { name: 'lan' }, spec: { addresses: ['10.0.0.0/24', 'fd00::/120'] } }],
    l2Advertisements: [{ metadata: { name: 'all' }, spec: {} }],
  })
  assert.ok(parsed.ok)
  table.setNode('w1', { name: 'w1', labels: {}, addresses: [], networkUnavailable: false })
  table.setConfig(parsed.config)
  computeChanges(table)
  for (const [i, it] of slices.entries()) table.setEndpointSlice(`${i}`, parseEndpointSlice(it))
  const clusterIPs = ['10.96.0.1', 'fd96::1']
  const service = parseService({
    metadata: { namespace: 'default', name: 'web' },
    spec: { type: 'LoadBalancer', clusterIPs, ports: [ADMIN, HTTP], ...spec },
    status: { loadBalancer: { ingress } },
  })
  table.setService('default/web', service)
  now = NEW_ADDRESS_MS
  return computeChanges(table).candidates?.changed[0]?.candidates.map(({ checkPort }) => checkPort)
}

const besideHttp = (...other: Parameters<typeof slice>) => ({
  slices: [slice([HTTP]), slice(...other)],
})
const TERMINATING = { ready: false, terminating: true }

const cases: readonly [string, Objects, readonly (number | undefined)[]][] = [
  ['the first TCP port', {}, [9000]],
  [
    'a port without a name',
    { spec: { ports: [{ port: 80 }] }, slices: [slice([{ name: '', port: 8080 }])] },
    [80],
  ],
  ['not a port without endpoints', { slices: [slice([HTTP])] }, [80]],
  [
    'not a port whose pods are not ready',
    besideHttp([ADMIN], { conditions: { ready: false } }),
    [80],
  ],
  [
    'a port whose pods terminate, but serve',
    besideHttp([ADMIN], { conditions: TERMINATING }),
    [9000],
  ],
  [
    'not a port whose pods no longer serve',
    besideHttp([ADMIN], { conditions: { ...TERMINATING, serving: false } }),
    [80],
  ],
  [
    'not a port whose endpoints have another protocol',
    besideHttp([{ ...ADMIN, protocol: 'UDP' }]),
    [80],
  ],
  ['not a port whose endpoints have no number', besideHttp([{ name: 'admin' }]), [80]],
  [
    'not a port of a slice that kube-proxy ignores',
    besideHttp([ADMIN], { labels: { 'service.kubernetes.io/headless': '' } }),
    [80],
  ],
  [
    'one for each family',
    { ...besideHttp([ADMIN], { addressType: 'IPv6' }), ingress: [IPV4, IPV6] },
    [80, 9000],
  ],
  ['none if no port has endpoints', { slices: [slice([{ ...HTTP, name: 'other' }])] }, [undefined]],
  ['none without a cluster IP of the family', { spec: { clusterIPs: ['fd96::1'] } }, [undefined]],
  ['none with ipMode Proxy', { ingress: [{ ...IPV4, ipMode: 'Proxy' }] }, [undefined]],
  ['none with source ranges', { spec: { loadBalancerSourceRanges: ['10.0.0.0/8'] } }, [undefined]],
]

for (const [what, objects, expected] of cases) {
  test(`speaker/check-port: ${what}`, () => assert.deepEqual(checkPorts(objects), expected))
}
