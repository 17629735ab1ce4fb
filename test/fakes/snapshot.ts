/** API objects of a small healthy cluster, for tests that introduce one fault. */
import {
  COMBINES_POOLS_LABEL,
  NODE_NAME_LABEL,
  SPEAKER_STATE_PREFIX,
} from '../../src/core/config/crd/configuration-state.ts'
import { buildSnapshot, parseSnapshotObjects } from '../../src/report/snapshot/snapshot.ts'
import type { Snapshot, SnapshotPart, SnapshotResults } from '../../src/report/snapshot/snapshot.ts'
import { parseSpeakerView } from '../../src/report/snapshot/speaker-views.ts'

const NAMESPACE = 'metallb-system'
const TAKEN_AT = Date.parse('2026-01-02T03:04:05Z')
const CREATED = '2026-01-01T00:00:00Z'

export type Obj = Record<string, unknown>

/** A LoadBalancer. `spec` replaces defaults. */
export const service = (name: string, spec: Obj = {}, extra: ServiceExtra = {}): Obj => ({
  metadata: {
    namespace: 'default',
    name,
    uid: `uid-${name}`,
    creationTimestamp: CREATED,
    labels: extra.labels ?? {},
    annotations: extra.annotations ?? {},
  },
  spec: {
    type: 'LoadBalancer',
    clusterIPs: ['10.96.0.10'],
    ipFamilies: ['IPv4'],
    selector: { app: name },
    ports: [{ protocol: 'TCP', port: 80 }],
    ...spec,
  },
  status: { loadBalancer: { ingress: (extra.ips ?? []).map((ip) => ({ ip })) } },
})

interface ServiceExtra {
  readonly ips?: readonly string[]
  readonly annotations?: Obj
  readonly labels?: Obj
}

export const node = (name: string, labels: Obj = {}, ready = true): Obj => ({
  metadata: { name, labels: { 'kubernetes.io/hostname': name, ...labels } },
  status: {
    conditions: [{ type: 'Ready', status: ready ? 'True' : 'Unknown' }],
    addresses: [{ type: 'InternalIP', address: `172.18.0.${name.slice(1)}` }],
  },
})

export const pool = (name: string, addresses: readonly string[], spec: Obj = {}): Obj => ({
  metadata: { name },
  spec: { addresses, ...spec },
})

export const advertisement = (name: string, spec: Obj = {}): Obj => ({ metadata: { name }, spec })

export const slice = (
  service: string,
  endpoints: readonly { node: string; ready?: boolean }[],
): Obj => ({
  metadata: {
    namespace: 'default',
    labels: {
      'kubernetes.io/service-name': service,
      'endpointslice.kubernetes.io/managed-by': 'endpointslice-controller.k8s.io',
    },
  },
  addressType: 'IPv4',
  endpoints: endpoints.map((it) => ({
    nodeName: it.node,
    conditions: { ready: it.ready ?? true, serving: it.ready ?? true },
  })),
})

/** The placeholder that Cilium writes for the Service of a Gateway, whatever its families are. */
export const gatewaySlice = (service: string, labels: Obj = {}): Obj => ({
  metadata: { namespace: 'default', labels: { 'kubernetes.io/service-name': service, ...labels } },
  addressType: 'IPv4',
  ports: [{ name: '', protocol: 'TCP', port: 9999 }],
  endpoints: [{ addresses: ['192.0.2.1'], conditions: { ready: true } }],
})

export const pod = (
  component: string,
  nodeName: string,
  ready = true,
  args: readonly string[] = [],
): Obj => ({
  metadata: { name: `${component}-${nodeName}`, labels: { app: 'metallb', component } },
  spec: { nodeName, containers: [{ args }] },
  status: {
    phase: 'Running',
    conditions: [{ type: 'Ready', status: ready ? 'True' : 'False' }],
    containerStatuses: ready
      ? [{ restartCount: 0, state: { running: {} } }]
      : [{ restartCount: 4, state: { waiting: { reason: 'CrashLoopBackOff' } } }],
  },
})

/** A pod of another program in the same namespace, with the label that many charts give their controller. */
export const INGRESS_POD: Obj = {
  ...pod('controller', 'w2'),
  metadata: {
    name: 'ingress-controller-a',
    labels: { 'app.kubernetes.io/name': 'ingress', 'app.kubernetes.io/component': 'controller' },
  },
  spec: {
    nodeName: 'w2',
    containers: [{ name: 'controller', image: 'ingress-nginx/controller', args: ['--lb-class=a'] }],
  },
}

export const l2Status = (service: string, nodeName: string, status: Obj = {}): Obj => ({
  metadata: { namespace: NAMESPACE, name: `l2-${service}` },
  status: {
    node: nodeName,
    serviceName: service,
    serviceNamespace: 'default',
    interfaces: [],
    ...status,
  },
})

