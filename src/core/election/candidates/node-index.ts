/** Facts about the nodes that all Services need: computed once for each list of nodes, not for each Service. */
import { compareText } from '../../compare.ts'
import type { Node } from '../../config/model.ts'
import { memoize } from '../../memoize.ts'
import type { Ip } from '../../net/ip.ts'

export const indexNodes = memoize((nodes: readonly Node[]) => {
  const namesOf = (list: readonly Node[]): ReadonlySet<string> =>
    new Set(list.map(({ name }) => name))
  // The first node by name counts: speakers receive the nodes in different orders.
  const addresses = nodes
    .toSorted((a, b) => compareText(b.name, a.name))
    .flatMap(({ name, addresses }) => addresses.map((ip) => [addressKey(ip), name] as const))
  return {
    byName: new Map(nodes.map((node) => [node.name, node])),
    /** Names of the nodes with the condition NetworkUnavailable. */
    withoutNetwork: namesOf(nodes.filter((node) => node.networkUnavailable)),
    cordoned: namesOf(nodes.filter((node) => node.cordoned)),
    /** Names by address, see `addressKey`. */
    byAddress: new Map(addresses),
  }
})

/** Faster than formatIp for IPv6. */
export const addressKey = ({ family, value }: Ip): string => `${family} ${value}`
