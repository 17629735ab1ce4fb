/**
 * Checks objects in files of users. The API server has refused or removed what is unknown; a file can still contain it,
 * or values that another program must replace first.
 */
import * as z from 'zod'
import { formatPath } from './config-problem.ts'
import { findClose } from '../closest.ts'

type Path = readonly PropertyKey[]

/** Returns `PLACE: MESSAGE`. */
function describeAt(root: unknown, path: Path, message: string): string {
  const place = formatPath(path, root)
  return place === '' ? message : `${place}: ${message}`
}

/** Returns a check that finds what the API server refuses, but zod does not: unknown fields, and long lists. */
export function createFieldCheck(schema: z.ZodType): (root: unknown) => string[] {
  const json = z.toJSONSchema(schema, { io: 'input', unrepresentable: 'any' })
  return (root) =>
    findRefused(json, root, []).map(([path, message]) => describeAt(root, path, message))
}

type JsonSchema = z.core.JSONSchema._JSONSchema

function findRefused(schema: JsonSchema, value: unknown, path: Path): (readonly [Path, string])[] {
  if (typeof schema === 'boolean' || typeof value !== 'object' || value === null) return []
  const { properties, items, maxItems = Infinity } = schema
  if (Array.isArray(value)) {
    if (value.length > maxItems) {
      const remedy = 'join entries, or divide them among several objects'
      return [[path, `expected at most ${maxItems} entries, got ${value.length}: ${remedy}`]]
    }
    if (items === undefined || Array.isArray(items)) return []
    return value.flatMap((it, index) => findRefused(items, it, [...path, index]))
  }
  // A map of labels has no properties.
  if (!properties) return []
  return Object.entries(value).flatMap(([key, it]) => {
    const field = Object.hasOwn(properties, key) ? properties[key] : undefined
    if (field !== undefined) return findRefused(field, it, [...path, key])
    return [[path, `unknown field "${key}"${suggestField(key, properties)}`] as const]
  })
}

function suggestField(key: string, fields: Readonly<Record<string, JsonSchema>>): string {
  const [parent] =
    Object.entries(fields).find(
      ([, it]) => typeof it !== 'boolean' && Object.hasOwn(it.properties ?? {}, key),
    ) ?? []
  if (parent !== undefined) return `: indent it below ${parent}`
  const closest = findClose(key, Object.keys(fields))
  return closest ? `, did you mean ${closest}?` : ''
}

/** Returns `PLACE: MESSAGE` for each issue. */
export const describeIssues = (error: z.ZodError | undefined, root: unknown): string[] =>
  (error?.issues ?? []).map(({ path, message }) => describeAt(root, path, message))

const PLACEHOLDER = /\{\{.*?\}\}|\{%.*?%\}|\$\{[^}]+\}/
/** By SOPS or Ansible. */
const ENCRYPTED = /^(?:ENC\[|\$ANSIBLE_VAULT)/

function describeUnfinished(text: string, path: Path): string | undefined {
  if (ENCRYPTED.test(text)) return 'the text is encrypted: decrypt the file first'
  const [placeholder] = PLACEHOLDER.exec(text) ?? []
  // It can be a part of the real password.
  const shown = /password$/i.test(String(path.at(-1))) ? 'a part of it' : placeholder
  return placeholder && `${shown} is a placeholder: render the file first`
}

/**
 * Returns `PLACE: {{ lb_range }} is a placeholder: …` for each text without its final value. `freeTexts`: matches the
 * paths of fields in which every text is valid, such as a password.
 */
export function findUnfinishedTexts(root: unknown, freeTexts?: RegExp): string[] {
  const check = (text: string, path: Path): string[] => {
    const problem = describeUnfinished(text, path)
    return problem === undefined ? [] : [describeAt(root, path, problem)]
  }
  const find = (value: unknown, path: Path): string[] => {
    if (typeof value === 'string') return freeTexts?.test(path.join('.')) ? [] : check(value, path)
    if (typeof value !== 'object' || value === null) return []
    return Object.entries(value).flatMap(([key, it]) => [
      ...check(key, path),
      ...find(it, [...path, Array.isArray(value) ? Number(key) : key]),
    ])
  }
  return find(root, [])
}
