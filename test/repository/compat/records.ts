/** The names that the last release has offered. names/ has one file for each surface. */
import { readFileSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Surfaces } from './surfaces.ts'

const FOLDER = join(import.meta.dirname, 'names')

export interface RecordedName {
  readonly surface: string
  readonly name: string
}

export const readRecordedNames = (): RecordedName[] =>
  readdirSync(FOLDER).flatMap((file) => {
    const names = readFileSync(join(FOLDER, file), 'utf8').match(/.+/g) ?? []
    return names.map((name) => ({ surface: file.replace('.txt', ''), name }))
  })

export function record(surfaces: Surfaces): void {
  for (const [surface, names] of Object.entries(surfaces))
    writeFileSync(join(FOLDER, `${surface}.txt`), `${names.join('\n')}\n`)
}
