/** The nodes on which the open connections of the client depend, from their conntrack tables. */
import type { Lab } from '../lab.ts'
import { podCidrs, workers } from '../network/topology.ts'

export interface ConnectionPath {
  /** The node that has translated the address of the Service. */
  readonly entryNode: string
  /** Undefined if the endpoint is no pod. */
  readonly podNode: string | undefined
}

const LIST = 'for f in ipv4 ipv6; do conntrack -L -f $f -p tcp --dport 80 --state ESTABLISHED; done'

type Nodes = Pick<Lab, 'nodes' | 'exec'>

/** Returns a line for each entry: node, address of the Service, port of the client, and pod. */
export async function readEntries(lab: Nodes): Promise<ReadonlySet<string>> {
  const entries = new Set<string>()
  for (const node of lab.nodes) {
    const { stdout } = await lab.exec(node, LIST)
    for (const [, ip, port, pod] of stdout.matchAll(/dst=(\S+) sport=(\d+) dport=80 src=(\S+)/g)) {
      entries.add(`${node} ${ip} ${port} ${pod}`)
    }
  }
  return entries
}

/**
 * Reads the tables. Returns a function that finds a connection by the address of its Service and the port of the client.
 * `earlier`: the entries before the connections were opened. They count only if there is no other,
 * because a node that has missed the end of a connection keeps it, and the client reuses the port.
 */
export async function readPaths(
  lab: Nodes,
  earlier: ReadonlySet<string> = new Set(),
): Promise<(connection: { host: string; port: number }) => ConnectionPath | undefined> {
  const nodeOf = (pod: string) =>
    workers(lab.nodes.length).find((node) =>
      podCidrs(node).some((cidr) => pod.startsWith(cidr.replace(/0?\/\d+$/, ''))),
    )?.name
  const paths = new Map<string, ConnectionPath>()
  const entries = await readEntries(lab)
  for (const entry of [...entries, ...entries.difference(earlier)]) {
    const [entryNode = '', ip, port, pod = ''] = entry.split(' ')
    paths.set(`${ip} ${port}`, { entryNode, podNode: nodeOf(pod) })
  }
  return ({ host, port }) => paths.get(`${host} ${port}`)
}

export const dependsOn = (path: ConnectionPath | undefined, node: string): boolean =>
  path?.entryNode === node || path?.podNode === node
