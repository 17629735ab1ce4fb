/** Runs FRR on the default gateway of a lab. */
import { readFileSync } from 'node:fs'
import type { Lab } from '../lab.ts'
import { must } from '../../../../tools/host/processes.ts'
import { Router, ensureRouters } from './routers.ts'
import { CLIENT, namespace } from './topology.ts'

/** Host of the lab that is the default gateway of all others. */
export const GATEWAY = 'fabric'

const EXAMPLE = new URL('../../../../examples/bgp/frr.conf', import.meta.url)

/**
 * Kernel settings for ECMP by addresses, protocol and ports. Policy 1 would reuse the hash of the client's socket, which crosses
 * a veth, and changes with each retransmission.
 */
export const HASH_BY_PORTS = ['ipv4', 'ipv6'].flatMap((family) => [
  `net.${family}.fib_multipath_hash_fields=55`,
  `net.${family}.fib_multipath_hash_policy=3`,
])

/** `config`: frr.conf; default: the one of docs/bgp.md. */
export async function startGatewayRouter(
  lab: Lab,
  config = readFileSync(EXAMPLE, 'utf8'),
): Promise<Router> {
  await ensureRouters('frr')
  const settings = [
    ...HASH_BY_PORTS,
    // The client is in the subnet of the nodes: it must not be redirected to one of them.
    'net.ipv4.conf.all.send_redirects=0',
    'net.ipv4.conf.br0.send_redirects=0',
  ]
  await must(lab.commandIn(GATEWAY, ['sysctl', '-qw', ...settings]))
  // Linux has no setting that stops a router from sending IPv6 redirects.
  await must(lab.commandIn(CLIENT.name, 'sysctl -qw net.ipv6.conf.eth0.accept_redirects=0'))
  // Its files end with the lab: the demo leaves the router running.
  return Router.start('frr', namespace(lab.prefix, GATEWAY), config, lab.folder)
}
