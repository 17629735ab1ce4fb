/** A healthy cluster with each kind of Service: dual stack, all-nodes, egress, several addresses. */
import {
  ENDPOINT_SLICES,
  IP_ADDRESS_POOLS,
  SERVICES,
  SERVICE_L2_STATUSES,
} from '../../../src/ports/resources.ts'
import { NAMESPACE } from './segment-objects.ts'
import type { SegmentObjects } from './segment-objects.ts'

interface ServiceOptions {
  readonly ips: readonly string[]
  /** Nodes that announce it. */
  readonly owners: readonly string[]
  /** Node of each pod; by default, the owners. */
  readonly pods?: readonly string[]
  readonly annotations?: Readonly<Record<string, string>>
  readonly spec?: object
  readonly takeover?: { readonly cause: string; readonly from: string; readonly outageMs: number }
}

/** `key`: `namespace/name`. */
export async function addService(
  { cluster }: SegmentObjects,
  key: string,
  { ips, owners, pods = owners, annotations = {}, spec, takeover }: ServiceOptions,
): Promise<void> {
  const [namespace = '', name = ''] = key.split('/')
  const ipFamilies = [...new Set(ips.map((ip) => (ip.includes(':') ? 'IPv6' : 'IPv4')))]
  await cluster.create(SERVICES, {
    metadata: { namespace, name, annotations },
    spec: {
      type: 'LoadBalancer',
      clusterIPs: ipFamilies.map((it) => (it === 'IPv4' ? '10.96.0.1' : 'fd00:96::1')),
      ipFamilies,
      ipFamilyPolicy: ipFamilies.length > 1 ? 'RequireDualStack' : 'SingleStack',
      selector: { app: name },
      ports: [{ port: 443, targetPort: 8443 }],
      ...spec,
    },
    status: { loadBalancer: { ingress: ips.map((ip) => ({ ip })) } },
  })
  for (const addressType of ipFamilies) {
    const labels = {
      'kubernetes.io/service-name': name,
      'endpointslice.kubernetes.io/managed-by': 'endpointslice-controller.k8s.io',
    }
    await cluster.create(ENDPOINT_SLICES, {
      metadata: { namespace, name: `${name}-${addressType}`, labels },
      addressType,
      endpoints: pods.map((nodeName, i) => ({
        nodeName,
        targetRef: { kind: 'Pod', name: `${name}-${i}` },
      })),
    })
  }
  for (const node of owners) {
    await cluster.create(SERVICE_L2_STATUSES, {
      metadata: { namespace: NAMESPACE, name: `l2-${name}-${node}` },
      status: {
        node,
        serviceName: name,
        serviceNamespace: namespace,
        interfaces: [{ name: 'eth0' }],
        since: takeover ? '2026-03-01T08:52:00Z' : '2026-03-01T06:00:00Z',
        why: 'first of 3 candidates',
        takeover: takeover ?? { cause: 'first' },
      },
    })
  }
}

export const addPool = ({ cluster }: SegmentObjects, name: string, addresses: readonly string[]) =>
  cluster.create(IP_ADDRESS_POOLS, {
    metadata: { namespace: NAMESPACE, name },
    spec: { addresses },
  })

export async function shopSegment(objects: SegmentObjects): Promise<void> {
  const nodes = ['node-1', 'node-2', 'node-3'] as const
  const [one, two, three] = nodes
  for (const name of nodes) await objects.node(name)
  await objects.install(one)
  await addPool(objects, 'public', ['192.0.2.16/28', '2001:db8::10/124'])
  await addPool(objects, 'office', ['172.18.0.10-172.18.0.19'])
  const spec = { externalTrafficPolicy: 'Local' }
  const takeover = { cause: 'handover', from: one, outageMs: 0 }
  const services: Record<string, ServiceOptions> = {
    'shop/storefront': {
      ips: ['192.0.2.17', '2001:db8::11'],
      owners: [one],
      pods: [one, one, two, three],
      annotations: { 'bellwether.io/all-nodes': 'true' },
      spec,
    },
    'shop/api': { ips: ['192.0.2.18'], owners: [two], pods: [two, three] },
    'mail/smtp': {
      ips: ['192.0.2.19'],
      owners: [three],
      annotations: { 'bellwether.io/egress': 'true' },
      spec,
    },
    'infra/dns': {
      ips: ['172.18.0.10', '172.18.0.11', '172.18.0.12'],
      owners: nodes,
      annotations: { 'bellwether.io/address-count': '3', 'bellwether.io/home-node': nodes.join() },
    },
    'infra/registry': { ips: ['172.18.0.13'], owners: [two], takeover },
    'metrics/grafana': { ips: ['172.18.0.14'], owners: [three], takeover },
  }
  for (const [key, options] of Object.entries(services)) await addService(objects, key, options)
}
