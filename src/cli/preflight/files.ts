/** Reads the files of `preflight -f`, and separates what can be checked from what a tool must render first. */
import { basename, dirname, join } from 'node:path'
import { findClose } from '../../core/closest.ts'
import { CUSTOM_RESOURCES } from '../../core/config/crd/custom-resources.ts'
import { countOf, formatList } from '../../core/format-list.ts'
import { memoize } from '../../core/memoize.ts'
import { ok, unknown } from '../../report/findings.ts'
import type { NamedFinding } from '../../report/findings.ts'
import { checkWrittenObjects, isChecked } from './checks/file-checks.ts'
import { byPlace, describeSkipped, formatPlace, namespaceOf } from './checks/file-findings.ts'
import type { FileFinding, Skipped, WrittenObject } from './checks/file-findings.ts'
import { findPlaceholders } from './checks/placeholders.ts'
import { idOf } from './checks/config-problems.ts'
import { checkNamespaces, listReleaseNamespaces } from './checks/file-namespace.ts'
import type { Options } from '../arguments.ts'
import { CliError, EXIT_USAGE } from '../exit-codes.ts'
import { DOUBTFUL, findConfigs } from '../legacy-configs.ts'
import { toFinding } from './documents.ts'
import type { FileDocument } from './documents.ts'
import { countRequests, guessEncryptedKinds, listKinds, mayBeOurs } from './keywords.ts'
import { Kubectl } from './kubectl.ts'
import { indexAppliers, markPatched, selectIn } from './patches.ts'
import { STANDARD_INPUT, readFiles, toRealPath } from './read-files.ts'
import { renderKustomizations } from './render.ts'
import type { Rendered } from './render.ts'
import { listWrittenObjects } from './written-objects.ts'

/** The note for `False` or `no`. In a field for texts, they are an error anyway. */
const OF_BOOLEAN = / counts as (true|false),/

export async function checkFiles(options: Options): Promise<NamedFinding[]> {
  const paths = options.filenames
  const files = await readFiles(paths, options.excluded)
  const kubectl = new Kubectl(options.requestTimeoutMs)
  const rendered = await renderKustomizations(files, kubectl)
  const isIncluded = ({ file }: { file: string }) => !files.isExcluded(file)
  const documents = [...files.documents.values()].flat().filter(isIncluded)
  const findings = [...documents.flatMap(findFormerConfigs), ...rendered.errors.filter(isIncluded)]
  const skipped = rendered.skipped.filter(isIncluded)
  const plain: WrittenObject[] = []
  for (const document of documents) {
    const { file, line, text, error } = document
    const reason = findReasonToSkip(document, rendered)
    const path = toRealPath(file)
    const kinds = reason === 'a patch' ? [] : listPossibleKinds(document)
    if (error !== undefined && (mayBeOurs(text) || file === STANDARD_INPUT || paths.includes(file)))
      findings.push(toFinding('error', file, error))
    else if (reason) skipped.push({ file, line, reason, kinds })
    else if (!rendered.patches.has(path)) {
      findings.push(...listNotes(document))
      if (!isResource(file, rendered)) plain.push(...listWrittenObjects(document))
    }
  }
  // A patch can replace a request.
  const requests = documents
    .flatMap((it) => it.requests ?? [])
    .filter(
      (it) =>
        rendered.requests.get(toRealPath(it.file))?.some((found) => found.has(it.key + it.value)) ??
        true,
    )
  const all = findGroups(documents, plain, rendered).map((it) => it.filter(isIncluded))
  const groups = all.map((it) => it.filter(({ object }) => isChecked(object)))
  const objects = [...new Set(groups.flat())]
  const namespace = options.hasMetallbNamespace ? options.metallbNamespace : undefined
  const releases = documents
    .flatMap((it) => it.objects)
    .flatMap((it) => listReleaseNamespaces(it.object))
  findings.push(...checkNamespaces([...new Set(all.flat())], releases, namespace))
  skipped.push(...objects.flatMap(listUnresolved))
  if (objects.length + requests.length + findings.length + skipped.length === 0) {
    const message = `no object of metallb.io and no Service of type LoadBalancer in ${paths.join(', ')}: check the path, and render charts first`
    throw new CliError(EXIT_USAGE, message)
  }
  const invalidKinds = documents.flatMap((it) => (it.error ? listKinds(it.text) : []))
  const skippedKinds = new Set([...skipped.flatMap(({ kinds = [] }) => kinds), ...invalidKinds])
  const results = checkWrittenObjects(groups, requests, skippedKinds)
  const unchecked = [...skipped, ...listSeparatePools(groups), ...results.skipped]
  return [
    {
      name: 'files',
      ...(objects.length > 0 ? ok : unknown)(`${countOf(objects.length, 'object')} checked`),
    },
    ...(kubectl.failure
      ? [{ name: 'kubectl', status: 'warning' as const, text: kubectl.failure }]
      : []),
    ...(unchecked.length > 0 ? [describeSkipped(unchecked)] : []),
    ...[...findings, ...results.findings]
      .sort(byPlace)
      .map((it) => ({ name: formatPlace(it), ...it })),
  ]
}

