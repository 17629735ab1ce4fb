/** Types of the values of annotations: the schema of each, and what counts while a value is wrong. */
import * as z from 'zod'
import { quote } from '../event-message.ts'
import { parseSwitch } from '../go-boolean.ts'
import { parseGoDuration } from '../go-duration.ts'
import { parseAddressOrRange } from '../net/ip-range.ts'
import type { WrittenRange } from '../net/ip-range.ts'
import { parseIp, sameIp, withHiddenFault } from '../net/ip.ts'
import type { Ip } from '../net/ip.ts'

export interface ValueType<T> {
  /** Gets the text without white space around it. Its messages are "expected …, got …". */
  readonly schema: z.ZodType<T, string>
  /**
   * Replaces `schema` where a wrong value makes the object invalid. It accepts no more than released speakers do: they would
   * keep their last valid configuration, and elect other owners.
   */
  readonly strictSchema?: z.ZodType<T, string>
  /** Absent: the schema accepts each text. */
  readonly ifWrong?: {
    /**
     * Returns the value of a valid text, or else one that takes no address away. It depends only on the text, so all programs
     * agree on it, also after a restart.
     */
    readonly read: (text: string) => T
    /** The same as a sentence, for messages and the reference. */
    readonly effect: string
  }
}

/** Adds a problem. `got`: the wrong text, or entry of a list. */
type Reject = (got: string, reason?: string) => undefined

const MAX_WRONG_ENTRIES = 10

/** `parse` returns what counts, also if it rejects the text. */
function valueType<T>(
  expected: string,
  effect: string,
  parse: (text: string, reject: Reject) => T,
): ValueType<T> {
  const schema = z.string().transform((text, context) =>
    parse(text, (got, reason) => {
      if (context.issues.length >= MAX_WRONG_ENTRIES) return undefined
      const message = `expected ${expected}, got ${quote(got)}`
      context.addIssue(
        reason === undefined ? withHiddenFault(message, got) : `${message}: ${reason}`,
      )
      return undefined
    }),
  )
  return { schema, ifWrong: { read: (text) => parse(text, () => undefined), effect } }
}

export const TEXT: ValueType<string> = { schema: z.string() }

export const MAX_ADDRESS_COUNT = 16

/** One for each address. Empty entries keep their place. */
export const NAMES: ValueType<readonly string[]> = {
  schema: z
    .string()
    .transform((text) =>
      text === '' ? [] : text.split(',', MAX_ADDRESS_COUNT).map((it) => it.trim()),
    ),
}

const ON_WORDS = ['true', 't', '1', 'yes', 'y', 'on', 'enable', 'enabled']
const OFF_WORDS = ['false', 'f', '0', 'no', 'n', 'off', 'disable', 'disabled']

function parseWord(text: string): boolean | undefined {
  const word = text.toLowerCase()
  if (ON_WORDS.includes(word)) return true
  return OFF_WORDS.includes(word) ? false : undefined
}

const BOOLEAN = '"true" or "false"'

/** Undefined: empty, which is the same as absent. */
const switchOr = <const T>(ifWrong: T, effect: string): ValueType<boolean | T | undefined> => ({
  ...valueType(BOOLEAN, effect, (text, reject) =>
    text === '' ? undefined : (parseWord(text) ?? reject(text) ?? ifWrong),
  ),
  strictSchema: valueType(BOOLEAN, effect, (text, reject) => parseSwitch(text) ?? reject(text))
    .schema,
})

/** Switches a feature on, or allows one. A wrong value does neither. */
export const SWITCH = switchOr(false, 'It counts as "false"')

/** Switches a protection on. A wrong value does so, too. */
export const GUARD = switchOr(true, 'It counts as "true"')

/** `new`: it applies to new addresses, but not to retained ones. */
export const SHARING_GUARD = switchOr('new', 'It counts as "true", but retained addresses stay')

/** Switch with one word for on. For the election: speakers of earlier releases know only this word, and all must agree. */
export const keyword = (word: string): ValueType<boolean> =>
  valueType(`"${word}"`, 'It has no effect. The address stays where it is', (text, reject) => {
    if (text === word || text === '') return text === word
    return reject(text) ?? false
  })

/** A guard. The policy of manifests/dead-nodes/ reads it in the same way. */
export const IGNORE = valueType('"ignore"', 'It counts as "ignore"', (text, reject) => {
  if (text !== 'ignore' && text !== '') reject(text)
  return text !== ''
})

/** Undefined: empty, or none of them. */
export const oneOf = (...words: readonly string[]): ValueType<string | undefined> =>
  valueType(
    words.map(quote).join(' or '),
    'It has no effect. The Service keeps its addresses',
    (text, reject) => {
      if (text === '') return undefined
      return words.includes(text) ? text : reject(text)
    },
  )

