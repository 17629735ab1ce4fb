/** Which IPv6 prefix the addresses of a pool have if the pool takes it from the nodes, and Services in such a pool. */
import type { InterfacePrefix } from '../../config/crd/configuration-state.ts'
import type { Pool } from '../../config/model.ts'
import { memoize } from '../../memoize.ts'
import { SUBNET_SIZE, rangeContains } from '../../net/ip-range.ts'
import type { Ip } from '../../net/ip.ts'
import { formatPrefix } from '../../wire/bgp/prefix.ts'

export const poolsWithPrefix = memoize((pools: ReadonlyMap<string, Pool>): readonly Pool[] =>
  [...pools.values()].filter(({ prefix }) => prefix),
)

export interface NodePrefix extends InterfacePrefix {
  readonly node: string
}

export interface PrefixChoice {
  /** Undefined: the pool has had none yet. */
  readonly prefix: string | undefined
  /** Why the pool keeps what it has, and what to do. */
  readonly problem?: string
}

/** `nodes`: prefixes of all nodes with a speaker that is ready. */
export function choosePrefix(
  { interface: name, network }: NonNullable<Pool['prefix']>,
  nodes: readonly NodePrefix[],
): PrefixChoice {
  const byPrefix = Map.groupBy(
    nodes.filter((it) => it.interface === name),
    ({ prefix }) => prefix,
  )
  const [found, ...others] = [...byPrefix.keys()].sort()
  if (found !== undefined && others.length === 0) return { prefix: found }
  const list = [...byPrefix].map(([it, at]) => `${it} (${at.map(({ node }) => node).join(', ')})`)
  const problem =
    found === undefined
      ? `no node has a global IPv6 prefix on ${name}`
      : `the nodes have different IPv6 prefixes on ${name}: ${list.sort().join(', ')}`
  const prefix = network && formatPrefix(network)
  const consequence = prefix ? `The pool keeps ${prefix}` : 'The pool has no IPv6 addresses'
  const remedy = `Check the router advertisements: nodes that forward need net.ipv6.conf.${name}.accept_ra=2, or IPv6AcceptRA=yes with systemd-networkd`
  return { prefix, problem: `${problem}. ${consequence}. ${remedy}` }
}

/** Returns the address of the pool with the same last 64 bits; undefined: it has none. */
export function withPrefixOf({ prefix, ranges, overlaps = [] }: Pool, ip: Ip): Ip | undefined {
  if (!prefix?.network || ip.family !== 6) return undefined
  const moved: Ip = { family: 6, value: prefix.network.prefix.value + (ip.value % SUBNET_SIZE) }
  return [...ranges, ...overlaps].some((range) => rangeContains(range, moved)) ? moved : undefined
}