/** A file that could not be read has no text, and may have any object. */
const listPossibleKinds = ({ text }: FileDocument): string[] =>
  text === '' ? CUSTOM_RESOURCES.map(({ kind }) => kind) : listKinds(text)

function findReasonToSkip(
  { file, text, objects, requests = [], isTemplate, error, obstacle }: FileDocument,
  rendered: Rendered,
): string | undefined {
  if (obstacle !== undefined) return obstacle
  const hasOurs = objects.some(({ object }) => isChecked(object))
  // Each request that was found has its own result.
  const found = requests.map(({ key, value }) => `${key}: ${value}`).join('\n')
  const hasHiddenRequest = countRequests(text) > countRequests(found)
  const isMentioned = hasHiddenRequest || mayBeOurs(text)
  if (!hasOurs && !isMentioned && guessEncryptedKinds(text).length === 0) return undefined
  if (error !== undefined) return 'invalid YAML'
  if (objects.some(({ object }) => 'sops' in object)) return 'encrypted'
  const path = toRealPath(file)
  if (rendered.patches.has(path)) return rendered.requests.has(path) ? undefined : 'a patch'
  if (isFleetPatch(file, rendered)) return 'a patch'
  if (isTemplate && (hasOurs || objects.length === 0)) return 'a template'
  if (objects.some(({ object }) => isFragment(object)) && mayBePatch(path, rendered))
    return 'an incomplete object that no kustomization uses'
  const isPlain = objects.some(({ object }) => /^(?:Service|MetalLB)$/.test(object.kind ?? ''))
  return hasOurs || isPlain ? undefined : 'values of a chart, or input of another tool'
}

/** Finds the ConfigMap of MetalLB before 0.13, and the values that create it. */
function findFormerConfigs({ file, line, text, objects }: FileDocument): FileFinding[] {
  const configs = text.includes('address-pools')
    ? findConfigs(objects.filter(({ object }) => !isChecked(object)))
    : []
  if (configs.every(({ rank }) => rank === DOUBTFUL)) return []
  const message =
    'expected objects of metallb.io, got the configuration of MetalLB before 0.13, which has no effect: run kubectl bellwether convert metallb'
  return [toFinding('warning', file, `line ${line}: ${message}`)]
}

function listNotes({ file, objects }: FileDocument): FileFinding[] {
  const notes = new Set(objects.flatMap((it) => (isChecked(it.object) ? it.notes : [])))
  return [...notes].filter((it) => !OF_BOOLEAN.test(it)).map((it) => toFinding('warning', file, it))
}

function listUnresolved({ object, unresolved, placeOf }: WrittenObject): Skipped[] {
  const placeholders = findPlaceholders(object)
  const causeOf = (it: string) =>
    placeholders.includes(it) ? 'a placeholder in' : 'a patch may change'
  return [...Map.groupBy(new Set(unresolved), causeOf)].map(([cause, paths]) => ({
    ...placeOf(paths[0] ?? ''),
    reason: `${cause} ${formatList(paths, 3)}`,
  }))
}

