/** Search for Services by address, name, node, pool and feature. */
import type { Row } from './model.ts'

/**
 * Returns the rows that match all words of the query, those with exactly such a name or address first.
 * A complete address matches only itself: 172.18.0.10 does not find 172.18.0.101.
 */
export function search(all: readonly Row[], query: string): readonly Row[] {
  const words = query.toLowerCase().split(/\s+/).map(unquote).filter(Boolean)
  if (words.length === 0) return all
  const filters = words.map((word) => toFilter(all, word))
  const found = all.filter((row) => filters.every((matches) => matches(row)))
  const ips = words.map(readAddress)
  const isNamed = ({ key, addresses }: Row) =>
    words.some((word) => `/${key}`.endsWith(`/${word}`)) || addresses.some((it) => ips.includes(it))
  return [...found.filter(isNamed), ...found.filter((row) => !isNamed(row))]
}

/** Removes what surrounds a word in an event, in JSON or in a chat. */
const unquote = (word: string): string =>
  word.replace(/^[[(<]*["'`“‘]|^[(<]+/, '').replace(/["'`”’)>][\])>.,;:]*$|[,;]$/, '')

function toFilter(all: readonly Row[], word: string): (row: Row) => boolean {
  const address = readAddress(word)
  if (address !== undefined)
    return ({ addresses, requested = [] }) =>
      addresses.includes(address) || requested.includes(address)
  // `node:w1` does not find w10, if there is a node w1.
  const isName =
    /^(?:node|pool):./.test(word) && all.some((it) => it.searchText.includes(`${word} `))
  const part = isName ? `${word} ` : word
  return ({ searchText }) => searchText.includes(part)
}

/** Returns the canonical text of a complete address. It can have a port or a prefix length, be in a URL, or end a sentence. */
function readAddress(word: string): string | undefined {
  const host = word.replace(/^\w+:\/\//, '').replace(/[/?#,].*|\.$/, '')
  const ipv4 = /^(\d+\.\d+\.\d+\.\d+)(?::\d*)?$/.exec(host)?.[1]
  if (ipv4 !== undefined) return ipv4
  const ipv6 = /^\[(.*)\](?::\d*)?$/.exec(host)?.[1] ?? host
  const url = `http://[${ipv6}]`
  // `2001:db8::` is valid, but people type it as the start of an address.
  return !host.endsWith('::') && URL.canParse(url) ? new URL(url).hostname.slice(1, -1) : undefined
}
