/** Marks the fields that a patch may change after this check. It applies no patch, and only looks for words in its text. */
import { posix, sep } from 'node:path'
import { nameOf } from '../../core/config/parse/object.ts'
import { selectValues } from '../../report/preflight/field-values.ts'
import { namespaceOf } from '../../report/preflight/file-findings.ts'
import type { WrittenObject } from '../../report/preflight/file-findings.ts'
import { hasMarker } from '../../report/preflight/placeholders.ts'
import { listSpecFields } from '../../report/preflight/written-object.ts'
import { SERVICE_FIELDS } from '../../report/preflight/written-service.ts'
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
    .flatMap((document) =>
      selectIn([document], 'spec(.*sources?)?.path').map((path) => ({ document, path })),
    )
  return (folder: string): FileDocument[] =>
    appliers
      .filter(
        ({ path }) =>
          hasMarker(path) ||
          `${folder.replaceAll(sep, '/')}/`.includes(posix.normalize(`/${path}/`)),
      )
      .map(({ document }) => document)
}
