/**
 * BGP communities: `A:B` (RFC 1997), `large:A:B:C` (RFC 8092), names of well-known ones, and the aliases of
 * Community objects.
 */
import { byName } from '../../compare.ts'
import { sortCommunities } from '../../wire/bgp/attributes.ts'
import type { CommunityNumbers } from '../../wire/bgp/attributes.ts'
import { ObjectProblems } from '../config-problem.ts'
import type { ConfigProblem } from '../config-problem.ts'
import { communitySpec } from '../crd/community.ts'
import { parseObject, parseOnce } from './object.ts'

/** `alias`: the text does not have the form of a community, so it can only be an alias. */
export type CommunityFormat = 'valid' | 'invalid' | 'alias'

export function classifyCommunity(text: string): CommunityFormat {
  const parts = text.split(':')
  if (parts.length !== 2 && parts.length !== 4) return 'alias'
  if (parts.length === 4 && parts[0] !== LARGE) return 'invalid'
  return findInvalidSection(parts) === undefined ? 'valid' : 'invalid'
}

const LARGE = 'large'

/** `parts`: of `A:B` or `large:A:B:C`. */
function findInvalidSection(parts: readonly string[]): string | undefined {
  const [sections, max] = parts.length === 2 ? [parts, 65_535] : [parts.slice(1), 4_294_967_295]
  return sections.find((section) => !/^\d{1,10}$/.test(section) || Number(section) > max)
}

/** Returns MetalLB's message (internal/bgp/community), and then what is expected. */
export function describeInvalidCommunity(text: string): string {
  const parts = text.split(':')
  const problem =
    classifyCommunity(text) === 'alias'
      ? `invalid community format: ${text}`
      : parts.length === 4 && parts[0] !== LARGE
        ? `invalid community value: invalid marker for large community, expected community to be of format large:<uint32>:<uint32>:<uint32> but got "${text}" instead`
        : `invalid community value: invalid section "${findInvalidSection(parts)}" of community "${text}"`
  return `${problem}; expected A:B of two 16-bit numbers, or large:A:B:C of three 32-bit ones`
}

/** The router may use the route, but announces it to no other AS. */
export const NO_EXPORT = '65535:65281'

/** Names of routers and of the IANA registry "BGP Well-known Communities". */
const WELL_KNOWN: ReadonlyMap<string, string> = new Map([
  ['graceful-shutdown', '65535:0'],
  ['blackhole', '65535:666'],
  ['no-export', NO_EXPORT],
  ['no-advertise', '65535:65282'],
  ['no-export-subconfed', '65535:65283'],
  ['local-as', '65535:65283'],
  ['no-peer', '65535:65284'],
  ['nopeer', '65535:65284'],
])

/** Returns the value of an alias or of a well-known name (also as `NO_EXPORT`), or the text itself. */
export const resolveCommunity = (text: string, aliases: ReadonlyMap<string, string>): string =>
  aliases.get(text) ?? WELL_KNOWN.get(text.toLowerCase().replaceAll('_', '-')) ?? text

/** Returns the values of all aliases by name, and adds a problem for each invalid or duplicate one. */
export function parseCommunities(
  objects: readonly unknown[],
  all: ConfigProblem[],
): ReadonlyMap<string, string> {
  /** Object that defines an alias, by alias. */
  const definedIn = new Map<string, string>()
  const values = new Map<string, string>()
  const communities = objects.flatMap((object) => parseCommunity(object, all) ?? []).sort(byName)
  for (const community of communities) {
    const problems = new ObjectProblems(`Community/${community.name}`, all)
    community.aliases.forEach(({ name, value }, index) => {
      const other = definedIn.get(name)
      if (other === undefined) {
        definedIn.set(name, problems.object)
        values.set(name, value)
      } else {
        const error = `duplicate definition of community "${name}"`
        problems.add(`spec.communities[${index}].name`, `${error}, also in ${other}`, false, error)
      }
    })
  }
  return values
}

const parseCommunity = parseOnce((object, all) => {
  const parsed = parseObject('Community', communitySpec.prefault({}), object, all)
  if (!parsed) return undefined
  const aliases = parsed.spec.communities ?? []
  aliases.forEach(({ name, value }, index) => {
    if (classifyCommunity(value) === 'valid') return
    const message = describeInvalidCommunity(value)
    const error = `parsing community "${name}": ${message}`
    parsed.problems.add(`spec.communities[${index}].value`, message, false, error)
  })
  return { name: parsed.name, aliases }
})

/** Converts valid communities, and drops invalid ones. */
export function toCommunityNumbers(texts: readonly string[]): CommunityNumbers {
  const valid = texts.filter((text) => classifyCommunity(text) === 'valid')
  const numbers = valid.map((text) => text.replace('large:', '').split(':').map(Number))
  return sortCommunities(
    numbers.flatMap(([high = 0, low = 0, ...rest]) => (rest.length > 0 ? [] : high * 65_536 + low)),
    numbers.flatMap(([a = 0, b = 0, c]) => (c === undefined ? [] : [[a, b, c] as const])),
  )
}
