/** Known vulnerabilities of Node.js itself. The OSV database has only those of packages. */
import { execFileSync } from 'node:child_process'
import { globSync, mkdtempDisposableSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { satisfies } from 'semver'
import { z } from 'zod'

/** The repository of the project's security group. Its index.json can lag months behind the single entries. */
export const NODE_DATABASE = 'https://github.com/nodejs/security-wg/archive/refs/heads/main.tar.gz'
const ENTRIES = '*/vuln/core/[0-9]*.json'

const Entry = z.object({
  cve: z.array(z.string()),
  /** Ranges of versions, as in package.json. */
  vulnerable: z.string(),
  patched: z.string(),
  affectedEnvironments: z.array(z.string()),
})
type Entry = z.infer<typeof Entry>

/** Returns the entries in the archive of the database. Throws if it has none. */
export function readNodeDatabase(archive: Uint8Array): Entry[] {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'bellwether-audit-'))
  execFileSync('tar', ['-xzf', '-', '-C', folder.path], { input: archive })
  const files = globSync(ENTRIES, { cwd: folder.path }).sort()
  if (files.length === 0) throw new Error(`${NODE_DATABASE}: expected files ${ENTRIES}, got none`)
  return files.map((it) => Entry.parse(JSON.parse(readFileSync(join(folder.path, it), 'utf8'))))
}

/** Returns the CVEs that a version has on Linux. */
export function nodeVulnerabilities(version: string, entries: readonly Entry[]): string[] {
  return entries
    .filter(
      ({ vulnerable, patched, affectedEnvironments }) =>
        affectedEnvironments.some((it) => it === 'all' || it === 'linux') &&
        satisfies(version, vulnerable) &&
        !satisfies(version, patched),
    )
    .flatMap(({ cve }) => cve)
}
