/** Finds requests outside of Services: in the values of charts, in the objects of operators, and in patches. */
import { dirname, posix } from 'node:path'
import * as z from 'zod'
import { nameOf } from '../../core/config/parse/object.ts'
import { selectValues } from './checks/field-values.ts'
import { isServiceKey } from './checks/request-keys.ts'
import type { EmbeddedRequest } from './checks/file-findings.ts'
import { parseFile } from '../object-files.ts'
import { countRequests } from './keywords.ts'

type Fields = Readonly<Record<string, unknown>>

interface Source {
  readonly file: string
  readonly lineOf: (path: string) => number
  /** The object is itself a text within another one. */
  readonly isNested?: true
}

/** Charts name this value after the field of the Service. */
const ADDRESS_KEY = /^loadBalancerIPs?$/
const OTHER_TYPE = /^(?:ClusterIP|NodePort|ExternalName)$/

export function findEmbeddedRequests(object: unknown, source: Source): EmbeddedRequest[] {
  const { file, lineOf } = source
  const owner = nameOf(object) ?? dirname(file)
  const visit = (
    value: unknown,
    path: string,
    parent: string,
    isActive: boolean,
  ): EmbeddedRequest[] => {
    if (typeof value === 'string')
      return source.isNested
        ? []
        : findInText(value, file, () => lineOf(path)).map((it) => ({ ...it, owner }))
    if (typeof value !== 'object' || value === null) return []
    return listEntries(value, path, parent).flatMap(({ key, part, inner, parent, fields }) => {
      const isOn =
        isActive && fields['enabled'] !== false && !OTHER_TYPE.test(toText(fields['type']))
      const isAnnotations = /annotations$/i.test(parent)
      if (
        isServiceKey(key, isAnnotations) ||
        (ADDRESS_KEY.test(key) && part !== true && part !== false)
      ) {
        const isAnnotation = isAnnotations || key.includes('/')
        const request = { file, key, isAnnotation, value: toText(part), isActive: isOn }
        const [pool, sharingKey] = [read(fields, 'address-pool'), read(fields, 'allow-shared-ip')]
        return request.value === ''
          ? []
          : {
              ...request,
              line: lineOf(inner),
              pool,
              sharingKey,
              owner,
              ...(isAnnotations && findWrongKind(object)),
            }
      }
      return visit(part, inner, key, isOn)
    })
  }
  return visit(object, '', '', true)
}

const jsonPatch = z.array(
  z.object({ op: z.string(), path: z.string(), value: z.unknown().optional() }),
)

/**
 * Returns the fields of a map or list, or those that a JSON patch sets. `inner` finds the line, `parent` is the key above
 * the field, and `fields` has those beside it.
 */
function listEntries(value: object, path: string, parent: string) {
  const patch = Array.isArray(value) ? jsonPatch.safeParse(value).data : undefined
  if (!patch) {
    const fields = value as Fields
    return Object.entries(fields).map(([key, part]) => {
      const inner = Array.isArray(value) ? `${path}[${key}]` : `${path}."${key}"`
      return { key, part, inner, parent, fields }
    })
  }
  const entries = patch.flatMap(({ op, path: pointer, value: part }, i) => {
    if (op !== 'add' && op !== 'replace') return []
    const key = posix.basename(pointer).replaceAll('~1', '/')
    return { key, part, inner: `${path}[${i}]."value"`, parent: posix.dirname(pointer) }
  })
  return [...Map.groupBy(entries, (it) => it.parent).values()].flatMap((siblings) => {
    const fields: Fields = Object.fromEntries(siblings.map(({ key, part }) => [key, part]))
    return siblings.map((it) => ({ ...it, fields }))
  })
}

/** Operators, gateways and Cilium's Ingress can copy annotations to a Service. These kinds cannot. */
function findWrongKind(object: unknown): { wrongKind?: string } {
  const [kind = ''] = selectValues(object, 'kind')
  const isWrong = /^(?:Ingress|IngressRoute|HTTPRoute|Deployment|StatefulSet|DaemonSet|Pod)$/.test(
    kind,
  )
  return isWrong && !selectValues(object, 'spec.ingressClassName').includes('cilium')
    ? { wrongKind: kind }
    : {}
}

/** Joins a list with commas. A template without quotes is a map, whose key is its text. */
function toText(value: unknown): string {
  if (Array.isArray(value)) return value.map(toText).join(',')
  if (typeof value === 'object' && value !== null) return Object.keys(value).join()
  return typeof value === 'string' ? value : (JSON.stringify(value ?? undefined) ?? '')
}

/** Returns an annotation beside a request. */
const read = (fields: Fields, name: string): string =>
  selectValues(fields, `.*metallb[\\w.]*/${name}`)[0] ?? ''

/** Argo CD, k3s and ConfigMaps have values as a block of text, which begins below its key. */
function findInText(text: string, file: string, lineOfKey: () => number): EmbeddedRequest[] {
  if (!text.includes('\n') || countRequests(text) === 0) return []
  try {
    return parseFile(file, Buffer.from(text)).flatMap(({ object, lineOf }) =>
      findEmbeddedRequests(object, {
        file,
        lineOf: (path) => lineOfKey() + lineOf(path),
        isNested: true,
      }),
    )
  } catch {
    // The document is then listed as not checked, since it mentions a request.
    return []
  }
}
