/** Checks `make audit` without internet access: the databases of vulnerabilities are replaced. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { vulnerable } from '../../../tools/audit.ts'
import { NODE_DATABASE, nodeVulnerabilities } from '../../../tools/node-vulnerabilities.ts'

/** Three entries in the format of the database. */
const file = readFileSync(
  new URL('../../support/inputs/node-vulnerabilities.json', import.meta.url),
  'utf8',
)

const [libc, zod] = ['pkg:deb/debian/libc6@2.36?arch=amd64', 'pkg:npm/zod@4.0.0']
const bom = (nodeVersion: string) =>
  JSON.stringify({
    components: [
      { name: 'libc6', version: '2.36', purl: libc },
      { type: 'platform', name: 'node', version: nodeVersion },
      { name: 'zod', version: '4.0.0', purl: zod },
    ],
  })

test('audit: lists the known vulnerabilities of the packages in an SBOM, and of Node.js', async () => {
  const databases = (url: string, { body }: RequestInit) => {
    if (url === NODE_DATABASE) return Promise.resolve(new Response(file))
    const queries = [libc, zod].map((purl) => ({ package: { purl } }))
    assert.deepEqual(JSON.parse(body as string), { queries })
    return Promise.resolve(Response.json({ results: [{ vulns: [{ id: 'CVE-1' }] }, {}] }))
  }
  assert.deepEqual(await vulnerable([bom('24.14.0')], databases), [
    'libc6 2.36: CVE-1',
    'node 24.14.0: CVE-1-1',
  ])
  assert.deepEqual(await vulnerable([bom('24.14.1')], databases), ['libc6 2.36: CVE-1'])
})

test('audit: says that a database is out of reach, or that an SBOM lacks Node.js', async () => {
  const offline = () => Promise.reject(new TypeError('fetch failed'))
  await assert.rejects(vulnerable([bom('24.0.0')], offline), /run this with internet access/)
  const packages = () => Promise.resolve(Response.json({ results: [] }))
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
    assert.deepEqual(nodeVulnerabilities(version, file), expected, version)
  }
})
