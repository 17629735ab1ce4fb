/** Controller in memory with nodes and speakers: announcements are ServiceL2Statuses that the test writes. */
import { HOME_NODE } from '../../src/core/config/annotations.ts'
import {
  L2_ADVERTISEMENTS,
  NODES,
  PODS,
  SERVICES,
  SERVICE_L2_STATUSES,
} from '../../src/ports/resources.ts'
import { FakeController, ingressOf } from './controller.ts'
import { ANY_COUNT } from './services.ts'

const namespace = 'metallb-system'

export class ControllerWithNodes extends FakeController {
  async addNode(name: string, options: { ready?: boolean; hasSpeaker?: boolean } = {}) {
    const { ready = true, hasSpeaker = true } = options
    const status = { conditions: [{ type: 'Ready', status: ready ? 'True' : 'Unknown' }] }
    await this.cluster.create(NODES, { metadata: { name, labels: {} }, status })
    if (!hasSpeaker) return
    const metadata = {
      namespace,
      name: `speaker-${name}`,
      labels: { app: 'metallb', component: 'speaker' },
    }
    await this.cluster.create(PODS, { metadata, spec: { nodeName: name } })
  }

  /** Announces all pools by layer 2. */
  async advertise(spec: object = {}): Promise<void> {
    const metadata = { namespace, name: 'all' }
    await this.cluster.create(L2_ADVERTISEMENTS, { metadata, spec })
  }

  /** The node announces the Service from now on. `homeNode` null: it reports none, as MetalLB. */
  async announce(service: string, node: string, homeNode: string | null = node): Promise<void> {
    const name = `l2-${service}`
    await this.cluster
      .delete(SERVICE_L2_STATUSES, { namespace, name })
      .catch((error: unknown) => error)
    const ips = ingressOf(await this.cluster.get(SERVICES, { namespace: 'd', name: service }))
    const facts = homeNode !== null && { addresses: ips.map((ip) => ({ ip, homeNode })) }
    const status = { node, serviceName: service, serviceNamespace: 'd', ...facts }
    await this.cluster.create(SERVICE_L2_STATUSES, { metadata: { namespace, name }, status })
  }

  /** These nodes announce the several addresses of the Service from now on, one each. */
  async announceOn(service: string, nodes: readonly string[]): Promise<void> {
    for (const { metadata } of await this.cluster.list(SERVICE_L2_STATUSES, { namespace })) {
      if (!metadata.name.startsWith(`l2-${service}-`)) continue
      await this.cluster.delete(SERVICE_L2_STATUSES, { namespace, name: metadata.name })
    }
    const ips = ingressOf(await this.cluster.get(SERVICES, { namespace: 'd', name: service }))
    const homes = (await this.homeNode(service))?.split(',') ?? []
    for (const [i, node] of nodes.entries()) {
      const metadata = { namespace, name: `l2-${service}-${node}` }
      const addresses = [{ ip: ips[i], homeNode: homes[i] }]
      const status = { node, serviceName: service, serviceNamespace: 'd', addresses }
      await this.cluster.create(SERVICE_L2_STATUSES, { metadata, status })
    }
  }

  async setHomeNode(service: string, node: string | null): Promise<void> {
    const patch = { metadata: { annotations: { [HOME_NODE]: node } } }
    await this.cluster.patch(SERVICES, { namespace: 'd', name: service }, patch)
  }

  /** Stored home nodes by name of the Service. */
  async homeNodes(): Promise<Record<string, string | undefined>> {
    const services = await this.cluster.list(SERVICES, {})
    const pairs = services.map(({ metadata: { name, annotations } }) => [
      name,
      annotations?.[HOME_NODE],
    ])
    return Object.fromEntries(pairs) as Record<string, string | undefined>
  }

  async homeNode(service: string): Promise<string | undefined> {
    return (await this.homeNodes())[service]
  }
}

/** Starts a controller with the nodes w1, w2 and w3. `prepare`: called before. */
export async function startWithNodes(
  prepare: (it: ControllerWithNodes) => Promise<unknown> = (it) => it.advertise(),
): Promise<ControllerWithNodes> {
  const it = new ControllerWithNodes()
  await it.namespace('d')
  await it.pool('p', { addresses: ['10.0.0.0/16'] }, ANY_COUNT)
  for (const name of ['w1', 'w2', 'w3']) await it.addNode(name)
  await prepare(it)
  it.start()
  await it.waitUntilIdle()
  return it
}
