/** Selects the objects to check, and finds the file and line of their fields. */
import { isChecked } from './checks/file-checks.ts'
import { isWithin, namespaceOf } from './checks/file-findings.ts'
import type { Place, WrittenObject } from './checks/file-findings.ts'
import { isInstallation } from './checks/file-namespace.ts'
import { findPlaceholders } from './checks/placeholders.ts'
import { nameOf } from '../../core/config/parse/object.ts'
import { listValues } from './checks/field-values.ts'
import type { FileDocument } from './documents.ts'

export const listWrittenObjects = ({ objects, isTemplate }: FileDocument): WrittenObject[] =>
  objects
    .filter(
      ({ object }) =>
        isInstallation(object) || (isChecked(object) && !isTemplate && !('sops' in object)),
    )
    .map(({ file, object, lineOf }) => ({
      file,
      object,
      placeOf: (path) => ({ file, line: lineOf(path) }),
      unresolved: findPlaceholders(object),
    }))

/** A field has the place in its resource, or else in the patch that has its value, or else that of the kustomization. */
export function listRenderedObjects(
  output: readonly FileDocument[],
  resources: readonly FileDocument[],
  patches: readonly FileDocument[],
): WrittenObject[] {
  const findSources = indexSources(resources)
  const rendered = output.flatMap(({ isTemplate: _, ...document }) => listWrittenObjects(document))
  return rendered.map(({ file, object }) => {
    const name = nameOf(object) ?? ''
    const [source] = findSources(object)
      .map((it) => ({ ...it, changes: listChanges(it.object, object) }))
      .sort((a, b) => a.changes.length - b.changes.length)
    const placeOf = (path: string): Place => {
      const change = source?.changes.find((it) => path !== '' && isWithin(it.path, path))
      if (source && !change) return { file: source.file, line: source.lineOf(path) }
      const named = patches.filter((it) => findWord(nameOf(source?.object) ?? name, [it]))
      // kustomize reads some values differently: `yes` is a text.
      const own = source ? [source.document] : []
      return findWord(change?.text ?? name, [...named, ...patches, ...own]) ?? { file, line: 1 }
    }
    return { file: source?.file ?? file, object, placeOf, unresolved: findPlaceholders(object) }
  })
}

/** Returns a search for the objects from which one may have been rendered, in their order. */
function indexSources(resources: readonly FileDocument[]) {
  const sources = resources
    .flatMap((document) => document.objects.map((it) => ({ ...it, document })))
    .map((it, position) => ({ ...it, position, name: nameOf(it.object) ?? '' }))
  const byName = Map.groupBy(sources, ({ object, name }) => `${object.kind} ${name}`)
  const byNamespace = Map.groupBy(
    sources,
    (it) => `${it.object.kind} ${it.name} ${namespaceOf(it)}`,
  )
  const lengths = [...new Set(sources.map(({ name }) => name.length))]
  return (object: WrittenObject['object']) => {
    const [name, namespace] = [nameOf(object) ?? '', namespaceOf({ object })]
    // A kustomization can add a prefix and a suffix to the name, and set the namespace.
    const parts = lengths.flatMap((length) =>
      Array.from({ length: name.length - length + 1 }, (_, i) => name.slice(i, i + length)),
    )
    return [...new Set(parts)]
      .map((part) => `${object.kind} ${part}`)
      .flatMap((key) => byNamespace.get(`${key} ${namespace}`) ?? byName.get(key) ?? [])
      .sort((a, b) => a.position - b.position)
  }
}

function listChanges(source: object, rendered: object) {
  const written = new Map(listValues(source).map(({ path, text }) => [path, text]))
  return listValues(rendered).filter(({ path, text }) => written.get(path) !== text)
}

export function findWord(word: string, documents: readonly FileDocument[]): Place | undefined {
  const pattern = new RegExp(`(?<![\\w.-])${word.replace(/\W/g, '\\$&')}(?![\\w.-])`)
  for (const { file, line, text } of documents) {
    const index = text.split('\n').findIndex((it) => pattern.test(it))
    if (index >= 0) return { file, line: line + index }
  }
  return undefined
}
