/** The objects in the documentation are valid. */
import assert from 'node:assert/strict'
import { globSync } from 'node:fs'
import { test } from 'node:test'
import { parseAllDocuments } from 'yaml'
import { parseConfig } from '../../../src/core/config/parse/config.ts'
import { CUSTOM_RESOURCES } from '../../../src/core/config/crd/custom-resources.ts'
import { LAN } from '../../../src/core/memberlist/memberlist-profiles.ts'
import { parseMemberlistFile } from '../../../src/speaker/config/memberlist-file.ts'
import { ROOT, pages, readPage } from './pages.ts'

interface KubeObject {
  readonly apiVersion?: string
  readonly kind?: string
  readonly metadata?: { readonly name: string }
  readonly spec?: object
}

const findObjects = (page: string): KubeObject[] =>
  [...readPage(page).matchAll(/^```yaml\n([^]*?)^```/gm)]
    .flatMap(([, text = '']) => parseAllDocuments(text))
    .map((it) => it.toJS() as KubeObject)
    .filter((it) => it.apiVersion?.startsWith('metallb.io/'))

test('docs/objects: the fields of all custom resources exist and are valid', () => {
  const objects = pages().flatMap((page) => findObjects(page).map((object) => ({ page, object })))
  assert.ok(objects.length > 5)
  for (const { page, object } of objects) {
    const schema = CUSTOM_RESOURCES.find(({ kind }) => kind === object.kind)?.spec
    // Unknown fields are missing in the result.
    const parsed = schema?.parse(object.spec)
    assert.partialDeepStrictEqual(parsed, object.spec, `${page}: ${object.kind}`)
  }
})

test('docs/objects: the objects of each page fit together', () => {
  for (const page of pages()) {
    // A page can show an object twice, the second time with more fields.
    const objects = new Map(findObjects(page).map((it) => [`${it.kind} ${it.metadata?.name}`, it]))
    const ofKind = (kind: string) => [...objects.values()].filter((it) => it.kind === kind)
    const parsed = parseConfig({
      pools: ofKind('IPAddressPool'),
      l2Advertisements: ofKind('L2Advertisement'),
      bgpPeers: ofKind('BGPPeer'),
      bfdProfiles: ofKind('BFDProfile'),
      bgpAdvertisements: ofKind('BGPAdvertisement'),
    })
    assert.deepEqual(parsed.ok ? parsed.conflicts : parsed.problems, [], page)
  }
})

/** A block below the comment `<!-- file: PATH -->` shows that whole file. */
const SHOWN_FILE = /^<!-- file: (\S+) -->\s+```\w+\n([^]*?)^```/gm

test('docs/objects: the manual shows each file of the tutorial and the recipes as it is in examples/', () => {
  const notShown = new Set(globSync('examples/{recipes,tutorial}/*', { cwd: ROOT }))
  assert.ok(notShown.size > 10)
  for (const page of pages()) {
    for (const [, file = '', text] of readPage(page).matchAll(SHOWN_FILE)) {
      assert.equal(text, readPage(file), `${page} differs from ${file}`)
      notShown.delete(file)
    }
  }
  assert.deepEqual([...notShown], [])
})

test('docs/objects: the README shows the pool of the tutorial as it is in examples/', () => {
  const [, shown] = /^```yaml\n([^]*?)^```/m.exec(readPage('README.md')) ?? []
  assert.equal(shown, readPage('examples/tutorial/ip-pool.yaml'))
})

test('docs/objects: the config.json that enables encryption keeps the default timing', () => {
  const [, text = ''] = /^```json\n([^]*?)^```/m.exec(readPage('docs/operate.md')) ?? []
  assert.deepEqual(parseMemberlistFile(text, 'config.json'), {
    ok: true,
    profile: LAN,
    securityOptions: { verifyIncoming: false, verifyOutgoing: false, compression: true },
  })
})
