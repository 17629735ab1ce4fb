/** The objects of a large cluster whose Services use all options of test/simulation/product/search/workload.ts. */
import { speakerState } from '../../../src/adapters/kubernetes/configuration-state.ts'
import { ALL_NODES } from '../../../src/core/config/annotations.ts'
import type { RequestClient, Resource } from '../../../src/ports/cluster.ts'
import * as kinds from '../../../src/ports/resources.ts'
import { seeded } from '../../simulation/gossip/seeded.ts'
import { write } from '../../simulation/product/world/api-writes.ts'
import {
  NAMESPACE,
  buildService,
  buildSlice,
  familiesOf,
} from '../../simulation/product/world/objects.ts'
import { OTHER_CLASS } from '../../simulation/product/world/pools.ts'
import type { ServiceOptions } from '../../simulation/product/world/steps.ts'
import { ipv4, nodeAddress, nodeName } from './nodes.ts'

const NAMESPACES = 50
const READY = [{ type: 'Ready', status: 'True' }]

/** Each Service has one of these, in turn. */
const KINDS: readonly ((i: number) => ServiceOptions)[] = [
  () => ({}),
  () => ({}),
  () => ({ pool: 'bgp' }),
  () => ({ pool: 'bgp', families: 'both' }),
  () => ({ pool: 'both' }),
  () => ({ pool: 'zoned' }),
  () => ({ families: 'both' }),
  () => ({ families: 'IPv6' }),
  () => ({ families: 'IPv6', pool: 'prefixed' }),
  (i) => ({ ip: ipv4('10.1', 32_768 + i) }),
  (i) => ({ sharingKey: `key-${Math.floor(i / 200)}` }),
  (i) => ({ count: 2 + (i % 3) }),
  () => ({ allNodes: true }),
  () => ({ egress: true }),
  () => ({ affinity: true }),
  () => ({ otherClass: true }),
  () => ({ openelb: true, pool: 'eip' }),
]

const POOLS = {
  main: { addresses: ['10.1.0.0/16'], annotations: { 'bellwether.io/retain-addresses': '24h' } },
  six: { addresses: ['fd01::/64'] },
  bgp: { addresses: ['10.2.0.0/16', 'fd02::/64'] },
  both: { addresses: ['10.3.0.0/16'] },
  zoned: { addresses: ['10.4.0.0/16'] },
  prefixed: {
    addresses: ['::1:0-::1:ffff'],
    annotations: { 'bellwether.io/prefix-from': 'eth0' },
  },
  gateway: {
    addresses: ['10.5.0.0/16'],
    annotations: { 'bellwether.io/announce-classes': OTHER_CLASS },
  },
}

export class ClusterObjects {
  readonly #cluster: RequestClient
  /** Node by Service. */
  readonly #reported = new Map<string, string>()

  constructor(cluster: RequestClient) {
    this.#cluster = cluster
  }

  /** Call it when the nodes exist. */
  async create(nodes: number, services: number): Promise<void> {
    const names = Array.from({ length: NAMESPACES }, (_, i) => `team-${i}`)
    for (const name of names) {
      await this.#cluster.create(kinds.NAMESPACES, { metadata: { name } })
    }
    await this.#createConfiguration()
    const random = seeded(1)
    for (let i = 0; i < services; i++) {
      const options = { ...KINDS[i % KINDS.length]?.(i) }
      // Policy Local needs the same pods in all Services that share an address.
      const local = options.sharingKey === undefined && random() < 0.25
      const pods = Array.from({ length: 3 }, () => nodeName(Math.floor(random() * nodes)))
      await this.#addService(i, { ...options, ...(local && { local }) }, pods)
    }
  }

