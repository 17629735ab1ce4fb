/** The Warning of the speakers and all commands agree: an address is announced only if a session carries its route. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { namespace, setUp } from '../../test/fakes/bgp-announcer.ts'
import { healthy, pod, pool, service, slice, state } from '../../test/fakes/snapshot.ts'
import { buildPeerStatus } from '../core/bgp/peer-status.ts'
import { NODE_NAME_LABEL } from '../core/config/crd/configuration-state.ts'
import type { NodeTrace } from '../core/trace/messages.ts'
import * as kinds from '../ports/resources.ts'
import { reportBgp } from './bgp.ts'
import { describeDrainEffect } from './drain.ts'
import { explain } from './explain/explain.ts'
import { reportStatus } from './status.ts'
import type { Observations } from '../cli/trace/checks/observations.ts'
import { addTraces } from '../cli/trace/checks/traced-explanation.ts'

const IPS = ['10.0.0.1', 'fd00::1'] as const
const RANGES = ['10.0.0.0/24', 'fd00::/124']
const NODES = ['w1', 'w2']
const UP = { established: true }
const UNKNOWN = { established: false, error: 'is 10.9.0.5 configured as a neighbor?' }
const NO_BFD = { ...UP, error: 'BFD: no packet from the peer' }
const NO_IPV6 = { ...UP, error: 'IPv6 routes are not advertised: the peer did not offer IPv6' }
const PEERS = {
  both: { peerAddress: '10.9.0.1', dualStackAddressFamily: true },
  four: { peerAddress: '10.9.0.2' },
  six: { peerAddress: 'fd00:9::1' },
}

/** A dual-stack Service with its pod on w2. */
interface Situation {
  readonly policy?: 'Local'
  /** Those of w1 and w2, by BGPPeer. */
  readonly sessions: Partial<Record<keyof typeof PEERS, readonly (typeof UP)[]>>
}

const peersOf = ({ sessions }: Situation) =>
  Object.entries(sessions).map(([peer, its]) => ({
    metadata: { name: peer },
    spec: { myASN: 1, peerASN: 2, ...PEERS[peer as keyof typeof PEERS] },
    sessions: its.map((it, i) => ({
      ...it,
      peer,
      node: `w${i + 1}`,
      since: '2026-01-02T03:00:00Z',
    })),
  }))

const specOf = ({ policy }: Situation) => ({
  clusterIPs: ['10.96.0.1', 'fd00:96::1'],
  externalTrafficPolicy: policy ?? 'Cluster',
})

function toSnapshot(situation: Situation) {
  const four = slice('web', [{ node: 'w2' }])
  const bgpPeers = peersOf(situation)
  const peers = Object.keys(situation.sessions)
  const speakers = NODES.map((node) => pod('speaker', node, true, ['--connection-forwarding']))
  return healthy({
    pods: [pod('controller', 'w1'), ...speakers],
    services: [service('web', specOf(situation), { ips: [...IPS] })],
    endpointSlices: [four, { ...four, addressType: 'IPv6' }],
    pools: [pool('first', RANGES)],
    l2Advertisements: [],
    l2Statuses: [],
    bgpPeers,
    bgpAdvertisements: [{ metadata: { name: 'all' }, spec: {} }],
    bgpStatuses: (situation.policy ? ['w2'] : NODES).map((node) => ({
      metadata: { name: node },
      status: { node, serviceName: 'web', serviceNamespace: 'default', peers },
    })),
    configurationStates: [
      state('controller'),
      ...NODES.map((node, i) => ({
        metadata: { name: `speaker-${node}`, labels: { [NODE_NAME_LABEL]: node } },
        status: { result: 'Valid', bgpSessions: bgpPeers.map(({ sessions }) => sessions[i]) },
      })),
    ],
  })
}

/** Returns the text from which a speaker makes the Warning and the metric of the alert; '' if there is none. */
async function findWarning(situation: Situation) {
  const it = await setUp()
  await it.patch(kinds.IP_ADDRESS_POOLS, 'a', { spec: { addresses: RANGES } }, namespace)
  await it.cluster.create(kinds.SERVICES, {
    metadata: { name: 'dual', namespace: 'default' },
    spec: { type: 'LoadBalancer', ...specOf(situation) },
    status: { loadBalancer: { ingress: IPS.map((ip) => ({ ip })) } },
  })
  for (const addressType of ['IPv4', 'IPv6']) {
    const labels = { 'kubernetes.io/service-name': 'dual' }
    const metadata = { name: addressType, namespace: 'default', labels }
    const object = { ...slice('dual', [{ node: 'w2' }]), metadata, addressType }
    await it.cluster.create(kinds.ENDPOINT_SLICES, object)
  }
  await it.addAdvertisement('all')
  for (const { metadata, spec, sessions } of peersOf(situation))
    await it.create(kinds.BGP_PEERS, metadata.name, spec, { status: buildPeerStatus(sessions) })
  await it.clock.advance(5000)
  const result = it.announcer.explainUnannounced('default/dual')
  assert.notEqual(result.state, 'notAdvertised')
  return result.state === 'unannounced' ? result.message : ''
}

