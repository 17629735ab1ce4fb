/** Marks the fields that a patch may change after this check. It applies no patch, and only looks for words in its text. */
import { basename, matchesGlob, posix, sep } from 'node:path'
import { nameOf } from '../../core/config/parse/object.ts'
import { memoize } from '../../core/memoize.ts'
import { listValues, selectValues } from './checks/field-values.ts'
import { namespaceOf } from './checks/file-findings.ts'
import type { WrittenObject } from './checks/file-findings.ts'
import { hasMarker } from './checks/placeholders.ts'
import { listSpecFields } from './checks/written-object.ts'
import { SERVICE_FIELDS } from './checks/written-service.ts'
import type { FileDocument } from './documents.ts'

const OUR_ANNOTATION = /(?:metallb\\?\.|bellwether\\?\.)[\w.\\]*(?:\/|~1)(?!v1)/

const readPatches = memoize((patches: readonly FileDocument[]) => {
  const text = patches.map((it) => it.text).join('\n')
  const namespaces = selectIn(patches, '(.*kustomize.)?namespace|spec.targetNamespace')
  return {
    words: new Set(text.match(/[$\w-]+/g)),
    hasAnnotation: OUR_ANNOTATION.test(text),
    namespaces: [...new Set(namespaces)],
  }
})

/** Reads each list of patches only once. */
export function markPatched(
  written: WrittenObject,
  ...lists: readonly (readonly FileDocument[])[]
): WrittenObject {
  const { kind = '' } = written.object
  const patches = lists.map(readPatches)
  const has = (word: string) => patches.some(({ words }) => words.has(word))
  const isTarget = [kind, nameOf(written.object) ?? '', 'labelSelector'].some(has)
  const fields = kind === 'Service' ? SERVICE_FIELDS : listSpecFields(kind)
  const isOther = (namespace: string) => namespace !== (namespaceOf(written) ?? namespace)
  const paths = [
    ...fields.map((it) => isTarget && has(it) && `spec.${it}`),
    has(kind) && has('$patch') && 'spec',
    kind === 'Service' && patches.some((it) => it.hasAnnotation) && 'metadata.annotations',
    (has('namePrefix') || has('nameSuffix')) && 'metadata.name',
    patches.some((it) => it.namespaces.some(isOther)) && 'metadata.namespace',
  ]
  return { ...written, unresolved: [...written.unresolved, ...paths.filter((it) => it !== false)] }
}

export const selectIn = (documents: readonly FileDocument[], path: string): string[] =>
  documents.flatMap(({ objects }) => objects.flatMap(({ object }) => selectValues(object, path)))

/** Returns a search for the objects of Flux and Argo CD that apply a folder. The root of their repository is unknown. */
export function indexAppliers(documents: readonly FileDocument[]) {
  const appliers = documents
    .filter(({ objects }) => /^(?:Kustomization|Application)/.test(objects[0]?.object.kind ?? ''))
    .flatMap(listSources)
  const byPath = Map.groupBy(appliers.entries(), ([, { path }]) =>
    hasMarker(path) ? '/' : posix.normalize(`/${path}/`),
  )
  return (folder: string) =>
    [...listSubpaths(`${folder.replaceAll(sep, '/')}/`)]
      .flatMap((path) => byPath.get(path) ?? [])
      .sort(([a], [b]) => a - b)
      .map(([, applier]) => applier)
}

/** Returns each part of the path that begins and ends with a slash. */
function listSubpaths(path: string): ReadonlySet<string> {
  const slashes = Array.from(path.matchAll(/\//g), ({ index }) => index)
  return new Set(
    slashes.flatMap((start, i) => slashes.slice(i).map((end) => path.slice(start, end + 1))),
  )
}

/** `selects` exists if Argo CD applies only some files. It is false for a file that may be excluded. */
function listSources(document: FileDocument) {
  const values = listValues(document.objects[0]?.object)
  const sources = values.filter(({ path }) => /^spec(.*sources?(\[\d+\])?)?\.path$/.test(path))
  return sources.map(({ path: field, text: path }) => {
    const read = (key: string) =>
      values.find((it) => it.path === field.replace(/path$/, `directory.${key}`))?.text ?? ''
    const [include, exclude] = [read('include'), read('exclude')]
    const selects = ({ file }: WrittenObject) =>
      matchesGlob(basename(file), include || '*') &&
      !(matchesGlob(basename(file), exclude) || exclude.includes('/') || hasMarker(exclude))
    return { document, path, selects: include || exclude ? selects : undefined }
  })
}
