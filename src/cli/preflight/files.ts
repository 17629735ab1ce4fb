/** Reads the files of `preflight -f`, and separates what can be checked from what a tool must render first. */
import { readFileSync } from 'node:fs'
import { buffer } from 'node:stream/consumers'
import { countOf, formatList } from '../../core/format-list.ts'
import type { KubeObject } from '../../ports/cluster.ts'
import { ok } from '../../report/findings.ts'
import type { NamedFinding } from '../../report/findings.ts'
import { checkWrittenObjects, isChecked } from '../../report/preflight/file-checks.ts'
import { byPlace, describeSkipped } from '../../report/preflight/file-findings.ts'
import type { FileFinding, Skipped, WrittenObject } from '../../report/preflight/file-findings.ts'
import { findPlaceholders } from '../../report/preflight/placeholders.ts'
import { CliError, EXIT_USAGE } from '../exit-codes.ts'
import { listFiles } from '../object-files.ts'
import { parseDocuments } from './documents.ts'
import type { FileDocument } from './documents.ts'
import { Kustomizations, isKustomization } from './kustomizations.ts'
import { Patches, isFragment } from './patches.ts'

const STANDARD_INPUT = 'standard input'
const OUR_GROUP = /apiVersion\W+metallb\.io/
const ADDRESS_REQUEST = /(?:loadBalancerIPs?|\/address-pool)["']?: *["']?[^\s"']/
/** The note for `False` or `no`. In a field for texts, they are an error anyway. */
const OF_BOOLEAN = / counts as (true|false),/

interface Contents {
  readonly objects: WrittenObject[]
  readonly findings: FileFinding[]
  readonly skipped: Skipped[]
}

export async function checkFiles(paths: readonly string[]): Promise<NamedFinding[]> {
  const contents: Contents = { objects: [], findings: [], skipped: [] }
  const { objects, findings, skipped } = contents
  const documents = await readDocuments(paths, findings)
  const [kustomizations, patches] = [new Kustomizations(documents), new Patches(documents)]
  for (const document of documents) {
    const { file, line, text, error } = document
    const reason = findReasonToSkip(document, kustomizations, patches)
    if (reason) {
      const kinds = patches.isPatch(file) ? [] : (text.match(/(?<=\bkind["']?: *["']?)\w+/g) ?? [])
      skipped.push({ file, line, reason, kinds })
    } else if (error === undefined) {
      addObjects(document, kustomizations.namespaceOf(file), patches, contents)
    } else if (mayBeOurs(text) || file === STANDARD_INPUT || paths.includes(file)) {
      findings.push(toFinding('error', file, error))
    }
  }
  if (objects.length + findings.length + skipped.length === 0) {
    const message = `no object of metallb.io and no Service of type LoadBalancer in ${paths.join(', ')}: check the path, and render charts first`
    throw new CliError(EXIT_USAGE, message)
  }
  const groups = kustomizations.group(objects)
  const skippedKinds = new Set(skipped.flatMap(({ kinds = [] }) => kinds))
  skipped.push(...listSeparatePools(groups))
  return [
    { name: 'files', ...ok(`${countOf(objects.length, 'object')} checked`) },
    ...(skipped.length > 0 ? [describeSkipped(skipped)] : []),
    ...[...findings, ...checkWrittenObjects(groups, skippedKinds)].sort(byPlace),
  ]
}

/** A file that cannot be read is one of the `findings`. */
async function readDocuments(
  paths: readonly string[],
  findings: FileFinding[],
): Promise<FileDocument[]> {
  const documents: FileDocument[][] = []
  for (const path of new Set(paths.flatMap((it) => (it === '-' ? it : listFiles(it, true))))) {
    const file = path === '-' ? STANDARD_INPUT : path
    try {
      documents.push(
        parseDocuments(file, path === '-' ? await buffer(process.stdin) : readFileSync(path)),
      )
    } catch (error) {
      findings.push(toFinding('error', file, (error as Error).message))
    }
  }
  return documents.flat()
}

/** Judges a text that cannot be parsed, or that has objects within other ones. */
const mayBeOurs = (text: string): boolean =>
  OUR_GROUP.test(text) || (/kind\W+Service\b/.test(text) && text.includes('LoadBalancer'))

function findReasonToSkip(
  { file, text, objects, isTemplate, error }: FileDocument,
  kustomizations: Kustomizations,
  patches: Patches,
): string | undefined {
  const hasOurs = objects.some(({ object }) => isChecked(object))
  const isMentioned = mayBeOurs(text) || ADDRESS_REQUEST.test(text)
  if (error !== undefined || isKustomization(file)) return undefined
  // SOPS can encrypt the kind, too.
  if (objects.some(({ object }) => 'sops' in object))
    return hasOurs || isMentioned || /^kind: ENC\[/m.test(text) ? 'encrypted' : undefined
  if (!hasOurs && !isMentioned) return undefined
  if (patches.isPatch(file)) return 'a patch'
  if (isTemplate && (hasOurs || objects.length === 0)) return 'a template'
  if (kustomizations.isUnlisted(file) && objects.some(({ object }) => isFragment(object)))
    return 'an incomplete object that no kustomization uses'
  const isPlain = objects.some(({ object }) =>
    /^(?:Service|MetalLB|CustomResourceDefinition)$/.test(object.kind ?? ''),
  )
  return hasOurs || isPlain ? undefined : 'values of a chart, or input of another tool'
}

function addObjects(
  { file, objects }: FileDocument,
  namespace: string | undefined,
  patches: Patches,
  contents: Contents,
): void {
  const ours = objects.filter(({ object }) => isChecked(object))
  for (const { object: written, lineOf } of ours) {
    const object: KubeObject = namespace
      ? { ...written, metadata: { ...written.metadata, namespace } }
      : written
    const [placeholders, changed] = [findPlaceholders(object), patches.findChangedFields(object)]
    contents.objects.push({ file, object, lineOf, unresolved: [...placeholders, ...changed] })
    for (const [cause, paths] of [
      ['a placeholder in', placeholders],
      ['a patch may change', changed],
    ] as const) {
      const reason = `${cause} ${formatList([...new Set(paths)], 3)}`
      if (paths[0] !== undefined) contents.skipped.push({ file, line: lineOf(paths[0]), reason })
    }
  }
  const notes = new Set(ours.flatMap((it) => it.notes).filter((it) => !OF_BOOLEAN.test(it)))
  contents.findings.push(...[...notes].map((it) => toFinding('warning', file, it)))
}

/** Names the files whose pools share no group with the first pool, so that they were not compared with it. */
function listSeparatePools(groups: readonly (readonly WrittenObject[])[]): Skipped[] {
  const [first, ...others] = groups.flat().filter(({ object }) => object.kind === 'IPAddressPool')
  if (!first) return []
  const compared = new Set(groups.filter((it) => it.includes(first)).flat())
  const files = new Set(others.filter((it) => !compared.has(it)).map(({ file }) => file))
  const reason = `not compared with the pools of ${first.file}, which may be for another cluster`
  return [...files].map((file) => ({ file, line: 1, reason }))
}

/** `text`: of the parser, which names the line. */
function toFinding(status: FileFinding['status'], file: string, text: string): FileFinding {
  const line = Number(/\bline (\d+)/.exec(text)?.[1] ?? 1)
  return { name: `${file}:${line}`, status, text: text.replace(/^line \d+: /, ''), file, line }
}
