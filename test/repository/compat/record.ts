/** Records the surfaces of a release, which later versions must keep: `node test/repository/compat/record.ts COMMIT`. */
import { execFileSync } from 'node:child_process'
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { readSurfaces } from './surfaces.ts'

const [commit] = process.argv.slice(2)
if (commit === undefined) throw new Error('usage: node test/repository/compat/record.ts COMMIT')
const release = execFileSync('git', ['rev-parse', '--short=7', `${commit}^{commit}`], {
  encoding: 'utf8',
}).trim()
const surfaces = readSurfaces(release)
const folder = new URL(`releases/${release}/`, import.meta.url)
rmSync(folder, { recursive: true, force: true })
mkdirSync(folder, { recursive: true })
for (const [name, lines] of Object.entries(surfaces)) {
  writeFileSync(new URL(`${name}.txt`, folder), `${lines.join('\n')}\n`)
}
