/** Checks the files of a release and its image in a real registry, then builds it again: same digests. */
import assert from 'node:assert/strict'
import { readFileSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { ensureFiles } from '../../../tools/host/packages.ts'
import { must } from '../../../tools/host/processes.ts'
import { Published, VERSION } from './published.ts'

let published: Published
let folder: string
/** SHA256SUMS of the first build. */
let sums: string

const json = (path: string) => JSON.parse(readFileSync(join(folder, path), 'utf8')) as unknown

/** Reads a manifest from the registry. */
async function registryManifest(repository: string, reference: string) {
  const accept = ['index', 'manifest'].map((kind) => `application/vnd.oci.image.${kind}.v1+json`)
  const url = `http://${published.registry.host}/v2/${repository}/manifests/${reference}`
  const response = await fetch(url, { headers: { accept: accept.join() } })
  assert.equal(response.status, 200, url)
  return {
    digest: response.headers.get('docker-content-digest'),
    body: (await response.json()) as {
      manifests?: { digest: string; platform: { architecture: string } }[]
      config?: { mediaType: string }
    },
  }
}

before(async () => {
  published = await Published.open()
  folder = published.folder
  sums = readFileSync(join(folder, 'SHA256SUMS'), 'utf8')
})
after(() => published.stop())

test('release: the image is a list for amd64 and arm64, and the manifests name it by digest', async () => {
  const { digest, body } = await registryManifest('team/bellwether', VERSION)
  assert.deepEqual(
    body.manifests?.map((it) => it.platform.architecture),
    ['amd64', 'arm64'],
  )
  for (const name of ['bellwether.yaml', 'bellwether-full.yaml', 'bellwether-single-node.yaml']) {
    const images = readFileSync(join(folder, name), 'utf8').match(/(?<=image: ).*/g) ?? []
    assert.deepEqual([...new Set(images)], [`${published.path}/bellwether:${VERSION}@${digest}`])
  }
})

test('release: the registry has the chart under both names', async () => {
  for (const name of ['bellwether', 'metallb']) {
    const { body } = await registryManifest(`team/charts/${name}`, VERSION)
    assert.equal(body.config?.mediaType, 'application/vnd.cncf.helm.config.v1+json')
  }
})

test('release: the checksums are correct, and the provenance has the same', async () => {
  const checked = await must(['sha256sum', '--check', 'SHA256SUMS'], { cwd: folder })
  const files = readdirSync(folder)
  assert.equal(checked.trim().split('\n').length, files.length - 2, checked + files.join(' '))
  const { subject } = json('provenance.json') as {
    subject: { name: string; digest: { sha256: string } }[]
  }
  const lines = sums.trim().split('\n')
  for (const { name, digest } of subject.slice(0, -3)) {
    assert.ok(lines.includes(`${digest.sha256}  ${name}`), `${digest.sha256}  ${name} in\n${sums}`)
  }
  assert.equal(subject.length, lines.length + 2, sums + JSON.stringify(subject))
})

test('release: the tools in the image for arm64 find their libraries', async () => {
  await ensureFiles({ 'qemu-aarch64': 'qemu-user' })
  await published.withArm64Files(async (root) => {
    const linker = ['qemu-aarch64', '-L', root, join(root, 'lib/ld-linux-aarch64.so.1')]
    for (const tool of ['nft', 'conntrack', 'xtables-nft-multi']) {
      const libraries = await must([...linker, '--list', join(root, 'usr/sbin', tool)])
      assert.match(libraries, /libc\.so\.6 => /)
      assert.doesNotMatch(libraries, /not found/)
    }
  })
})

test('release: the SBOM names Node.js, npm packages and Debian packages of each architecture', () => {
  for (const arch of ['amd64', 'arm64']) {
    const { components } = json(`sbom-linux-${arch}.cdx.json`) as {
      components: { name: string; purl?: string }[]
    }
    const names = components.map((it) => it.name)
    for (const name of ['node', 'zod', 'libc6', 'nftables']) assert.ok(names.includes(name), name)
    const { purl = '' } = components.find(({ name }) => name === 'libc6') ?? {}
    assert.match(purl, new RegExp(`arch=${arch}&distro=debian-\\d+&upstream=glibc$`))
  }
})

test('release: a second build on the recorded base image, without cached layers, has the same checksums and digests', async () => {
  const recorded = /`(BASE=\S+)`/.exec(readFileSync(join(folder, 'release-notes.md'), 'utf8'))?.[1]
  assert.equal(recorded, `BASE=${published.site.base}`)
  const [name, sha256] = published.site.base.split('@sha256:')
  const resolvedDependencies = [{ uri: `docker://${name}`, digest: { sha256 } }]
  assert.partialDeepStrictEqual(json('provenance.json'), {
    predicate: { buildDefinition: { resolvedDependencies } },
  })
  // The tag gets another image.
  const { body } = await registryManifest('library/node', '26')
  const moved = await fetch(`http://${published.registry.host}/v2/library/node/manifests/26`, {
    method: 'PUT',
    headers: { 'content-type': 'application/vnd.oci.image.index.v1+json' },
    body: JSON.stringify({ ...body, manifests: body.manifests?.slice(1) }),
  })
  assert.equal(moved.status, 201)
  await published.release('NO_CACHE=1', recorded)
  assert.equal(readFileSync(join(folder, 'SHA256SUMS'), 'utf8'), sums)
})
