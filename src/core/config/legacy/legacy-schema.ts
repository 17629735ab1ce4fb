/** Schema of MetalLB's configuration before 0.13. The values can come from a text, in which all of them are texts. */
import * as z from 'zod'
import { formatIp, parseIp } from '../../net/ip.ts'
import { parseYamlNumber } from '../../yaml-number.ts'

/** MetalLB accepts a number or a boolean as a text, for example as a password. */
const text = z.preprocess(
  (it) => (typeof it === 'number' || typeof it === 'boolean' ? String(it) : it === null ? '' : it),
  z.string(),
)
/** To Go, an empty text or 0 is the same as no value. */
const omitZero = <T>(schema: z.ZodType<T>) => schema.optional().transform((it) => it || undefined)
const name = text.refine((it) => it !== '', 'expected a name, got an empty text')
/** An IPv4 address in the form of IPv6 is valid for Go, but not for the API server. */
const address = text.transform((it) => {
  const ip = parseIp(it)
  return ip ? formatIp(ip) : it
})
const number = z.preprocess(
  (it) => (typeof it === 'string' ? (parseYamlNumber(it) ?? it) : it),
  z.int(),
)
const flag = z.preprocess((it) => {
  if (typeof it !== 'string') return it
  if (/^(?:y|yes|true|on)$/i.test(it)) return true
  return /^(?:n|no|false|off)$/i.test(it) ? false : it
}, z.boolean())
const listOf = <T extends z.ZodType>(entry: T) =>
  z
    .array(entry)
    .optional()
    .transform((list) => list ?? [])

const nodeSelector = z.object({
  'match-labels': z.record(z.string(), text).optional(),
  'match-expressions': z
    .array(z.object({ key: text, operator: text, values: z.array(text).optional() }))
    .optional(),
})
export type NodeSelector = z.infer<typeof nodeSelector>

export const legacyConfig = z.object({
  peers: listOf(
    z.object({
      'my-asn': number,
      'peer-asn': number,
      'peer-address': address,
      'source-address': omitZero(address),
      'peer-port': omitZero(number),
      'hold-time': omitZero(text),
      'keepalive-time': omitZero(text),
      'router-id': omitZero(text),
      'node-selectors': listOf(nodeSelector),
      password: omitZero(text),
      'bfd-profile': omitZero(text),
      'ebgp-multihop': flag.optional(),
    }),
  ),
  'bgp-communities': z.record(z.string(), text).optional(),
  'address-pools': listOf(
    z
      .object({
        name,
        protocol: z.enum(['layer2', 'bgp']),
        addresses: z.array(text),
        'auto-assign': flag.optional(),
        'avoid-buggy-ips': flag.optional(),
        'bgp-advertisements': listOf(
          z.object({
            'aggregation-length': number.optional(),
            'aggregation-length-v6': number.optional(),
            localpref: number.optional(),
            communities: z.array(text).optional(),
          }),
        ),
      })
      .refine((it) => it.protocol === 'bgp' || it['bgp-advertisements'].length === 0, {
        path: ['bgp-advertisements'],
        message: 'expected none with protocol layer2: remove them, or write protocol: bgp',
      }),
  ),
  'bfd-profiles': listOf(
    z.object({
      name,
      'receive-interval': number.optional(),
      'transmit-interval': number.optional(),
      'detect-multiplier': number.optional(),
      'echo-interval': number.optional(),
      'echo-mode': flag.optional(),
      'passive-mode': flag.optional(),
      'minimum-ttl': number.optional(),
    }),
  ),
})

/** Returns the AddressPools of MetalLB 0.13 as a configuration: they are its pools with other names of the fields. */
export const toLegacyConfig = (addressPools: readonly AddressPool[]): object => ({
  'address-pools': addressPools.map(({ metadata, spec }) => ({
    name: metadata?.name,
    ...(toKebabCase(spec) as object),
  })),
})

interface AddressPool {
  readonly metadata?: { readonly name?: unknown }
  readonly spec?: unknown
}

function toKebabCase(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(toKebabCase)
  if (typeof value !== 'object' || value === null) return value
  return Object.fromEntries(
    Object.entries(value).map(([key, it]) => [
      key === 'localPref'
        ? 'localpref'
        : key.replace(/V6|[A-Z]/g, (part) => `-${part.toLowerCase()}`),
      toKebabCase(it),
    ]),
  )
}
