/** A known cause on nodes that have their address on a Linux bridge, with a pod network without a tunnel. */
import { interfaceOf, routeOf } from './observations.ts'
import type { Path } from './path.ts'
import type { Stop } from './verdict.ts'

/** Returns the cause if the request came in on a bridge with br_netfilter, and the route to one of the pods uses the same one. */
export function findBridgeNetfilter(
  { seen, atProxy }: Path,
  pods: readonly { readonly ip: string }[],
): Required<Pick<Stop, 'details' | 'remedy'>> | undefined {
  const { node, interface: name } = atProxy
  const setting = interfaceOf(seen, atProxy)?.bridgeNetfilter
  if (setting === undefined || !pods.some(({ ip }) => routeOf(seen, node, ip)?.interface === name))
    return undefined
  return {
    details: [
      `likely cause: the route to the pod also uses the bridge ${name}, so br_netfilter bridges the translated packet instead of routing it`,
    ],
    remedy: `run \`sysctl -w ${setting}=0\` on ${node}; if the pod network needs br_netfilter, give it a tunnel, or move the address of the node off the bridge ${name}`,
  }
}