/** No packet has arrived, although the speaker claims the address. */
const SILENCE: NodeTrace = {
  ...{ packets: [], incomplete: [], macs: [], interfaces: [], routes: [] },
  ...{ watchedPods: true, announces: ['bgp'], usesKubeProxy: true },
}
const TIMEOUT: Observations = {
  target: {
    ...{ service: 'default/web', ip: IPS[1], port: 80, protocol: 'TCP', nodePort: undefined },
    ...{ policy: 'Cluster', sourceRanges: [], pods: [], nodes: [] },
  },
  client: {
    ip: 'fd00:7::1',
    isOnLink: false,
    node: undefined,
    attempts: [{ port: 1, outcome: 'timeout' }],
  },
  traces: new Map([['w2', { value: SILENCE }]]),
  window: { minAgeMs: 0, maxAgeMs: 5000 },
}

// prettier-ignore
const SITUATIONS: readonly (readonly [string, Situation, announcers: string[], cause?: string])[] = [
  ['the router does not know the node of the pod', { policy: 'Local', sessions: { both: [UP, UNKNOWN] } }, ['', ''], UNKNOWN.error],
  ['the same beside a session without BFD', { policy: 'Local', sessions: { both: [NO_BFD, UNKNOWN] } }, ['', ''], UNKNOWN.error],
  ['the router has no IPv6', { sessions: { both: [NO_IPV6, NO_IPV6] } }, ['w1,w2', ''], NO_IPV6.error],
  ['only the peer for IPv6 is down', { sessions: { four: [NO_BFD, UP], six: [UNKNOWN, UNKNOWN] } }, ['w1,w2', ''], UNKNOWN.error],
  ['one node is down, and the other has no IPv6', { sessions: { both: [UNKNOWN, NO_IPV6] } }, ['w2', ''], UNKNOWN.error],
  ['one node has IPv6', { sessions: { both: [NO_IPV6, UP] } }, ['w1,w2', 'w2']],
  ['the node of the pod only lacks BFD', { policy: 'Local', sessions: { both: [UNKNOWN, NO_BFD] } }, ['w2', 'w2']],
]

for (const [name, situation, announcers, cause] of SITUATIONS) {
  test(`carried routes: ${name}`, async () => {
    const snapshot = toSnapshot(situation)
    const explanation = explain(snapshot, 'web')
    const check = (name: string) => explanation.checks.find((it) => it.name === name)
    const texts = {
      warning: await findWarning(situation),
      explain: explanation.advice,
      connect: addTraces(explanation, [TIMEOUT], []).advice,
    }
    const found = {
      announcers: reportStatus(snapshot).addresses.map(({ bgpNodes = [] }) => bgpNodes.join()),
      routes: check('BGP routes')?.status,
      lackCause: Object.entries(texts).flatMap(([key, text]) =>
        text.includes(cause ?? '') ? [] : key,
      ),
    }
    assert.deepEqual(found, { announcers, routes: cause ? 'error' : 'ok', lackCause: [] })
    if (cause) assert.equal(reportBgp(snapshot, '').ok, false)
    else assert.equal(texts.warning, '')
  })
}

test('carried routes: no command says that connections survive without a session', () => {
  const facts = { proxy: 'kubeProxy' } as const
  const drainWith = (...both: (typeof UP)[]) =>
    describeDrainEffect(toSnapshot({ sessions: { both } }), 'w1', facts)
  assert.match(drainWith(UP, UP), /survive/)
  assert.doesNotMatch(drainWith(UP, UNKNOWN), /survive/)
  const { checks } = explain(toSnapshot({ sessions: { both: [UNKNOWN, UNKNOWN] } }), 'web')
  assert.ok(!checks.some(({ name }) => name === 'connections'))
})

test('carried routes: without a session, --connect blames the announcement, and not the router', () => {
  const explanation = explain(toSnapshot({ sessions: { both: [NO_IPV6, NO_IPV6] } }), 'web')
  const seen = { ...TIMEOUT, target: { ...TIMEOUT.target, lacksSession: true } }
  const { traces, otherwise } = addTraces(explanation, [seen], [])
  assert.deepEqual([traces[0]?.place, otherwise], ['announcement', undefined])
})
