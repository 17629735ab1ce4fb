/**
 * Each state in which MetalLB announces an address and Bellwether does not, and its nearest
 * neighbors in which both do. MetalLB announces all addresses in every row: see ShouldAnnounce in
 * its speaker/layer2_controller.go and speaker/bgp_controller.go.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { run } from '../../../../test/fakes/preflight-cluster.ts'
import type { Case } from '../../../../test/fakes/preflight-cluster.ts'
import {
  advertisement,
  gatewaySlice,
  healthy,
  node,
  pool,
  service,
  slice,
} from '../../../../test/fakes/snapshot.ts'
import type { Obj, Parts } from '../../../../test/fakes/snapshot.ts'
import { EXCLUDE_LABEL } from '../../../core/election/candidates/eligibility.ts'
import { explainNoRoute } from '../../../report/snapshot/bgp-announcements.ts'
import { SnapshotIndex } from '../../../report/snapshot/snapshot-index.ts'

const [V4, V6, OF_W1] = ['10.0.0.1', 'fd00::1', '172.18.0.1']
const LOCAL = { externalTrafficPolicy: 'Local' }
const MANAGED_BY = 'endpointslice.kubernetes.io/managed-by'

const PODS = slice('web', [{ node: 'w2' }])
const PODS6 = { ...PODS, addressType: 'IPv6' }
const GATEWAY = gatewaySlice('web')
const MIRRORED = gatewaySlice('web', { [MANAGED_BY]: 'endpointslicemirroring-controller.k8s.io' })
const withEndpoint = (of: Obj, conditions: Obj) => ({
  ...of,
  endpoints: [{ nodeName: 'w2', conditions }],
})
const peer = (spec: Obj = {}) => ({
  metadata: { name: 'router' },
  spec: { myASN: 64512, peerASN: 64513, peerAddress: '10.1.0.1', ...spec },
})

interface Row {
  readonly ips: readonly string[]
  readonly slices: readonly Obj[]
  readonly spec?: Obj
  readonly parts?: Omit<Parts, 'views'>
  readonly metallb?: Case
  readonly only?: 'layer 2' | 'BGP'
  /** The address that no node announces, and the reason that `preflight` gives. */
  readonly silenced?: readonly [string, RegExp]
}

const ROWS: Readonly<Record<string, Row>> = {
  'pods of both families': { ips: [V4, V6], slices: [PODS, PODS6] },
  'a dual-stack Gateway of Cilium': { ips: [V4, V6], slices: [GATEWAY] },
  'an IPv6 Gateway of Cilium': { ips: [V6], slices: [GATEWAY] },
  'a placeholder that is mirrored from Endpoints': { ips: [V4, V6], slices: [MIRRORED] },
  'a placeholder on a node, with policy Local': {
    ips: [V4, V6],
    slices: [withEndpoint(GATEWAY, {})],
    spec: LOCAL,
  },
  'only terminating pods': {
    ips: [V4],
    slices: [withEndpoint(PODS, { ready: false, serving: true, terminating: true })],
    spec: LOCAL,
  },
  'the address of an eligible node': { ips: [OF_W1], slices: [PODS] },

  'pods of one family': { ips: [V4, V6], slices: [PODS], silenced: [V6, /no address of this fam/] },
  'pods of this family only on an excluded node, with policy Local': {
    ips: [V4, V6],
    slices: [PODS, { ...slice('web', [{ node: 'w1' }]), addressType: 'IPv6' }],
    spec: LOCAL,
    parts: { nodes: [node('w1', { [EXCLUDE_LABEL]: '' }), node('w2')] },
    silenced: [V6, /no address of this family/],
  },
  'pods without the named port': {
    ips: [V4],
    slices: [{ ...PODS, ports: null }],
    silenced: [V4, /have no ports/],
  },
  'a written slice without ports': {
    ips: [V4],
    slices: [{ ...GATEWAY, ports: [] }],
    silenced: [V4, /have no ports/],
  },
  'an endpoint that serves, but is not ready': {
    ips: [V4],
    slices: [withEndpoint(GATEWAY, { ready: false, serving: true })],
    silenced: [V4, /neither ready nor terminating/],
  },
  'host names as endpoints': {
    ips: [V4],
    slices: [{ ...GATEWAY, addressType: 'FQDN' }],
    silenced: [V4, /host names/],
  },
  'the address of a node without a pod, with policy Local': {
    ips: [OF_W1],
    slices: [PODS],
    spec: LOCAL,
    only: 'layer 2',
    silenced: [OF_W1, /address of a node that is not eligible/],
  },
  'two lengths of the AS path': {
    ips: [V4],
    slices: [PODS],
    parts: {
      bgpAdvertisements: [
        advertisement('a'),
        advertisement('b', { asPathPrepend: 2, serviceSelectors: [{}] }),
      ],
    },
    only: 'BGP',
    silenced: [V4, /different asPathPrepend/],
  },
  'one session for both families, in FRR mode of 0.14': {
    ips: [V4, V6],
    slices: [PODS, PODS6],
    parts: { bgpPeers: [peer()] },
    metallb: { tag: 'v0.14.9', container: { env: [{ name: 'METALLB_BGP_TYPE', value: 'frr' }] } },
    only: 'BGP',
    silenced: [V6, /no BGP session would carry/],
  },
}

const PROTOCOLS = {
  'layer 2': {},
  BGP: {
    l2Advertisements: [],
    bgpAdvertisements: [advertisement('all')],
    bgpPeers: [peer({ dualStackAddressFamily: true })],
  },
}

function listAnnounced(parts: Parts): string[] {
  const snapshot = healthy(parts)
  const [web = assert.fail()] = snapshot.services
  const owners = new SnapshotIndex(snapshot).elections.expectedOwners(web)
  return web.ingress.filter(
    (ip, i) =>
      owners.some((it) => it.ip === ip && it.owner) ||
      snapshot.nodes.some(
        (it) => !explainNoRoute(snapshot, { ...web, ips: web.ips.slice(i, i + 1) }, it),
      ),
  )
}

for (const [state, { ips, slices, spec, only, metallb, silenced, ...row }] of Object.entries(
  ROWS,
)) {
  for (const [protocol, objects] of Object.entries(PROTOCOLS)) {
    if (protocol !== (only ?? protocol)) continue
    test(`preflight/silenced-addresses: ${protocol} with ${state}`, () => {
      const parts = {
        services: [service('web', spec, { ips })],
        endpointSlices: slices,
        pools: [pool('first', ['10.0.0.0/24', 'fd00::/120', `${OF_W1}/32`])],
        ...objects,
        ...row.parts,
      }
      const [ip, reason = /stays announced/] = silenced ?? []
      assert.deepEqual(
        listAnnounced(parts),
        ips.filter((it) => it !== ip),
      )
      const { checks } = run({ ...metallb, parts } as Case)
      const [check = assert.fail(), ...others] = checks.filter((it) => it.name === 'announcements')
      assert.deepEqual([check.status, others], [ip ? 'warning' : 'ok', []])
      assert.match(check.text, reason)
      if (ip) assert.ok(check.text.includes(`announce default/web (${ip}):`), check.text)
    })
  }
}

test('preflight/silenced-addresses: names no Service that MetalLB does not announce either', () => {
  const endpointSlices = [slice('web', [{ node: 'w1', ready: false }])]
  assert.deepEqual(run({ parts: { endpointSlices } }).failed, [])
})