/** Any spelling of `true`: OpenELB's webhook accepts them all, its controller only one. */
export const OPENELB_SWITCH = valueType(
  BOOLEAN,
  'It counts as "false", as in OpenELB. Services keep their addresses',
  (text, reject) => {
    if (!/^(?:true|false|)$/i.test(text)) reject(text)
    return text.toLowerCase() === 'true'
  },
)

/** `current`: as many addresses as a Service has. */
export const COUNT = valueType(
  `a number from 1 to ${MAX_ADDRESS_COUNT}`,
  'Services keep their addresses, but get no additional ones',
  (text, reject): number | 'current' => {
    const count = /^\d{1,2}$/.test(text) ? Number(text) : 0
    return count >= 1 && count <= MAX_ADDRESS_COUNT ? count : (reject(text) ?? 'current')
  },
)

const KEEPS_ADDRESSES = 'The Service keeps its addresses'

export const ADDRESS = valueType('an IP address', KEEPS_ADDRESSES, (text, reject) =>
  text === '' ? undefined : (parseIp(text) ?? reject(text)),
)

/** Undefined: wrong. */
export const ADDRESS_OF_EACH_FAMILY = valueType(
  'one address, or two of different families',
  `${KEEPS_ADDRESSES}, but gets no new ones`,
  (text, reject): readonly Ip[] | undefined => {
    const ips: Ip[] = []
    for (const entry of split(text, /[\s,]/)) {
      const ip = parseIp(entry)
      if (!ip) return reject(entry, withHiddenFault('not an IP address', entry))
      if (ips.some((other) => sameIp(other, ip))) continue
      if (ips.some(({ family }) => family === ip.family)) return reject(text)
      ips.push(ip)
    }
    return ips
  },
)

/** `text`: the entry as written. */
export const RANGES = valueType(
  'addresses, CIDRs or ranges separated by commas',
  'The other entries count, and the earlier ones until the controller restarts',
  (text, reject) =>
    split(text).flatMap((entry): readonly WrittenRange[] => {
      const range = parseAddressOrRange(entry)
      return range.ok ? [{ ...range.value, text: entry }] : (reject(entry, range.problem) ?? [])
    }),
)

export const MAX_RETENTION_MS = 720 * 3_600_000

/** Go's durations, with two more units: `d`, which comes first, and `min`. */
const parseDuration = (text: string): number | undefined =>
  parseGoDuration(
    text.replace(/^([\d.]+)d/, (_, days) => `${Number(days) * 24}h`).replace(/min(?!s)/, 'm'),
  )

/** In ms. Undefined: none. `current`: only what is retained already. */
export const RETENTION = valueType(
  'a duration like "1h30m", "10min" or "2d", from 0 to 30d',
  'The pool retains no more addresses. Retained ones stay until they expire',
  (text, reject): number | 'current' | undefined => {
    const ms = parseDuration(text)
    if (text === '' || ms === 0 || parseWord(text) === false) return undefined
    return ms !== undefined && ms > 0 && ms <= MAX_RETENTION_MS ? ms : (reject(text) ?? 'current')
  },
)

const DEFAULT_PERCENTAGES = [75, 90, 100]

/** In ascending order. */
export const PERCENTAGES = valueType(
  '"true", or percentages from 1 to 100 like "75,90,100"',
  'The other entries count. Without any, the pool does not warn',
  (text, reject): readonly number[] => {
    // `1` is a percentage.
    const isOn = text === '1' ? undefined : parseWord(text)
    if (isOn !== undefined) return isOn ? DEFAULT_PERCENTAGES : []
    const valid = split(text).flatMap((entry) => {
      const percent = Number(/^(\d{1,3}) ?%?$/.exec(entry)?.[1])
      return percent >= 1 && percent <= 100 ? percent : (reject(entry) ?? [])
    })
    return [...new Set(valid)].sort((a, b) => a - b)
  },
)

/** As Kubernetes validates `spec.loadBalancerClass`: a name with an optional domain before it. */
const CLASS = /^(?:[a-z\d][a-z\d.-]*\/)?[A-Za-z\d][\w.-]*$/

export const CLASSES = valueType(
  'classes like "example.com/gateway" separated by commas',
  'The classes in it count, without quotes and brackets',
  (text, reject): readonly string[] =>
    split(text, /[\s,;]/).flatMap((entry) =>
      CLASS.test(entry) ? entry : (reject(entry) ?? entry.match(/\w[\w./-]*/g) ?? []),
    ),
)

/** Longer than any name of an interface. */
const MAX_WRONG_NAME = 32

/** Undefined: empty. A wrong name counts as it is: while no node has such an interface, the prefix stays. */
export const INTERFACE = valueType(
  'the name of an interface, such as "eth0"',
  'The pool keeps its prefix',
  (text, reject) => {
    if (text === '') return undefined
    return /^[\w.:@+-]{1,15}$/.test(text) ? text : (reject(text) ?? text.slice(0, MAX_WRONG_NAME))
  },
)

const split = (text: string, separator = /[,;\n]/): readonly string[] =>
  text
    .split(separator)
    .map((entry) => entry.trim())
    .filter((entry) => entry !== '')
