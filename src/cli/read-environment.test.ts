/** `doctor` beside other programs, from their objects in an API server in memory. Our sessions are established. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeCluster } from '../../test/fakes/cluster.ts'
import { HEALTHY } from '../../test/fakes/doctor.ts'
import { healthy } from '../../test/fakes/snapshot.ts'
import { ApiError } from '../ports/cluster.ts'
import type { KubeObject, Resource } from '../ports/cluster.ts'
import { CONFIG_MAPS, CUSTOM_RESOURCE_DEFINITIONS, DAEMON_SETS } from '../ports/resources.ts'
import { runDoctor } from '../report/doctor/doctor.ts'
import type { Connection } from './connection.ts'
import { readEnvironmentObjects } from './read-environment.ts'

type Objects = readonly (readonly [Resource, KubeObject])[]

const ROUTER = '10.9.0.1'
const FORMER = 'crd.projectcalico.org/v1'
const NEW = 'projectcalico.org/v3'

function program(
  image: string,
  variables: Record<string, string> = {},
  args: string[] = [],
): Objects {
  const env = Object.entries(variables).map(([name, value]) => ({ name, value }))
  const spec = { template: { spec: { containers: [{ image, env, args }] } } }
  return [[DAEMON_SETS, { metadata: { namespace: 'network', name: image }, spec }]]
}

/** Returns an object with its CRD. */
function custom(apiVersion: string, kind: string, spec: object): Objects {
  const [group = '', version = ''] = apiVersion.split('/')
  const plural = `${kind.toLowerCase().replace(/y$/, 'ie')}s`
  const versions = [{ name: version, served: true }]
  return [
    [CUSTOM_RESOURCE_DEFINITIONS, { metadata: { name: `${plural}.${group}` }, spec: { versions } }],
    [
      { group, version, kind, plural, namespaced: false },
      { metadata: { name: 'a' }, spec },
    ],
  ]
}

const calico = (apiVersion: string, peerIP: string): Objects => [
  ...program('calico/node:v3', { CLUSTER_TYPE: 'k8s,bgp' }),
  ...custom(apiVersion, 'BGPPeer', { peerIP }),
]

const CILIUM_CONFIG = { 'enable-bgp-control-plane': 'true', 'enable-l2-announcements': 'true' }
const cilium = (peer: object): Objects => [
  ...program('cilium/cilium:v1'),
  [CONFIG_MAPS, { metadata: { namespace: 'network', name: 'cilium-config' }, data: CILIUM_CONFIG }],
  ...custom('cilium.io/v2', 'CiliumBGPClusterConfig', { bgpInstances: [{ peers: [peer] }] }),
]

/** Returns the statuses of the checks for other BGP daemons and for other load balancers. */
async function diagnose(objects: Objects, peer: object = { peerAddress: ROUTER }) {
  const fake = new FakeCluster()
  for (const [resource, object] of objects) await fake.create(resource, object)
  const isServed = ({ group }: Resource) => objects.some(([it]) => it.group === group)
  const cluster = {
    version: () => Promise.resolve('v1.34.0'),
    get: fake.get.bind(fake),
    // The aggregated server of an older Calico is down.
    list: (resource: Resource) =>
      resource.group === 'projectcalico.org' && !isServed(resource)
        ? Promise.reject(new ApiError(503, 'ServiceUnavailable', 'down'))
        : Promise.resolve(
            objects.flatMap(([it, object]) =>
              it.group === resource.group && it.kind === resource.kind ? object : [],
            ),
          ),
  }
  const connection = { cluster, metallbNamespace: 'metallb-system' } as unknown as Connection
  const snapshot = healthy({
    bgpPeers: [{ metadata: { name: 'router' }, spec: { myASN: 1, peerASN: 2, ...peer } }],
    configurationStates: ['w1', 'w2', 'w3'].map((name) => ({
      metadata: { name, labels: { 'metallb.io/node-name': name } },
      status: {
        bgpSessions: [{ peer: 'router', established: true, since: '2026-01-02T03:00:00Z' }],
      },
    })),
  })
  const checks = runDoctor(snapshot, { ...HEALTHY, ...(await readEnvironmentObjects(connection)) })
  const found = checks.filter(({ name }) => name.startsWith('other '))
  for (const { status, remedy, text } of found) assert.ok(status === 'ok' || remedy, text)
  return found.map(({ status }) => status).join(' ')
}

// prettier-ignore
const CASES: readonly (readonly [string, Objects, statuses: string, peer?: object])[] = [
  ['nothing', [], 'ok ok'],
  ['kube-vip with BGP', program('kube-vip:v1', { bgp_enable: 'true' }), 'unknown ok'],
  ['kube-vip with BGP by a flag', program('kube-vip:v1', {}, ['--bgp']), 'unknown ok'],
  ['kube-vip with ARP', program('kube-vip:v1'), 'ok ok'],
  ['kube-router', program('kube-router:v2', {}, [`--peer-router-ips=${ROUTER}`]), 'unknown ok'],
  ['FRR', program('frrouting/frr:10'), 'unknown ok'],
  ['Calico with another router', calico(FORMER, '10.9.0.2'), 'ok ok'],
  ['a new Calico with another router', calico(NEW, '10.9.0.2'), 'ok ok'],
  ['a new Calico with our router', calico(NEW, ROUTER), 'warning ok'],
  ['a new Calico that assigns addresses', custom(NEW, 'IPPool', { allowedUses: ['LoadBalancer'] }), 'ok error'],
  ['Calico with its objects in etcd', calico(FORMER, ROUTER).slice(0, 1), 'unknown ok'],
  ['Calico, which may use our sourceAddress', calico(FORMER, ROUTER), 'unknown ok', { peerAddress: ROUTER, sourceAddress: '10.9.0.77' }],
  ['Calico, with our peer in a VRF', calico(FORMER, ROUTER), 'unknown ok', { peerAddress: ROUTER, vrf: 'red' }],
  ['Calico, with an unnumbered peer of ours', calico(FORMER, ROUTER), 'unknown ok', { interface: 'eth1' }],
  ['Calico with our router, and kube-vip', [...calico(FORMER, ROUTER), ...program('kube-vip:v1', { bgp_enable: 'true' })], 'warning unknown ok'],
  ['Cilium with another router', cilium({ peerAddress: '10.9.0.2' }), 'ok ok'],
  ['Cilium, which discovers its router', cilium({ autoDiscovery: {} }), 'unknown ok'],
  ['Cilium without its ConfigMap', program('cilium/cilium:v1'), 'unknown ok'],
  ['Cilium with announcements', [...cilium({ peerAddress: '10.9.0.2' }), ...custom('cilium.io/v2', 'CiliumL2AnnouncementPolicy', {})], 'ok error'],
]

for (const [name, objects, statuses, peer] of CASES) {
  test(`cli/read-environment: doctor beside ${name}`, async () => {
    assert.equal(await diagnose(objects, peer), statuses)
  })
}
