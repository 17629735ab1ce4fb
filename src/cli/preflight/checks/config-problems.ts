/** Finds all problems of objects of metallb.io. The parser alone skips the further checks of an object that violates its schema. */
import * as z from 'zod'
import { convertBgpPeer } from '../../../core/admission/convert.ts'
import { formatPath, formatProblem } from '../../../core/config/config-problem.ts'
import type { ConfigProblem } from '../../../core/config/config-problem.ts'
import { GROUP } from '../../../core/config/crd/build-crd.ts'
import { CUSTOM_RESOURCES } from '../../../core/config/crd/custom-resources.ts'
import { metadata } from '../../../core/config/crd/schema.ts'
import { parseConfig } from '../../../core/config/parse/config.ts'
import { nameOf, trimSpec } from '../../../core/config/parse/object.ts'

interface ConfigObject {
  readonly kind?: string
}

export const idOf = (object: ConfigObject): string =>
  `${object.kind ?? '?'}/${nameOf(object) ?? '?'}`

/** A peer needs one of two fields. If the first one is invalid, the second one is not missing. */
const ALTERNATIVES = new Map([
  ['spec.dynamicASN', 'spec.peerASN'],
  ['spec.interface', 'spec.peerAddress'],
])

const toSchema = (spec: z.ZodType = z.unknown()) => z.object({ metadata, spec: spec.optional() })
const SCHEMAS = new Map<string | undefined, z.ZodType>(
  CUSTOM_RESOURCES.map(({ kind, spec }) => [kind, toSchema(spec)]),
)
const OTHER_KIND = toSchema()

export function findConfigProblems(written: readonly ConfigObject[]): ConfigProblem[] {
  const objects = written.map((it): ConfigObject => {
    const converted = it.kind === 'BGPPeer' && convertBgpPeer(it, `${GROUP}/v1beta2`)
    return converted && converted.ok ? converted.object : it
  })
  const cleared = objects.map((it) => clearInvalidFields(it, SCHEMAS.get(it.kind) ?? OTHER_KIND))
  const places = Map.groupBy(
    cleared.flatMap(({ object, paths }) =>
      paths
        .flatMap((it) => [it, ALTERNATIVES.get(it) ?? it])
        .map((path) => ({ id: idOf(object), path })),
    ),
    ({ id }) => id,
  )
  const further = [
    ...parse(cleared.map(({ object }) => object).filter(({ kind }) => kind === 'IPAddressPool')),
    // Each object alone: without its selectors, it would seem to conflict with others.
    ...cleared.flatMap(({ object }) => parse([object])).filter(({ transient }) => !transient),
  ].filter(
    ({ object, path }) => !places.get(object)?.some((it) => `${path}.`.startsWith(`${it.path}.`)),
  )
  return [...new Map([...parse(objects), ...further].map((it) => [formatProblem(it), it])).values()]
}

/** The words of zod. */
const MISSING_FIELD = /^Invalid input: expected \w+, received undefined$/

function parse(objects: readonly ConfigObject[]): readonly ConfigProblem[] {
  const ofKind = (kind: string) => objects.filter((it) => it.kind === kind)
  const parsed = parseConfig({
    pools: ofKind('IPAddressPool'),
    l2Advertisements: ofKind('L2Advertisement'),
    bgpAdvertisements: ofKind('BGPAdvertisement'),
    bgpPeers: ofKind('BGPPeer'),
    bfdProfiles: ofKind('BFDProfile'),
    communities: ofKind('Community'),
    // Objects with node selectors may be for different nodes.
    nodes: [{}],
  })
  return (parsed.ok ? parsed.conflicts : parsed.problems).map((it) => ({
    ...it,
    message: it.message.replace(MISSING_FIELD, 'the field is missing'),
  }))
}

/** The required numbers are a port and `myASN`. This ASN is reserved (RFC 7300), so it differs from that of the peer. */
const RESERVED_ASN = 65_535
const PLACEHOLDERS: Readonly<Record<string, unknown>> = {
  string: '?',
  number: RESERVED_ASN,
  array: [],
  object: {},
}

/** Removes each field that violates the schema. Required fields get a placeholder, as do entries of lists, whose indexes must stay. */
export function clearInvalidFields(
  written: ConfigObject,
  schema: z.ZodType,
): { object: ConfigObject; paths: string[] } {
  let object = trimSpec(written)
  const findIssues = () => schema.safeParse(object).error?.issues ?? []
  const paths = findIssues().map(({ path }) => {
    const entry = path.findIndex((key) => typeof key === 'number')
    // The name and the value of an alias are checked separately.
    return entry < 0 || written.kind === 'Community' ? path : path.slice(0, entry + 1)
  })
  for (const path of paths) object = replaceAt(object, path, undefined)
  // The second pass fills the required fields of the entries that the first one has added.
  for (let pass = 0; pass < 2; pass++) {
    for (const issue of findIssues()) {
      if (issue.code === 'invalid_type')
        object = replaceAt(object, issue.path, PLACEHOLDERS[issue.expected])
    }
  }
  return { object: object as ConfigObject, paths: paths.map((it) => formatPath(it)) }
}

function replaceAt(value: unknown, [key, ...rest]: readonly PropertyKey[], part: unknown): unknown {
  if (key === undefined) return part
  const fields = (value ?? {}) as Readonly<Record<PropertyKey, unknown>>
  const { [key]: old, ...others } = fields
  const next = replaceAt(old, rest, part)
  if (Array.isArray(value)) return value.with(Number(key), next)
  return next === undefined ? others : { ...others, [key]: next }
}
