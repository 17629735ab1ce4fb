/** Parses one configuration object of any kind with the schema of its spec. */
import * as z from 'zod'
import { memoize } from '../../memoize.ts'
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
 * Returns a parser that repeats its result and its problems for an object that it has seen. A program has several readers
 * of the configuration, and each checks all objects again when one changes: so it parses only that one.
 */
export function parseOnce<T>(
  parse: (object: unknown, all: ConfigProblem[]) => T,
): (object: unknown, all: ConfigProblem[]) => T {
  const parseNew = memoize((object: object) => {
    const problems: ConfigProblem[] = []
    return { result: parse(object, problems), problems }
  })
  return (object, all) => {
    if (typeof object !== 'object' || object === null) return parse(object, all)
    const { result, problems } = parseNew(object)
    if (problems.length > 0) all.push(...problems)
    return result
  }
}

/** By kind. zod compiles a schema at its first use, which takes far longer than a use. */
const validators = new Map<string, (object: unknown, all: ConfigProblem[]) => unknown>()

function validate<Spec>(kind: string, spec: z.ZodType<Spec>, object: unknown) {
  const create = () => {
    const schema = z.object({ metadata: objectMetadata, spec })
    return parseOnce((it) => schema.safeParse(trimSpec(it)))
  }
  const validator = (validators.get(kind) ?? create()) as ReturnType<typeof create>
  validators.set(kind, validator)
  return validator(object, [])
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

/** Returns undefined if the object has no name. Without a schema, because a review reads thousands of names. */
export function nameOf(object: unknown): string | undefined {
  const name = (object as { metadata?: { name?: unknown } } | undefined)?.metadata?.name
  return typeof name === 'string' ? name : undefined
}
