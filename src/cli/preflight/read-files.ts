/** Lists and reads the files of `preflight -f`. A file that cannot be read stops no other one. */
import { createReadStream, existsSync, readFileSync, realpathSync, statSync } from 'node:fs'
import { matchesGlob, normalize, relative, resolve } from 'node:path'
import { listFiles } from '../object-files.ts'
import { parseDocuments } from './documents.ts'
import type { FileDocument } from './documents.ts'

export const STANDARD_INPUT = 'standard input'
const MAX_FILE_MIB = 32
export const MAX_FILE_BYTES = MAX_FILE_MIB * 2 ** 20

export const isFile = (path: string): boolean => existsSync(path) && statSync(path).isFile()
export const toRealPath = (path: string) => (existsSync(path) ? realpathSync(path) : resolve(path))

export type Files = Awaited<ReturnType<typeof readFiles>>

/** `paths`: files, folders, or `-` for standard input. `read` takes a real path, also outside of them. */
export async function readFiles(paths: readonly string[], excluded: readonly string[]) {
  const isExcluded = (file: string) =>
    paths.some((root) => excluded.some((it) => matches(it, file, root)))
  const found = paths.flatMap((it) => (it === '-' ? it : listFiles(it, true)))
  const byPath = new Map(found.map((it) => [toRealPath(it), it]))
  const names = [...new Set(found)].filter((it) => !isExcluded(it))
  const nameOf = (path: string) => byPath.get(path) ?? relative('.', path)
  const documents = new Map<string, FileDocument[]>()
  const wholeFiles = new Map<string, FileDocument[]>()
  for (const name of names) {
    const input =
      name !== '-' && isFile(name) ? undefined : await readStream(name).catch(() => undefined)
    documents.set(name, parse(name === '-' ? STANDARD_INPUT : name, false, input))
  }
  const read = (path: string, isWanted = false): FileDocument[] => {
    const [name, cache] = [nameOf(path), isWanted ? wholeFiles : documents]
    if (!cache.has(name)) cache.set(name, isFile(path) ? parse(name, isWanted) : [])
    return cache.get(name) ?? []
  }
  return { names, documents, read, nameOf, isExcluded }
}

function parse(file: string, isWanted: boolean, input?: Buffer): FileDocument[] {
  try {
    if ((input?.length ?? statSync(file).size) > MAX_FILE_BYTES)
      return unread(file, `a file of more than ${MAX_FILE_MIB} MiB`)
    return parseDocuments(file, input ?? readFileSync(file), isWanted)
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException
    return unread(file, code === 'ENOENT' || code === 'ELOOP' ? 'a broken link' : message)
  }
}

/** A pattern matches a file or one of its folders: by the path that the report prints, or at any depth below `root`. */
function matches(pattern: string, file: string, root: string): boolean {
  const glob = normalize(pattern).replace(/[\\/]$/, '')
  return [glob, `${glob}/**`].some(
    (it) => matchesGlob(normalize(file), it) || matchesGlob(relative(root, file), `**/${it}`),
  )
}

const unread = (file: string, obstacle: string): FileDocument[] => [
  { file, line: 1, text: '', objects: [], obstacle },
]

/** The size of a pipe is known only at its end. Stops above the limit. */
async function readStream(path: string): Promise<Buffer> {
  const stream: AsyncIterable<Buffer> = path === '-' ? process.stdin : createReadStream(path)
  const chunks: Buffer[] = []
  let size = 0
  for await (const chunk of stream) {
    size += chunk.length
    chunks.push(chunk)
    if (size > MAX_FILE_BYTES) break
  }
  return Buffer.concat(chunks)
}
