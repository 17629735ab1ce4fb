/** Runs FRR on the default gateway of a lab. */
import { readFileSync } from 'node:fs'
import type { Lab } from './lab.ts'
import { must } from '../../../tools/host/processes.ts'
import { Router, ensureRouters } from './routers.ts'
import { namespace } from './topology.ts'

/** Host of the lab that is the default gateway of all others. */
export const GATEWAY = 'fabric'

const EXAMPLE = new URL('../../../examples/bgp/frr.conf', import.meta.url)

/** `config`: frr.conf; default: the one of docs/bgp.md. */
export async function startGatewayRouter(
  lab: Lab,
  config = readFileSync(EXAMPLE, 'utf8'),
): Promise<Router> {
  await ensureRouters('frr')
  const settings = [
    // Spreads the connections of one client, too.
    'net.ipv4.fib_multipath_hash_policy=1',
    // The client is in the subnet of the nodes: it must not be redirected to one of them.
    'net.ipv4.conf.all.send_redirects=0',
    'net.ipv4.conf.br0.send_redirects=0',
  ]
  await must(lab.commandIn(GATEWAY, ['sysctl', '-qw', ...settings]))
  return Router.start('frr', namespace(lab.prefix, GATEWAY), config)
}
