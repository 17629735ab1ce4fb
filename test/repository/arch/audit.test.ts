/** Checks `make audit` without internet access: the databases of vulnerabilities are replaced. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { vulnerable } from '../../../tools/audit.ts'
import {
  NODE_DATABASE,
  nodeVulnerabilities,
  readNodeDatabase,
} from '../../../tools/node-vulnerabilities.ts'

/** Three entries in the format of the database, by their numbers. */
const entries = JSON.parse(
  readFileSync(new URL('../../support/inputs/node-vulnerabilities.json', import.meta.url), 'utf8'),
) as Record<string, object>

/** Returns an archive of the database with these files. */
function pack(files: Readonly<Record<string, object>>): Uint8Array<ArrayBuffer> {
  using root = mkdtempDisposableSync(join(tmpdir(), 'bellwether-database-'))
  const folder = join(root.path, 'security-wg-main/vuln/core')
  mkdirSync(folder, { recursive: true })
  for (const [name, content] of Object.entries(files)) {
    writeFileSync(join(folder, `${name}.json`), JSON.stringify(content))
  }
  return new Uint8Array(execFileSync('tar', ['-czf', '-', '-C', root.path, 'security-wg-main']))
}

/** Its index lacks the entries. */
const file = pack({ ...entries, index: {} })

const [libc, zod] = [
  'pkg:deb/debian/libc6@2.36?arch=amd64&distro=debian-12&upstream=glibc',
  'pkg:npm/zod@4.0.0',
]
const bom = (nodeVersion: string) =>
  JSON.stringify({
    components: [
      { name: 'libc6', version: '2.36', purl: libc },
      { type: 'platform', name: 'node', version: nodeVersion },
      { name: 'zod', version: '4.0.0', purl: zod },
    ],
  })

const affected = (ecosystem: string, ...events: object[]) => ({
  package: { ecosystem, name: 'glibc' },
  ranges: [{ events: [{ introduced: '0' }, ...events] }],
})

test('audit: lists the vulnerabilities of the packages and of Node.js, and which have a fix in this release of Debian', async () => {
  const glibc = { package: { ecosystem: 'Debian:12', name: 'glibc' }, version: '2.36' }
  const fixed = { id: 'CVE-1', affected: [affected('Debian:12', { fixed: '2.37' })] }
  const open = {
    id: 'CVE-2',
    affected: [affected('Debian:12'), affected('Debian:13', { fixed: '2.41' })],
  }
  const answers = new Map<unknown, object>([
    [JSON.stringify(glibc), { vulns: [fixed], next_page_token: 'a' }],
    [JSON.stringify({ ...glibc, page_token: 'a' }), { vulns: [open] }],
    [JSON.stringify({ package: { ecosystem: 'npm', name: 'zod' }, version: '4.0.0' }), {}],
  ])
  const databases = (url: string, { body }: RequestInit) =>
    Promise.resolve(url === NODE_DATABASE ? new Response(file) : Response.json(answers.get(body)))
  assert.deepEqual(await vulnerable([bom('24.14.0')], databases), [
    { component: 'libc6 2.36', id: 'CVE-1', hasFix: true },
    { component: 'libc6 2.36', id: 'CVE-2', hasFix: false },
    { component: 'node 24.14.0', id: 'CVE-1-1', hasFix: true },
  ])
  assert.equal((await vulnerable([bom('24.14.1')], databases)).length, 2)
})

test('audit: says that a database is out of reach, or that an SBOM lacks Node.js', async () => {
  const offline = () => Promise.reject(new TypeError('fetch failed'))
  await assert.rejects(vulnerable([bom('24.0.0')], offline), /run this with internet access/)
  const packages = () => Promise.resolve(Response.json({}))
  await assert.rejects(vulnerable(['{"components":[]}'], packages), /one without Node\.js/)
})

test('audit: a vulnerability of Node.js counts on Linux, until its release line is patched', () => {
  const cases: [version: string, expected: string[]][] = [
    ['24.12.0', ['CVE-1-1', 'CVE-1-2', 'CVE-1-3']],
    ['24.13.0', ['CVE-1-1']],
    ['24.20.1', []],
    ['22.22.1', ['CVE-1-1']],
    ['26.0.0', []],
  ]
  for (const [version, expected] of cases) {
    assert.deepEqual(nodeVulnerabilities(version, readNodeDatabase(file)), expected, version)
  }
})

test('audit: a database of Node.js without entries is an error', () => {
  assert.throws(() => readNodeDatabase(pack({ index: {} })), /expected files .*, got none/)
})
