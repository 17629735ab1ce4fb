/** Reports the kustomizations that no tool can render. A mistake is one error, however many overlays include it. */
import { listReachable } from '../../core/reachable.ts'
import type { FileFinding } from './checks/file-findings.ts'
import { toFinding } from './documents.ts'
import { mayBeOurs } from './keywords.ts'
import type { Kustomization } from './kustomizations.ts'
import type { Files } from './read-files.ts'
import { findWord } from './written-objects.ts'

/** `unrendered`: the folders without output, with the message of kustomize if it has refused them. */
export function listRefusals(
  unrendered: ReadonlyMap<string, string | undefined>,
  all: ReadonlyMap<string, Kustomization | undefined>,
  { read, nameOf }: Files,
): FileFinding[] {
  const below = (path: string) => listReachable(path, (it) => all.get(it)?.parts ?? [])
  const fileOf = (path: string) => all.get(path)?.settings[0] ?? path

  /** These mistakes need no kustomize, so they are also found beside a remote base. */
  function findMistakes(path: string): FileFinding[] {
    const documents = all.get(path) ? read(fileOf(path), true) : []
    if (documents.some(({ isTemplate }) => isTemplate)) return []
    const file = nameOf(fileOf(path))
    const missing = (all.get(path)?.missing ?? []).map((name): FileFinding => ({
      status: 'error',
      text: `${name} does not exist, so kustomize renders nothing: correct the name, or add the file`,
      file,
      line: findWord(name, documents)?.line ?? 1,
    }))
    return [
      ...missing,
      ...documents.flatMap((it) =>
        it.error && !mayBeOurs(it.text) ? toFinding('error', file, it.error) : [],
      ),
    ]
  }

  const parts = new Set([...unrendered.keys()].flatMap(below))
  const mistakes = new Map([...parts].map((it) => [it, findMistakes(it)]))
  // files.ts reports the syntax errors in our objects.
  const hasOwnError = (path: string) =>
    Boolean(mistakes.get(path)?.length) ||
    (all.get(path)?.settings ?? [path])
      .flatMap((it) => read(it))
      .some((it) => it.error && mayBeOurs(it.text))
  const refusals = [...unrendered].flatMap(([path, message]): FileFinding[] => {
    const isRefusedBase = (it: string) => unrendered.get(it) && !below(it).includes(path)
    if (!message || below(path).some((it) => hasOwnError(it) || isRefusedBase(it))) return []
    return [
      {
        status: 'error',
        text: `kustomize refuses it: ${message}`,
        file: nameOf(fileOf(path)),
        line: 1,
      },
    ]
  })
  return [...[...mistakes.values()].flat(), ...refusals]
}
