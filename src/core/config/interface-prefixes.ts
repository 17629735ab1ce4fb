/** Global IPv6 prefixes of the interfaces of a host, from `/proc/net/if_inet6`. Ignores lines of any other form. */
import { compareText } from '../compare.ts'
import type { InterfacePrefix } from './crd/configuration-state.ts'
import { formatPrefix } from '../wire/bgp/prefix.ts'
import { networkOf } from '../net/ip.ts'
import { IFA_F } from '../net/links.ts'

const LENGTH = 64
/** 2000::/3: not the unique local addresses, which do not change. */
const GLOBAL = 1n
const NOT_USABLE = IFA_F.deprecated | IFA_F.tentative | IFA_F.dadFailed

export function parseGlobalPrefixes(text: string): readonly InterfacePrefix[] {
  const found = text.split('\n').flatMap((line): readonly InterfacePrefix[] => {
    const [address = '', , length = '', , flags = '', name = ''] = line.trim().split(/\s+/)
    const value = /^[\da-f]{32}$/i.test(address) ? BigInt(`0x${address}`) : 0n
    if (value >> 125n !== GLOBAL || Number.parseInt(length, 16) > LENGTH) return []
    if (name === '' || (Number.parseInt(flags, 16) & NOT_USABLE) !== 0) return []
    const prefix = formatPrefix({ prefix: networkOf({ family: 6, value }, LENGTH), length: LENGTH })
    return [{ interface: name, prefix }]
  })
  return [...new Map(found.map((it) => [`${it.interface} ${it.prefix}`, it])).values()]
}

/** Orders the prefixes by the time at which they appeared: routers leave an old one valid for hours or days. */
export class PrefixHistory {
  /** The oldest first. */
  #known: readonly InterfacePrefix[] = []

  /** Takes all current prefixes. Those in `used` count as the newest among several that appear at once. */
  update(found: readonly InterfacePrefix[], used: ReadonlySet<string>): void {
    const isIn = (list: readonly InterfacePrefix[], { interface: name, prefix }: InterfacePrefix) =>
      list.some((it) => it.interface === name && it.prefix === prefix)
    const added = found
      .filter((it) => !isIn(this.#known, it))
      .sort(
        (a, b) =>
          Number(used.has(a.prefix)) - Number(used.has(b.prefix)) ||
          compareText(a.prefix, b.prefix),
      )
    this.#known = [...this.#known.filter((it) => isIn(found, it)), ...added]
  }

  newest(name: string): InterfacePrefix | undefined {
    return this.#known.findLast((it) => it.interface === name)
  }
}
