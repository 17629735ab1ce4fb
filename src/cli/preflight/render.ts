/** Renders kustomizations. If one cannot be rendered, its folders are rendered one by one, and its files count as written. */
import { availableParallelism } from 'node:os'
import { dirname, sep } from 'node:path'
import { listReachable } from '../../core/reachable.ts'
import type { Skipped, WrittenObject } from './checks/file-findings.ts'
import { parseDocuments } from './documents.ts'
import { isKustomization, mayBeOurs } from './keywords.ts'
import type { Kubectl } from './kubectl.ts'
import { readKustomization } from './kustomizations.ts'
import { markPatched } from './patches.ts'
import { isFile, toRealPath } from './read-files.ts'
import type { Files } from './read-files.ts'
import { listRefusals } from './refusals.ts'
import { listRenderedObjects, listWrittenObjects } from './written-objects.ts'

const OUR_WORD = /LoadBalancer|metallb|bellwether/i

export type Rendered = Awaited<ReturnType<typeof renderKustomizations>>

/** All paths are real paths. `builds` has the objects of each kustomization that no other one includes. */
export async function renderKustomizations(files: Files, kubectl: Kubectl) {
  const { names, read, nameOf } = files
  const folders = names.filter(isKustomization).map((it) => toRealPath(dirname(it)))
  const all = new Map(folders.map((it) => [it, readKustomization(it)]))
  for (const it of all.values())
    for (const part of it?.parts ?? []) if (!all.has(part)) all.set(part, readKustomization(part))
  const partsOf = (path: string) => all.get(path)?.parts ?? []
  const settingsOf = (path: string) => all.get(path)?.settings ?? []
  const readSettings = (paths: string[]) =>
    paths.flatMap(settingsOf).flatMap((it) => read(it, true))
  const isComponent = (path: string) => all.get(path)?.isComponent === true
  /** A file beside the kustomization may be the one whose name is misspelled. */
  const mayMissOurs = (path: string) =>
    Boolean(all.get(path)?.missing?.length) &&
    names
      .map(toRealPath)
      .some((it) => it.startsWith(path + sep) && read(it).some(({ text }) => mayBeOurs(text)))
  const skipped: Skipped[] = []
  const unrendered = new Map<string, string | undefined>()
  /** The keys and values of the embedded requests in the builds that have rendered a file. */
  const requests = new Map<string, ReadonlySet<string>[]>()

  async function load(path: string, parents: readonly string[]): Promise<WrittenObject[]> {
    const [own] = settingsOf(path)
    if (own === undefined) return read(path).flatMap(listWrittenObjects)
    const parts = listReachable(path, partsOf)
    const [resources, patches] = [parts.flatMap((it) => read(it)), readSettings(parts)]
    const hasObjects = resources.flatMap(listWrittenObjects).length > 0 || parts.some(mayMissOurs)
    const isRelevant = hasObjects || patches.some((it) => it.error || OUR_WORD.test(it.text))
    if (parents.includes(path) || !isRelevant) return []
    const obstacle = [
      ...parts.map((it) => all.get(it)?.obstacle),
      isComponent(path) ? 'it is a component' : undefined,
      resources.some((it) => it.isTemplate && mayBeOurs(it.text)) ? 'it has a template' : undefined,
    ].find(Boolean)
    const output = obstacle ? { reason: obstacle } : await kubectl.kustomize(path)
    if (Buffer.isBuffer(output)) {
      const documents = parseDocuments(nameOf(own), output)
      const found = new Set(
        documents.flatMap((it) => it.requests ?? []).map((it) => it.key + it.value),
      )
      for (const it of [...parts, ...parts.flatMap(settingsOf)])
        if (!requests.get(it)?.push(found)) requests.set(it, [found])
      return listRenderedObjects(documents, resources, patches)
    }
    skipped.push({ file: nameOf(own), line: 1, reason: `not rendered, since ${output.reason}` })
    // Another tool fills in a template before kustomize reads it.
    const hasTemplate = [...resources, ...patches].some(
      (it) => it.isTemplate && it.objects.length === 0,
    )
    unrendered.set(path, hasTemplate ? undefined : output.refusal)
    const objects: WrittenObject[] = []
    for (const part of partsOf(path)) objects.push(...(await load(part, [...parents, path])))
    const patching = listReachable(path, (it) => partsOf(it).filter(isComponent))
    const settings = readSettings(patching)
    return patching.some((it) => all.get(it)?.hasUnknownPatch)
      ? objects.map((it) => ({ ...it, unresolved: ['spec', 'metadata'] }))
      : objects.map((it) => markPatched(it, settings))
  }

  const included = new Set([...all.keys()].flatMap(partsOf))
  const isInCycle = (path: string) =>
    partsOf(path).some((it) => listReachable(it, partsOf).includes(path))
  const roots = [...new Set(folders)].filter((it) => !included.has(it) || isInCycle(it))
  const builds = new Map<string, WrittenObject[]>(roots.map((it) => [it, []]))
  const queue = roots.values()
  const work = async () => {
    for (const root of queue) builds.set(root, await load(root, []))
  }
  await Promise.all(Array.from({ length: availableParallelism() }, work))
  const resources = new Set([...all.keys()].filter((it) => all.get(it) ?? isFile(it)))
  const patches = new Set([...all.keys()].flatMap(settingsOf)).difference(resources)
  const components = readSettings(roots.filter(isComponent))
  const errors = listRefusals(unrendered, all, files)
  return { builds, resources, patches, components, requests, skipped, errors }
}
