/** Parses one configuration object of any kind with the schema of its spec. */
import * as z from 'zod'
import { annotationPath, findWrongValues, isStrictKind } from '../annotation-problems.ts'
import { ObjectProblems } from '../config-problem.ts'
import type { ConfigProblem } from '../config-problem.ts'
import { metadata } from '../crd/schema.ts'
import type { Labels } from '../label-selector.ts'

/** Object with a valid schema, before all further checks. */
export interface ParsedObject<Spec> {
  readonly name: string
  readonly namespace: string
  readonly labels: Labels
  readonly annotations: Labels
  readonly spec: Spec
  /** Takes the problems that the further checks find. */
  readonly problems: ObjectProblems
}

const objectMetadata = metadata.extend({ namespace: z.string().default('') })

/** Returns undefined if the schema does not match, and adds the reasons to `all`. A kind has always the same schema. */
export function parseObject<Spec>(
  kind: string,
  spec: z.ZodType<Spec>,
  object: unknown,
  all: ConfigProblem[],
): ParsedObject<Spec> | undefined {
  const problems = new ObjectProblems(`${kind}/${nameOf(object) ?? '?'}`, all)
  const parsed = validate(kind, spec, object)
  if (!parsed.success) {
    problems.addSchemaIssues(parsed.error)
    return undefined
  }
  const wrongValues = isStrictKind(kind)
    ? findWrongValues(kind, parsed.data.metadata.annotations)
    : []
  for (const { key, message } of wrongValues) problems.add(annotationPath(key), message)
  return { ...parsed.data.metadata, spec: parsed.data.spec, problems }
}

/**
 * Results by object. A program has several readers of the configuration, and each checks all objects again when one
 * changes: so it parses only that one.
 */
const results = new WeakMap<object, { readonly kind: string; readonly parsed: unknown }>()

function validate<Spec>(kind: string, spec: z.ZodType<Spec>, object: unknown) {
  const parse = () => z.object({ metadata: objectMetadata, spec }).safeParse(trimSpec(object))
  if (typeof object !== 'object' || object === null) return parse()
  const known = results.get(object)
  if (known?.kind === kind) return known.parsed as ReturnType<typeof parse>
  const parsed = parse()
  results.set(object, { kind, parsed })
  return parsed
}

/** Removes white space around all texts of the spec: copied values and YAML blocks often end in a line feed. */
export const trimSpec = (object: unknown): unknown =>
  typeof object === 'object' && object !== null && 'spec' in object
    ? { ...object, spec: trimTexts(object.spec) }
    : object

function trimTexts(value: unknown, key = ''): unknown {
  if (typeof value === 'string') {
    return /password$/i.test(key) ? trimPassword(value) : value.trim()
  }
  if (Array.isArray(value)) return value.map((entry) => trimTexts(entry))
  if (typeof value !== 'object' || value === null) return value
  return Object.fromEntries(
    Object.entries(value).map(([name, part]) => [name.trim(), trimTexts(part, name)]),
  )
}

/** Blanks can belong to a password, line feeds cannot. */
export const trimPassword = (text: string): string => text.replace(/[\r\n]+$/, '')

const withName = z.object({ metadata: z.object({ name: z.string() }) })

/** Returns undefined if the object has no name. */
export const nameOf = (object: unknown): string | undefined =>
  withName.safeParse(object).data?.metadata.name
