/** The API server of a scenario: writes the objects of users, and knows which Services have an address. */
import { withParsed } from '../../../src/ports/cluster.ts'
import type { KubeObject, Resource } from '../../../src/ports/cluster.ts'
import * as kinds from '../../../src/ports/resources.ts'
import { FakeCluster } from '../../fakes/cluster.ts'
import { addressesOf } from '../../simulation/product/invariants/observation.ts'
import { write } from '../../simulation/product/world/api-writes.ts'
import { nodeName } from './nodes.ts'
import { ClusterObjects } from './objects.ts'

export const range = (length: number): number[] => Array.from({ length }, (_, i) => i)

/** Returns address number `i` from `first`.128.0.0 on: outside of the subnet of the nodes. */
export const addressAt = (first: number, i: number): string =>
  `${first}.${128 + (i >> 16)}.${(i >> 8) & 255}.${i & 255}`

export class BenchCluster {
  readonly server = new FakeCluster()
  readonly objects = new ClusterObjects(this.server)
  /** Keys of the Services with an address. */
  readonly assigned = new Set<string>()
  nodeCount = 0
  #serviceCount = 0

  constructor() {
    const noteAssigned = withParsed(
      (object: KubeObject) => addressesOf(object).length > 0,
      (key, hasAddress) => (hasAddress ? this.assigned.add(key) : this.assigned.delete(key)),
    )
    this.server.watch(kinds.SERVICES, {}, noteAssigned, new AbortController().signal)
  }

  async addNodes(count: number): Promise<void> {
    for (let i = 0; i < count; i++) await this.objects.addNode(this.nodeCount++)
  }

  setNode(i: number, metadata: object): Promise<void> {
    return write(this.server, kinds.NODES, { name: nodeName(i) }, { metadata })
  }

  setNamespace(name: string, labels: object = {}): Promise<void> {
    return write(this.server, kinds.NAMESPACES, { name }, { metadata: { labels } })
  }

  configure(resource: Resource, name: string, spec: object, labels: object = {}): Promise<void> {
    return this.objects.write(resource, name, { metadata: { labels }, spec })
  }

  /** Gives a Service of `addService` one ready pod, or none. */
  setPod(service: string, exists: boolean): Promise<void> {
    const [namespace = '', name = ''] = service.split('/')
    const endpoints = exists ? [this.#endpointOf(namespace, 0)] : []
    return write(this.server, kinds.ENDPOINT_SLICES, { namespace, name }, { endpoints })
  }

  /** Creates a LoadBalancer with two pods, unless `spec` has another type. Returns its key. */
  async addService(
    namespace: string,
    spec: object = {},
    annotations: object = {},
  ): Promise<string> {
    const i = this.#serviceCount++
    const ref = { namespace, name: `service-${i}` }
    await write(this.server, kinds.SERVICES, ref, {
      metadata: { annotations },
      spec: {
        type: 'LoadBalancer',
        clusterIPs: [addressAt(96, i)],
        ipFamilies: ['IPv4'],
        selector: { app: 'web' },
        ports: [{ port: 80 }],
        ...spec,
      },
    })
    const labels = {
      'kubernetes.io/service-name': ref.name,
      'endpointslice.kubernetes.io/managed-by': 'endpointslice-controller.k8s.io',
    }
    await write(this.server, kinds.ENDPOINT_SLICES, ref, {
      metadata: { labels },
      addressType: 'IPv4',
      ports: [{ name: '', port: 80, protocol: 'TCP' }],
      endpoints: [2 * i, 2 * i + 1].map((pod) => this.#endpointOf(namespace, pod)),
    })
    return `${namespace}/${ref.name}`
  }

  deleteService(service: string): Promise<void> {
    const [namespace = '', name = ''] = service.split('/')
    return write(this.server, kinds.SERVICES, { namespace, name })
  }

  #endpointOf(namespace: string, pod: number): object {
    return {
      addresses: [addressAt(100, pod)],
      nodeName: nodeName(pod % this.nodeCount),
      conditions: { ready: true, serving: true, terminating: false },
      targetRef: { kind: 'Pod', namespace, name: `pod-${pod}`, uid: `pod-${pod}` },
    }
  }
}
