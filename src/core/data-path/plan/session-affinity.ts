/**
 * Session affinity (`sessionAffinity: ClientIP`) of kube-proxy in mode nftables: one set per endpoint has the clients
 * that stay there. kube-proxy deletes the set with the endpoint. Until then, a client would choose the same dead
 * endpoint again and again, so the connection filter empties the set.
 *
 * Names of the sets: pkg/proxy/nftables/proxier.go, servicePortEndpointChainNameBase. In mode iptables, the clients are
 * in files whose names do not contain the endpoint.
 */

const TABLE_LINE = /^table (ip6?) kube-proxy \{/
/** `affinity-GTK6MW7G-default/web/tcp/http__10.244.3.2/80`; IPv6 addresses have dots instead of colons. */
const AFFINITY_SET_LINE = /^\s+set (affinity-\S+__(\S+)\/\d+) \{/

/** Arguments of `nft` for the input of `buildAffinityReset`: all sets without their elements. */
export const LIST_SETS = ['--terse', 'list', 'sets'] as const

/** Returns a script that empties the sets of these endpoints; '' if there are none. */
export function buildAffinityReset(sets: string, addresses: ReadonlySet<string>): string {
  const endpoints = new Set([...addresses].map((address) => address.replaceAll(':', '.')))
  let script = ''
  let family: string | undefined
  for (const line of sets.split('\n')) {
    if (line.startsWith('table ')) family = TABLE_LINE.exec(line)?.[1]
    const [, name, endpoint = ''] = AFFINITY_SET_LINE.exec(line) ?? []
    if (family && endpoints.has(endpoint)) script += `flush set ${family} kube-proxy ${name}\n`
  }
  return script
}
