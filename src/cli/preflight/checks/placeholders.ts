/** Recognizes what a tool replaces before an object reaches the cluster: Flux, Helm, Jinja, SOPS, a script with sed. */
import { isRelevantKey } from '../../../core/config/annotation-problems.ts'
import { formatPath } from '../../../core/config/config-problem.ts'

const MARKERS = [
  /\$[\w{(]/, // Flux, envsubst, Terraform, kustomize
  /\{[{%]|[#%]\{|\{\w+\}|\[\[|\(\(/, // Helm, Jinja and their relatives
  /<[^<>\n]+>/, // ERB, the Vault plugin of Argo CD, examples
  /%\w+%|@\w+@|\b_\w+_\b/, // sed
  /^ENC\[|^ref\+\w+:/, // SOPS, vals
]
/** `POOL_RANGE`, `changeme`. `NO_EXPORT` is a community. */
const WORDS = [/\b(?!NO_)[A-Z][A-Z\d]*_[A-Z\d_]+\b/, /change.?me|replace.?me|placeholder/i]
const ADDRESS_FIELD = /(?:addresses\[\d+\]|Address|loadBalancerIPs?)$/
/** `START-END` and `192.168.x.x` are no typing errors, but `192.0.2.1OO` is one. */
const ADDRESS_WORD = /^[^:]*\b[A-Z]{2}[^:]*$|\b[xX]+\b|XX/

export const hasMarker = (text: string): boolean => MARKERS.some((it) => it.test(text))

/** A directive of a template or of ytt can add and remove any field. A YAML tag such as `!vault` needs its tool. */
export const hasDirective = (text: string): boolean =>
  /^[ \t]*(?:\{[{%]|[$%]\{|<%)|#@[ a-z]|^[^#\n]*[:-] ![A-Za-z]/m.test(text)

/** Returns the paths of the fields with a placeholder. A placeholder as a key stands for its whole map. */
export function findPlaceholders(value: unknown, path: readonly PropertyKey[] = []): string[] {
  if (typeof value === 'string') return isPlaceholder(value, path) ? [formatPath(path)] : []
  if (Array.isArray(value)) return value.flatMap((it, i) => findPlaceholders(it, [...path, i]))
  if (typeof value !== 'object' || value === null) return []
  if (Object.keys(value).some(hasMarker)) return [formatPath(path)]
  return Object.entries(value).flatMap(([key, it]) => findPlaceholders(it, [...path, key]))
}

function isPlaceholder(text: string, path: readonly PropertyKey[]): boolean {
  // The annotations of other programs may have any text.
  if (path[1] === 'annotations' && path.length > 2 && !isRelevantKey(String(path[2]))) return false
  if (hasMarker(text) || WORDS.some((it) => it.test(text))) return true
  return ADDRESS_WORD.test(text) && ADDRESS_FIELD.test(formatPath(path))
}
