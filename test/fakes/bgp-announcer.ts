/** A BgpAnnouncer on the node w1, with a pool and one Service. */
import { FakeClock, flushPromises } from './clock.ts'
import { FakeCluster } from './cluster.ts'
import { MemoryLog } from './memory-log.ts'
import type { NodeBgpConfig } from '../../src/core/bgp/node-config.ts'
import { applyRouteChanges } from '../../src/core/bgp/route-table.ts'
import type { BgpServiceState } from '../../src/core/bgp/unannounced-service.ts'
import { compareIp, formatIp } from '../../src/core/net/ip.ts'
import type { Resource } from '../../src/ports/cluster.ts'
import {
  BGP_ADVERTISEMENTS,
  BGP_PEERS,
  ENDPOINT_SLICES,
  IP_ADDRESS_POOLS,
  NODES,
  SERVICES,
} from '../../src/ports/resources.ts'
import type { BgpForwarding } from '../../src/speaker/data-path/bgp-forwarding.ts'
import { CandidateTable } from '../../src/speaker/kubernetes/candidate-table.ts'
import { Reconciler } from '../../src/speaker/kubernetes/reconciler.ts'
import type { PeerSettings, Route } from '../../src/speaker/messages/bgp-messages.ts'
import { BgpAnnouncer } from '../../src/speaker/bgp/bgp-announcer.ts'
import type { BgpOutputs } from '../../src/speaker/bgp/bgp-announcer.ts'
import type { BgpAnnouncement } from '../../src/speaker/bgp/peer-routes.ts'

export const namespace = 'metallb-system'

export const ready = (nodeName: string) => ({ nodeName, conditions: { ready: true } })

export const ESTABLISHED = { nodes: 2, establishedNodes: 2, failingNodes: [] }

interface Announced {
  /** By peer, in the order of the prefixes. */
  routes?: ReadonlyMap<string, readonly Route[]>
  announced?: Map<string, BgpAnnouncement>
}

/** Returns outputs that add up the changes in `last`. */
export function followChanges(last: Announced): Pick<BgpOutputs, 'routes' | 'announced'> {
  let tables: ReturnType<typeof applyRouteChanges> | undefined
  const byPrefix = (a: Route, b: Route) => compareIp(a.prefix, b.prefix) || a.length - b.length
  return {
    routes(_all, changes) {
      tables = applyRouteChanges(tables, changes)
      last.routes = new Map(
        [...tables].map(([peer, it]) => [peer, [...it.values()].sort(byPrefix)]),
      )
    },
    announced(changes) {
      last.announced ??= new Map()
      for (const [service, announcement] of changes) {
        if (announcement) last.announced.set(service, announcement)
        else last.announced.delete(service)
      }
    },
  }
}

export async function setUp(startDelayMs = 0, clock = new FakeClock()) {
  const cluster = new FakeCluster()
  const stop = new AbortController()
  /** Last outputs. */
  const last: Announced & {
    config?: NodeBgpConfig
    peers?: readonly PeerSettings[]
    problems?: readonly string[]
  } = {}
  const followers: Pick<BgpForwarding, 'setChanged' | 'setConfig'>[] = []
  const outputs = followChanges(last)
  /** Kept up to date by the output `updated`, once a Service has been explained. */
  const explanations = new Map<string, BgpServiceState>()
  const counts = { peers: 0, routes: 0 }
  let onRoutes = (): unknown => undefined

  const create = async (kind: Resource, name: string, spec: object, rest: object = {}) => {
    await cluster.create(kind, { metadata: { name, namespace }, spec, ...rest })
    await flushPromises()
  }
  await cluster.create(NODES, { metadata: { name: 'w1', labels: { zone: 'a' } } })
  await cluster.create(NODES, { metadata: { name: 'w2' } })
  await create(IP_ADDRESS_POOLS, 'a', { addresses: ['10.0.0.0/24'] })
  const addService = async (name: string, ip: string, spec: object = {}) => {
    const labels = { 'kubernetes.io/service-name': name }
    await cluster.create(ENDPOINT_SLICES, {
      metadata: { name, namespace: 'default', labels },
      addressType: 'IPv4',
      endpoints: [ready('w1')],
    })
    await cluster.create(SERVICES, {
      metadata: { name, namespace: 'default' },
      spec: { type: 'LoadBalancer', clusterIP: '10.96.0.1', ...spec },
      status: { loadBalancer: { ingress: [{ ip }] } },
    })
    await flushPromises()
  }
  await addService('web', '10.0.0.1')

  const table: CandidateTable = new CandidateTable({
    self: 'w1',
    ignoreExcludeLabel: false,
    loadBalancerClass: undefined,
    now: () => clock.now(),
    onChange(services, change) {
      const keys = change === 'services' ? [...services] : []
      for (const it of [announcer, ...followers]) it.setChanged(keys)
    },
  })
  const deps = { cluster, clock, log: new MemoryLog(), signal: stop.signal }
  const announcer = new BgpAnnouncer(
    deps,
    {
      namespace,
      self: 'w1',
      ignoreExcludeLabel: false,
      readsPasswords: true,
      startDelayMs,
      table,
    },
    {
      peers(peers) {
        last.peers = peers
        counts.peers++
      },
      routes(routes, changes) {
        outputs.routes(routes, changes)
        counts.routes++
        onRoutes()
      },
      announced: outputs.announced,
      configProblems: (problems) => (last.problems = problems.map(({ path }) => path)),
      statuses: () => undefined,
      config(config) {
        last.config = config
        for (const it of followers) it.setConfig(config)
      },
      updated(services) {
        for (const key of services) explanations.set(key, announcer.explainUnannounced(key))
      },
    },
  )
  new Reconciler(
    deps,
    table,
    { namespace, self: 'w1', podLabels: '' },
    {
      candidates: () => undefined,
      withoutCandidates: () => undefined,
      speakers: () => undefined,
      configProblems: () => undefined,
      updated: () => undefined,
    },
  )
  await flushPromises()
  announcer.setSpeakers(new Set(['w1', 'w2']))
  return {
    cluster,
    clock,
    last,
    counts,
    onRoutes: (listener: () => unknown) => void (onRoutes = listener),
    explanations,
    followers,
    announcer,
    table,
    create,
    addService,
    setPeerStatus: (status: object) =>
      cluster.patch(BGP_PEERS, { namespace, name: 'p' }, { status }, { subresource: 'status' }),
    addPeer: (name: string, spec: object = {}) =>
      create(BGP_PEERS, name, {
        myASN: 1,
        peerASN: 2,
        peerAddress: `10.9.0.${name.length}`,
        ...spec,
      }),
    addAdvertisement: (name: string, spec: object = {}) => create(BGP_ADVERTISEMENTS, name, spec),
    patch: async (kind: Resource, name: string, patch: object, inNamespace?: string) => {
      const ref = { name, ...(inNamespace !== undefined && { namespace: inNamespace }) }
      await cluster.patch(kind, ref, patch)
      await flushPromises()
    },
    routes: () =>
      Object.fromEntries(
        [...(last.routes ?? [])].map(([peer, routes]) => [
          peer,
          routes.map((it) => formatIp(it.prefix)),
        ]),
      ),
  }
}