/** Returns the objects that are applied together: those of a kustomization, or of a folder without one. */
function findGroups(documents: FileDocument[], plain: WrittenObject[], rendered: Rendered) {
  const findAppliers = indexAppliers(documents)
  const ofFleet = documents.filter(({ file }) => isFleetPatch(file, rendered))
  const groups = [...rendered.builds].filter(([, objects]) => objects.length > 0)
  for (const [folder, all] of Map.groupBy(plain, ({ file }) => toRealPath(dirname(file)))) {
    const isUnlisted = rendered.resources.has(folder)
    const filtered = findAppliers(folder).flatMap(({ selects }) =>
      selects ? [all.filter(selects)] : [],
    )
    const together = (filtered.length > 0 ? filtered : [all]).filter(
      (it) => !isUnlisted && !hasVariants(it),
    )
    const rest = new Set(all).difference(new Set(together.flat()))
    for (const objects of [...together, ...Map.groupBy(rest, ({ file }) => file).values()])
      groups.push([folder, objects.map((it) => ({ ...it, isUnlisted }))])
  }
  // An object counts once if several overlays leave it alike.
  const known = new Map<string, WrittenObject>()
  return groups.map(([folder, objects]) => {
    const appliers = findAppliers(folder).map(({ document }) => document)
    const components = [appliers, ofFleet].some(namesComponents) ? rendered.components : []
    return objects
      .map((it) => markPatched(it, appliers, ofFleet, components))
      .map((it) => {
        const key = JSON.stringify(it)
        if (!known.has(key)) known.set(key, it)
        return known.get(key) ?? it
      })
  })
}

const namesComponents = memoize(
  (documents: readonly FileDocument[]) => selectIn(documents, '.*components').length > 0,
)

/** Two files that define the same object, such as `prod.yaml` and `test.yaml`, are not applied together. */
const hasVariants = (objects: readonly WrittenObject[]): boolean =>
  [...Map.groupBy(objects, (it) => `${namespaceOf(it)} ${idOf(it.object)}`).values()].some((same) =>
    same.some(({ file }) => file !== same[0]?.file),
  )

/** Fleet applies `overlays/NAME/a_patch.yaml` to `a.yaml`. */
const isFleetPatch = (file: string, { resources, patches }: Rendered): boolean =>
  /_patch\.\w+$/.test(file) && ![resources, patches].some((it) => it.has(toRealPath(file)))

function isBelowKustomization(path: string, rendered: Rendered): boolean {
  const folder = dirname(path)
  return (
    folder !== path && (rendered.resources.has(folder) || isBelowKustomization(folder, rendered))
  )
}

/** A link to a resource also belongs to its own folder, if that has no kustomization. */
function isResource(file: string, rendered: Rendered): boolean {
  const [path, link] = [toRealPath(file), join(toRealPath(dirname(file)), basename(file))]
  return rendered.resources.has(path) && (link === path || isBelowKustomization(link, rendered))
}

const mayBePatch = (path: string, rendered: Rendered): boolean =>
  !rendered.resources.has(path) &&
  (/patch[^\\/]*$/i.test(path) || isBelowKustomization(path, rendered))

/** Returns true for an object that lacks its main field, as patches do, and has no misspelling of it. */
function isFragment({ kind = '', spec }: { kind?: string; spec?: unknown }): boolean {
  const field = { IPAddressPool: 'addresses', BGPPeer: 'myASN', Service: 'ports' }[kind]
  const keys = Object.entries(spec ?? {}).flatMap(([key, it]) =>
    [it].flat().length > 0 ? key : [],
  )
  return typeof field === 'string' && findClose(field, keys) === undefined
}

/** Names the files whose pools share no group with the first pool, so that they were not compared with it. */
function listSeparatePools(groups: readonly (readonly WrittenObject[])[]): Skipped[] {
  const [first, ...others] = groups.flat().filter(({ object }) => object.kind === 'IPAddressPool')
  if (!first) return []
  const compared = new Set(groups.filter((it) => it.includes(first)).flat())
  const files = new Set(others.filter((it) => !compared.has(it)).map(({ file }) => file))
  files.delete(first.file)
  const reason = `not compared with the pools of ${first.file}, which may be for another cluster`
  return [...files].map((file) => ({ file, line: 1, reason }))
}
