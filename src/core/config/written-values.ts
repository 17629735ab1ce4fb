/**
 * Checks objects in files of users. The API server has refused or removed what is unknown; a file can still contain it,
 * or values that another program must replace first.
 */
import * as z from 'zod'
import { formatPath } from './config-problem.ts'
import { findClosest } from './unknown-annotations.ts'

type Path = readonly PropertyKey[]

/** Returns `PLACE: MESSAGE`. */
function describeAt(root: unknown, path: Path, message: string): string {
  const place = formatPath(path, root)
  return place === '' ? message : `${place}: ${message}`
}

/** Returns `PLACE: unknown field "X", did you mean Y?` for each field that the schema does not have. */
export function findUnknownFields(schema: z.ZodType, root: unknown): string[] {
  const find = (part: z.core.JSONSchema._JSONSchema, value: unknown, path: Path): string[] => {
    if (typeof part === 'boolean' || typeof value !== 'object' || value === null) return []
    const { properties, items } = part
    if (Array.isArray(value)) {
      if (items === undefined || Array.isArray(items)) return []
      return value.flatMap((it, index) => find(items, it, [...path, index]))
    }
    // A map of labels has no properties.
    if (!properties) return []
    return Object.entries(value).flatMap(([key, it]) => {
      const field = Object.hasOwn(properties, key) ? properties[key] : undefined
      if (field !== undefined) return find(field, it, [...path, key])
      const closest = findClosest(key, Object.keys(properties))
      return describeAt(root, path, `unknown field "${key}", did you mean ${closest}?`)
    })
  }
  return find(z.toJSONSchema(schema, { io: 'input', unrepresentable: 'any' }), root, [])
}

const PLACEHOLDER = /\{\{.*?\}\}|\{%.*?%\}|\$\{[^}]+\}/
/** By SOPS or Ansible. */
const ENCRYPTED = /^(?:ENC\[|\$ANSIBLE_VAULT)/

function describeUnfinished(text: string): string | undefined {
  if (ENCRYPTED.test(text)) return 'the text is encrypted: decrypt the file first'
  const [placeholder] = PLACEHOLDER.exec(text) ?? []
  return placeholder && `${placeholder} is a placeholder: render the file first`
}

/** Returns `PLACE: {{ lb_range }} is a placeholder: …` for each text without its final value. */
export function findUnfinishedTexts(root: unknown): string[] {
  const find = (value: unknown, path: Path): string[] => {
    if (typeof value === 'string') {
      const problem = describeUnfinished(value)
      return problem === undefined ? [] : [describeAt(root, path, problem)]
    }
    if (typeof value !== 'object' || value === null) return []
    return Object.entries(value).flatMap(([key, it]) => [
      ...find(key, path),
      ...find(it, [...path, Array.isArray(value) ? Number(key) : key]),
    ])
  }
  return find(root, [])
}
