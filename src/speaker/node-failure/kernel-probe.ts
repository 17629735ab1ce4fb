/** Asks the kernel of another node by TCP whether it lives. */
import type { Host } from '../../adapters/host.ts'

const TIMEOUT_MS = 500
/** A firewall may block the gossip port of a live node. */
const KUBELET_PORT = 10250

/** Returns true if one of the addresses accepts or refuses a connection. */
export async function isKernelAlive(
  host: Pick<Host, 'probeTcpPort'>,
  addresses: readonly string[],
  gossipPort: number,
): Promise<boolean> {
  const probes = addresses.flatMap((address) =>
    [gossipPort, KUBELET_PORT].map((port) => host.probeTcpPort(address, port, TIMEOUT_MS)),
  )
  return (await Promise.all(probes)).some((state) => state === 'open' || state === 'ECONNREFUSED')
}