  /** With its speaker. */
  async addNode(i: number): Promise<void> {
    const [name, address] = [nodeName(i), nodeAddress(i)]
    const labels = { 'kubernetes.io/hostname': name, zone: `zone-${i % 3}` }
    await this.#cluster.create(kinds.NODES, {
      metadata: { name, labels },
      status: { addresses: [{ type: 'InternalIP', address }], conditions: READY },
    })
    await this.write(kinds.PODS, `speaker-${name}`, {
      metadata: { labels: { app: 'metallb', component: 'speaker' } },
      spec: { nodeName: name, containers: [{ args: ['--connection-forwarding'] }] },
      status: { phase: 'Running', podIP: address, conditions: READY },
    })
    const state = speakerState(NAMESPACE, name, '')
    await this.write(kinds.CONFIGURATION_STATES, state.name, {
      metadata: { labels: state.labels },
      status: { prefixes: [{ interface: 'eth0', prefix: '2001:db8:1::/64' }] },
    })
  }

  async failNode(i: number): Promise<void> {
    const status = { conditions: [{ type: 'Ready', status: 'False' }] }
    await this.#cluster.patch(kinds.NODES, { name: nodeName(i) }, { status })
    await this.write(kinds.PODS, `speaker-${nodeName(i)}`, { status })
  }

  /** Writes the ServiceL2Statuses of the speakers that do not run here. */
  async reportOwners(owners: ReadonlyMap<string, string>): Promise<void> {
    for (const [service, node] of owners) {
      if (this.#reported.get(service) === node) continue
      this.#reported.set(service, node)
      const [serviceNamespace, serviceName] = service.split('/')
      await this.write(kinds.SERVICE_L2_STATUSES, `l2-${serviceNamespace}-${serviceName}`, {
        metadata: { labels: { 'metallb.io/node': node } },
        status: { node, serviceName, serviceNamespace },
      })
    }
  }

  write(resource: Resource, name: string, patch: object): Promise<void> {
    return write(this.#cluster, resource, { namespace: NAMESPACE, name }, patch)
  }

  async #createConfiguration(): Promise<void> {
    for (const [name, { addresses, ...metadata }] of Object.entries(POOLS)) {
      const spec = { addresses, autoAssign: name === 'main' || name === 'six' }
      await this.write(kinds.IP_ADDRESS_POOLS, name, { metadata, spec })
    }
    await this.write(kinds.L2_ADVERTISEMENTS, 'usual', {
      spec: { ipAddressPools: ['main', 'six', 'both', 'prefixed', 'gateway'] },
    })
    await this.write(kinds.L2_ADVERTISEMENTS, 'zoned', {
      metadata: { annotations: { [ALL_NODES]: 'false' } },
      spec: { ipAddressPools: ['zoned'], nodeSelectors: [{ matchLabels: { zone: 'zone-0' } }] },
    })
    await this.write(kinds.BGP_ADVERTISEMENTS, 'usual', {
      spec: { ipAddressPools: ['bgp', 'both'] },
    })
    for (const i of [1, 2]) {
      const peer = { myASN: 64500, peerASN: 64501, peerAddress: `10.0.255.${i}` }
      const spec = { ...peer, dualStackAddressFamily: true }
      await this.write(kinds.BGP_PEERS, `router-${i}`, { spec })
    }
    const { EIPS, OPENELB_BGP_CONFS, OPENELB_BGP_PEERS } = kinds
    for (const { plural, group } of [EIPS, OPENELB_BGP_CONFS, OPENELB_BGP_PEERS]) {
      const metadata = { name: `${plural}.${group}` }
      await this.#cluster.create(kinds.CUSTOM_RESOURCE_DEFINITIONS, { metadata })
    }
    const spec = { address: '10.6.0.1-10.6.255.254', protocol: 'layer2', interface: 'eth0' }
    await write(this.#cluster, EIPS, { name: 'eip' }, { spec })
  }

  async #addService(i: number, options: ServiceOptions, pods: readonly string[]): Promise<void> {
    const ref = { namespace: `team-${i % NAMESPACES}`, name: `service-${i}` }
    const families = familiesOf(options)
    const { metadata, spec } = buildService(i, options)
    const clusterIPs = families.map((it) => (it === 4 ? ipv4('10.96', i) : `fd96::${i}`))
    const ingress = options.otherClass ? [{ ip: ipv4('10.5', i) }] : []
    const service = {
      metadata,
      spec: { ...spec, clusterIPs, ports: spec.ports.slice(0, 1) },
      status: { loadBalancer: { ingress } },
    }
    await write(this.#cluster, kinds.SERVICES, ref, service)
    for (const family of families) {
      const slice = buildSlice(i, ref.name, pods, family)
      const endpoints = slice.endpoints.map((it, pod) => ({
        ...it,
        addresses: [family === 4 ? ipv4(`10.${240 + pod}`, i) : `fd44:${pod}::${i}`],
      }))
      const name = `${ref.name}-${family}`
      await write(this.#cluster, kinds.ENDPOINT_SLICES, { ...ref, name }, { ...slice, endpoints })
    }
  }
}
