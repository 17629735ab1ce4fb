/** Input and output of the checks of `preflight -f`: objects as files have them, and findings with file and line. */
import * as z from 'zod'
import { compareText } from '../../../core/compare.ts'
import { countOf } from '../../../core/format-list.ts'
import { sortByStatus } from '../../../report/findings.ts'
import type { Finding, NamedFinding } from '../../../report/findings.ts'
import { checkList } from '../../../report/text/text.ts'
import type { StyledText } from '../../../report/text/text.ts'
import { idOf } from './config-problems.ts'
import type { FieldProblem } from './written-object.ts'

export interface WrittenObject {
  readonly file: string
  readonly object: { readonly apiVersion?: string; readonly kind?: string }
  /** Returns the place of a field such as `spec.addresses[0]`, or of its nearest parent. */
  readonly placeOf: (path: string) => Place
  /** Paths of the fields whose value in the cluster is unknown, because of a placeholder or a patch. */
  readonly unresolved: readonly string[]
  /** The folder has a kustomization, and none lists the file. */
  readonly isUnlisted?: boolean
}

/** Objects that are applied together. An object can be in several groups. */
export type Groups = readonly (readonly WrittenObject[])[]

export interface Place {
  readonly file: string
  readonly line: number
}

/** Its place becomes its name. */
export interface FileFinding extends Finding, Place {}

/** A document, or some fields of it, that cannot be judged. */
export interface Skipped extends Place {
  readonly reason: string
  /** Kinds of the objects that it may add to the cluster. */
  readonly kinds?: readonly string[]
}

export interface FileResults {
  readonly findings: readonly FileFinding[]
  readonly skipped: readonly Skipped[]
}

/** One annotation or address for a Service that a chart or an operator creates. */
export interface EmbeddedRequest extends Place {
  /** An annotation, or a value such as `loadBalancerIP`. */
  readonly key: string
  readonly isAnnotation: boolean
  readonly value: string
  /** The pool that an annotation beside it names, or ''. */
  readonly pool: string
  readonly sharingKey: string
  /** The name of its object, or the folder of a file with values. */
  readonly owner: string
  /** False below `enabled: false`, or below a type such as `ClusterIP`. */
  readonly isActive: boolean
  /** The kind of its object, if that passes no annotation on to a Service. */
  readonly wrongKind?: string
}

export const formatPlace = ({ file, line }: Place): string => `${file}:${line}`

export const byPlace = (a: Place, b: Place): number =>
  compareText(a.file, b.file) || a.line - b.line

const withNamespace = z.object({ metadata: z.object({ namespace: z.string() }) })

export const namespaceOf = ({ object }: Pick<WrittenObject, 'object'>): string | undefined =>
  withNamespace.safeParse(object).data?.metadata.namespace

const toPrefix = (path: string): string => path && `${path.replace(/\["?(.*?)"?\]/g, '.$1')}.`
export const isWithin = (path: string, parent: string): boolean =>
  toPrefix(path).startsWith(toPrefix(parent))

/** Returns true if these fields are known completely. */
export const isResolved = ({ unresolved }: WrittenObject, ...paths: readonly string[]): boolean =>
  !unresolved.some((it) => paths.some((path) => isWithin(it, path) || isWithin(path, it)))

/** Leaves out the problems of unresolved fields. */
export const toFindings = (
  status: 'error' | 'warning',
  written: WrittenObject,
  problems: readonly FieldProblem[],
): FileFinding[] =>
  problems
    .filter(({ path, isOfKey }) =>
      isOfKey || path === ''
        ? !written.unresolved.some((it) => it !== path && isWithin(path, it))
        : isResolved(written, path),
    )
    .map(({ path, message }) => {
      const [{ file, line }, object] = [written.placeOf(path), idOf(written.object)]
      const text = `${object}${path && ` ${path}`}: ${message}`
      return { status, text, object, file, line }
    })

/** Splits a message of the webhooks. */
export function toProblem(text: string): FieldProblem {
  const [, path = '', message = text] = /^((?:spec|metadata)\S*): ([^]*)/.exec(text) ?? []
  return { path, message }
}

export const describeSkipped = (skipped: readonly Skipped[]): NamedFinding => ({
  name: 'not checked',
  status: 'warning',
  remark: true,
  text: `parts of ${countOf(new Set(skipped.map(({ file }) => file)).size, 'file')}. To check them, pipe the rendered objects of one cluster to preflight -f -`,
  details: [...new Set(skipped.toSorted(byPlace).map((it) => `${formatPlace(it)}: ${it.reason}`))],
})

const MAX_DETAILS = 20

export function formatFileFindings(findings: readonly NamedFinding[]): StyledText {
  // The label `warn` would look like a mistake in the files.
  const shown = findings.map((it): NamedFinding => (it.remark ? { ...it, status: 'unknown' } : it))
  const lines = sortByStatus(shown).map(({ name, status, text, details = [] }) => {
    const rest = details.length - MAX_DETAILS
    const more = rest > 0 ? [`and ${rest} more, which -o json lists`] : []
    return { status, name, text, details: [...details.slice(0, MAX_DETAILS), ...more] }
  })
  return [checkList(lines)]
}
