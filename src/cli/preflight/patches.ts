/** Marks the fields that a patch may change after this check. It applies no patch, and only looks for words in its text. */
import { basename, matchesGlob, posix, sep } from 'node:path'
import { nameOf } from '../../core/config/parse/object.ts'
import { listValues, selectValues } from './checks/field-values.ts'
import { namespaceOf } from './checks/file-findings.ts'
import type { WrittenObject } from './checks/file-findings.ts'
import { hasMarker } from './checks/placeholders.ts'
import { listSpecFields } from './checks/written-object.ts'
import { SERVICE_FIELDS } from './checks/written-service.ts'
import type { FileDocument } from './documents.ts'

const OUR_ANNOTATION = /(?:metallb\\?\.|bellwether\\?\.)[\w.\\]*(?:\/|~1)(?!v1)/

export function markPatched(
  written: WrittenObject,
  patches: readonly FileDocument[],
): WrittenObject {
  const { kind = '' } = written.object
  const text = patches.map((it) => it.text).join('\n')
  const words = new Set(text.match(/[$\w-]+/g))
  const isTarget = [kind, nameOf(written.object) ?? '', 'labelSelector'].some((it) => words.has(it))
  const fields = kind === 'Service' ? SERVICE_FIELDS : listSpecFields(kind)
  const namespaces = selectIn(patches, '(.*kustomize.)?namespace|spec.targetNamespace')
  const paths = [
    ...fields.map((it) => isTarget && words.has(it) && `spec.${it}`),
    words.has(kind) && words.has('$patch') && 'spec',
    kind === 'Service' && OUR_ANNOTATION.test(text) && 'metadata.annotations',
    (words.has('namePrefix') || words.has('nameSuffix')) && 'metadata.name',
    namespaces.some((it) => it !== (namespaceOf(written) ?? it)) && 'metadata.namespace',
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
  return (folder: string) =>
    appliers.filter(
      ({ path }) =>
        hasMarker(path) || `${folder.replaceAll(sep, '/')}/`.includes(posix.normalize(`/${path}/`)),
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
