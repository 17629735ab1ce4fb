/** Collects and formats the problems of configuration objects, so that users see all of them at once. */
import type { z } from 'zod'
import { compareText } from '../compare.ts'

/** One error in one object, for the user to correct. */
export interface ConfigProblem {
  /** `IPAddressPool/first`. */
  readonly object: string
  /** `spec.addresses[0]`. '' for the whole object. */
  readonly path: string
  /** Expected and actual value in one sentence. MetalLB's text where it has one. */
  readonly message: string
  /**
   * True if a change of another object can be expected to solve it, for example a missing BFDProfile, or two
   * pools that overlap while addresses move from one to the other.
   */
  readonly transient: boolean
  /** MetalLB's error, if it is more than `message` with the usual prefix of the kind (configuration-status.ts). */
  readonly metallbError?: string
}

/** Limits what one invalid object can cost. */
const MAX_PROBLEMS = 50
const MAX_MESSAGE = 1024

/** Adds the problems of one object to a common list. */
export class ObjectProblems {
  /** `IPAddressPool/first`. */
  readonly object: string
  readonly #all: ConfigProblem[]
  #count = 0

  constructor(object: string, all: ConfigProblem[]) {
    this.object = object
    this.#all = all
  }

  /** Ignores further problems after the first 50. */
  add(path: string, message: string, transient = false, metallbError?: string): void {
    if (this.#count++ >= MAX_PROBLEMS) return
    const shorten = (text: string) =>
      text.length > MAX_MESSAGE ? `${text.slice(0, MAX_MESSAGE - 1)}…` : text
    this.#all.push({
      object: this.object,
      path: shorten(path),
      message: shorten(message),
      transient,
      ...(metallbError !== undefined && { metallbError: shorten(metallbError) }),
    })
  }

  addSchemaIssues(error: z.ZodError): void {
    for (const issue of error.issues.slice(0, MAX_PROBLEMS)) {
      this.add(formatPath(issue.path), issue.message)
    }
  }

  /** Adds a problem for each repeated value. `what`: as MetalLB calls it after `duplicate definition`. */
  addDuplicates(path: string, what: string, values: readonly unknown[]): void {
    const seen = new Set<string>()
    values.forEach((value, index) => {
      const text = canonicalJson(value)
      if (seen.has(text)) this.add(`${path}[${index}]`, `duplicate definition ${what} ${text}`)
      seen.add(text)
    })
  }
}

/**
 * Returns `IPAddressPool/first spec.addresses[0]: invalid CIDR "x"`. Omits the object if it is `self`, the
 * object that the user is looking at.
 */
export function formatProblem({ object, path, message }: ConfigProblem, self?: string): string {
  const place = [object === self ? '' : object, path].filter((part) => part !== '').join(' ')
  return place === '' ? message : `${place}: ${message}`
}

/** Returns JSON with sorted keys: equal values give equal text. */
export function canonicalJson(value: unknown): string {
  return JSON.stringify(value, (_, part: unknown) =>
    typeof part === 'object' && part !== null && !Array.isArray(part)
      ? Object.fromEntries(Object.entries(part).sort(([a], [b]) => compareText(a, b)))
      : part,
  )
}

/** Returns `spec.addresses[0]`. With `root`, entries of a list have their names, if any: `address-pools[hall]`. */
export function formatPath(path: readonly PropertyKey[], root?: unknown): string {
  let value = root
  return path
    .map((key) => {
      value = (value as Readonly<Record<PropertyKey, unknown>> | undefined)?.[key]
      if (typeof key !== 'number') return `.${String(key)}`
      const name = (value as { readonly name?: unknown } | undefined)?.name
      return `[${typeof name === 'string' ? name : key}]`
    })
    .join('')
    .replace(/^\./, '')
}
