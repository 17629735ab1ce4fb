/** Selects the objects to check, and finds the file and line of their fields. */
import { isChecked } from './checks/file-checks.ts'
import { isWithin } from './checks/file-findings.ts'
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
  const sources = resources.flatMap(({ objects }) => objects)
  const rendered = output.flatMap(({ isTemplate: _, ...document }) => listWrittenObjects(document))
  return rendered.map(({ file, object }) => {
    const name = nameOf(object) ?? ''
    // A kustomization can add a prefix and a suffix to the name.
    const [source] = sources
      .filter((it) => it.object.kind === object.kind && name.includes(nameOf(it.object) ?? ''))
      .map((it) => ({ ...it, changes: listChanges(it.object, object) }))
      .sort((a, b) => a.changes.length - b.changes.length)
    const placeOf = (path: string): Place => {
      const change = source?.changes.find((it) => path !== '' && isWithin(it.path, path))
      if (source && !change) return { file: source.file, line: source.lineOf(path) }
      const named = patches.filter((it) => findWord(nameOf(source?.object) ?? name, [it]))
      // kustomize reads some values differently: `yes` is a text.
      const own = resources.filter((it) => it.objects.some((one) => one.object === source?.object))
      return findWord(change?.text ?? name, [...named, ...patches, ...own]) ?? { file, line: 1 }
    }
    return { file: source?.file ?? file, object, placeOf, unresolved: findPlaceholders(object) }
  })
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