/** `errors`: one in each line. */
const SPEAKER_LABELS = { [NODE_NAME_LABEL]: 'node', [COMBINES_POOLS_LABEL]: 'true' }

export const state = (name: string, errors = ''): Obj => {
  const [result, status] = errors === '' ? ['Valid', 'True'] : ['Invalid', 'False']
  const errorSummary = errors && `configuration error: ${errors.split('\n')[0]}`
  const message = errors && `${errorSummary}\n${errors}`
  const condition = { type: 'configReconcilerValid', status, lastTransitionTime: '', reason: 'R' }
  return {
    metadata: { name, labels: name.startsWith(SPEAKER_STATE_PREFIX) ? SPEAKER_LABELS : {} },
    status: { result, errorSummary, conditions: [{ ...condition, message }] },
  }
}

const NODES = ['w1', 'w2', 'w3']

/** `/debug/view` of a speaker; w3 owns 10.0.0.1. */
export const view = (nodeName: string, changes: Obj = {}): Obj => ({
  node: nodeName,
  digest: '',
  isBrief: false,
  notReady: [],
  problems: [],
  owners: [{ service: 'default/web', ip: '10.0.0.1', owner: 'w3', why: 'first of 3 candidates' }],
  unannounced: {},
  gossip: {
    members: NODES.map((name) => ({
      name,
      address: `172.18.0.${name.slice(1)}:7946`,
      state: 'alive',
      kind: 'bellwether',
      stable: true,
      interfaceStates: {},
      deathCause: null,
    })),
  },
  packet: { conflicts: [] },
  interfaces: [{ name: 'eth0', mac: `02:00:00:00:00:0${nodeName.slice(1)}` }],
  ...changes,
})

/** Objects by part, or the reason why the part is unavailable. */
export type Parts = { readonly [P in SnapshotPart]?: readonly Obj[] | string } & {
  readonly views?: Readonly<Record<string, Obj | string>>
}

const toResult = <T>(value: T | string) =>
  typeof value === 'string' ? { unavailable: value } : { value }

/** `default/web` has three addresses, each on another node: 10.0.0.1 on w1 and so on. */
export function severalAddresses() {
  const ips = NODES.map((name) => `10.0.0.${name.slice(1)}`)
  const homes = { 'bellwether.io/address-count': '3', 'bellwether.io/home-node': NODES.join() }
  const owners = NODES.map((owner, i) => ({ service: 'default/web', ip: ips[i], owner }))
  return {
    services: [service('web', {}, { ips, annotations: homes })],
    l2Statuses: NODES.map((name) => ({
      ...l2Status('web', name, { since: '2026-01-02T03:00:00Z' }),
      metadata: { name: `l2-${name}` },
    })),
    views: Object.fromEntries(NODES.map((name) => [name, view(name, { owners })])),
  }
}

/** Returns the objects of the healthy cluster with `parts`. Its Service `default/web` has 10.0.0.1, announced by w3. */
export function healthyObjects(parts: Omit<Parts, 'views'> = {}): Omit<Required<Parts>, 'views'> {
  return {
    services: [service('web', {}, { ips: ['10.0.0.1'] })],
    endpointSlices: [slice('web', [{ node: 'w1' }])],
    nodes: NODES.map((name) => node(name)),
    namespaces: [{ metadata: { name: 'default', labels: {} } }],
    pods: [pod('controller', 'w1'), ...NODES.map((name) => pod('speaker', name))],
    pools: [pool('first', ['10.0.0.1-10.0.0.9'])],
    l2Advertisements: [advertisement('all')],
    l2Statuses: [
      l2Status('web', 'w3', {
        since: '2026-01-02T03:00:00Z',
        why: 'first of 3 candidates',
        takeover: { cause: 'nodeGone', from: 'w2', outageMs: 640 },
      }),
    ],
    bgpPeers: [],
    bgpAdvertisements: [],
    communities: [],
    bgpStatuses: [],
    configurationStates: [state('controller'), ...NODES.map((name) => state(`speaker-${name}`))],
    events: [],
    nodeEvents: [],
    ...parts,
  }
}

export function healthy(changes: Parts = {}): Snapshot {
  const { views = Object.fromEntries(NODES.map((name) => [name, view(name)])), ...parts } = changes
  const results = Object.entries(healthyObjects(parts)).map(([part, objects]) => [
    part,
    parseSnapshotObjects(part as SnapshotPart, toResult(objects)),
  ])
  return buildSnapshot(Object.fromEntries(results) as SnapshotResults, {
    namespace: NAMESPACE,
    takenAt: TAKEN_AT,
    views: Object.entries(views).map(([node, json]) => ({
      node,
      view: typeof json === 'string' ? { unavailable: json } : parseSpeakerView(json),
    })),
  })
}
