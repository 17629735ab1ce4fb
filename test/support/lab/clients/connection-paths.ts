/** The nodes on which the open connections of the client depend, from their conntrack tables. */
import type { Lab } from '../lab.ts'
import { podCidrs, workers } from '../network/topology.ts'

export interface ConnectionPath {
  /** The node that has translated the address of the Service. */
  readonly entryNode: string
  /** Undefined if the endpoint is no pod. */
  readonly podNode: string | undefined
}

const ENTRY = /dst=(\S+) sport=(\d+) dport=80 src=(\S+)/g

const forEachFamily = (action: string): string =>
  `for f in ipv4 ipv6; do conntrack -f $f -p tcp --dport 80 ${action}; done`

/**
 * Deletes the entries of earlier connections on all nodes. The client may reuse their ports. An old entry would then show a wrong
 * path, and delay a reset (docs/reference/limits.md, "Waiting clients get no reset").
 */
export async function forgetConnections(lab: Lab): Promise<void> {
  await Promise.all(lab.nodes.map((node) => lab.exec(node, forEachFamily('-D'))))
}

/** Reads the tables. Returns a function that finds a connection by the address of its Service and the port of the client. */
export async function readPaths(
  lab: Lab,
): Promise<(connection: { host: string; port: number }) => ConnectionPath | undefined> {
  const nodeOf = (pod: string) =>
    workers(lab.nodes.length).find((node) =>
      podCidrs(node).some((cidr) => pod.startsWith(cidr.replace(/0?\/\d+$/, ''))),
    )?.name
  const paths = new Map<string, ConnectionPath>()
  for (const entryNode of lab.nodes) {
    const { stdout } = await lab.exec(entryNode, forEachFamily('-L --state ESTABLISHED'))
    for (const [, ip, port, pod = ''] of stdout.matchAll(ENTRY)) {
      paths.set(`${ip} ${port}`, { entryNode, podNode: nodeOf(pod) })
    }
  }
  return ({ host, port }) => paths.get(`${host} ${port}`)
}

export const dependsOn = (path: ConnectionPath | undefined, node: string): boolean =>
  path?.entryNode === node || path?.podNode === node
