/** Chooses what to trace: one port, on one address of each family. */
import * as z from 'zod'
import type { Service } from '../../core/config/model.ts'
import { formatList } from '../../core/format-list.ts'
import { formatIp, parseIp } from '../../core/net/ip.ts'
import { findPods, selectSlices } from '../../core/trace/pods.ts'
import type { Cluster } from '../../ports/cluster.ts'
import { ENDPOINT_SLICES, SERVICES } from '../../ports/resources.ts'
import { describeAddress } from '../../report/snapshot/addresses.ts'
import { findUnannounced } from '../../report/snapshot/bgp-announcements.ts'
import { SnapshotIndex } from '../../report/snapshot/snapshot-index.ts'
import type { Snapshot } from '../../report/snapshot/snapshot.ts'
import type { TraceTarget } from './checks/observations.ts'
import { tryList } from '../api-reads.ts'
import { CliError, EXIT_USAGE } from '../exit-codes.ts'

type Port = Service['ports'][number]

const withNodePorts = z.object({
  spec: z.object({
    healthCheckNodePort: z.number().optional(),
    ports: z.array(z.object({ name: z.string().optional(), nodePort: z.number().optional() })),
  }),
})

const formatPort = ({ port, protocol }: Port): string => `${port}/${protocol}`

/** `wanted`: a name, `53` or `53/UDP`. TCP comes first: it shows more. */
export function choosePort(
  { key, ports }: Pick<Service, 'key' | 'ports'>,
  wanted: string | undefined,
) {
  const isWanted = (it: Port) =>
    wanted === undefined ||
    wanted === it.name ||
    [`${it.port}`, formatPort(it)].includes(wanted.toUpperCase())
  for (const protocol of ['TCP', 'UDP'] as const) {
    const port = ports.find((it) => it.protocol === protocol && isWanted(it))
    if (port) return { ...port, protocol }
  }
  const missing = `Service ${key} has no TCP or UDP port${wanted === undefined ? '' : ` ${wanted}`}`
  throw new CliError(
    EXIT_USAGE,
    `${missing}; its address serves ${formatList(ports.map(formatPort), 20)}`,
  )
}

/** `query`: an address selects itself. `skipped`: the other addresses and ports. */
export async function readTargets(
  cluster: Pick<Cluster, 'list'>,
  snapshot: Snapshot,
  service: Service,
  { query, port: wanted }: { readonly query: string; readonly port: string | undefined },
): Promise<{ targets: TraceTarget[]; skipped: string[] }> {
  const chosen = choosePort(service, wanted)
  const { name, port, protocol } = chosen
  const [slices, objects] = await Promise.all([
    tryList(cluster, ENDPOINT_SLICES, selectSlices(service)),
    tryList(cluster, SERVICES, {
      namespace: service.namespace,
      fieldSelector: `metadata.name=${service.name}`,
    }),
  ])
  const { ports = [], healthCheckNodePort } =
    withNodePorts.safeParse(objects.value?.[0]).data?.spec ?? {}
  const given = parseIp(query)
  const ips = given
    ? [given]
    : service.ips.filter((ip) => ip === service.ips.find((it) => it.family === ip.family))
  const index = new SnapshotIndex(snapshot)
  const unannounced = findUnannounced(index, service)
  const targets = ips.map((address): TraceTarget => {
    const { ip, node: owner, bgpNodes = [] } = describeAddress(index, address)
    return {
      service: service.key,
      ip,
      port,
      protocol,
      nodePort: ports.find((it) => it.name === name)?.nodePort,
      healthCheckNodePort,
      lacksSession: unannounced.some((it) => formatIp(it.ip) === ip && it.sessions.length > 0),
      policy: service.externalTrafficPolicy,
      // kube-proxy ignores those of the other family.
      sourceRanges:
        service.sourceRanges?.filter((it) => it.includes(':') === ip.includes(':')) ?? [],
      pods: slices.value && findPods(slices.value, address.family, name),
      nodes: snapshot.nodes.map(({ name, addresses, podCidrs = [] }) => ({
        name,
        addresses: addresses.map(formatIp),
        podCidrs,
        announces: [
          ...(name === owner ? ['layer2' as const] : []),
          ...(bgpNodes.includes(name) ? ['bgp' as const] : []),
        ],
      })),
    }
  })
  const otherIps = service.ips.map(formatIp).filter((ip) => !targets.some((it) => it.ip === ip))
  const otherPorts = service.ports.map(formatPort).filter((it) => it !== formatPort(chosen))
  const skipped = [
    ...(otherIps.length > 0 ? [`${formatList(otherIps)} (explain IP)`] : []),
    ...(otherPorts.length > 0 ? [`${formatList(otherPorts)} (--port)`] : []),
  ]
  return { targets, skipped }
}
