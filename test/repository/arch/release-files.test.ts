/** Checks the parts of a release that need no registry: version, release notes, provenance, workflow files. */
import assert from 'node:assert/strict'
import { cpSync, globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { parse } from 'yaml'
import { PLATFORMS, archiveName } from '../../../tools/release/executables.ts'
import { krewManifest } from '../../../tools/release/krew.ts'
import { changelogSection } from '../../../tools/release/changelog.ts'
import { releaseNotes } from '../../../tools/release/notes.ts'
import { releaseExample, releasePage } from '../../../tools/release/pages.ts'
import { provenance } from '../../../tools/release/provenance.ts'
import { parseRequest, placesAtGitHub } from '../../../tools/release/request.ts'
import { signer } from '../../../tools/release/signatures.ts'
import { setVersion } from '../../../tools/release/source-tree.ts'
import { KUBERNETES_VERSIONS, kubernetesVersion } from '../../support/lab/software/versions.ts'

const ROOT = fileURLToPath(new URL('../../../', import.meta.url))
const read = (path: string) => readFileSync(join(ROOT, path), 'utf8')

test('release: the version is written to the programs, the lock file, the chart and the changelog', () => {
  const folder = mkdtempSync(join(tmpdir(), 'bellwether-version-'))
  const files = [
    'package.json',
    'package-lock.json',
    'charts/bellwether/Chart.yaml',
    'CHANGELOG.md',
  ]
  try {
    for (const file of files) cpSync(join(ROOT, file), join(folder, file))
    // The tests also run in a tag, whose changelog has no unreleased changes.
    writeFileSync(join(folder, 'CHANGELOG.md'), '# Changelog\n\n## [Unreleased]\n\n- new\n')
    setVersion(folder, '7.8.9-rc.1')
    const [manifest = '', lock = '', chart = '', changelog = ''] = files.map((file) =>
      readFileSync(join(folder, file), 'utf8'),
    )
    const { version } = JSON.parse(manifest) as { version: string }
    const locked = JSON.parse(lock) as { version: string; packages: { '': { version: string } } }
    assert.deepEqual(
      [version, locked.version, locked.packages[''].version],
      Array<string>(3).fill('7.8.9-rc.1'),
    )
    assert.match(chart, /^version: 7\.8\.9-rc\.1\nappVersion: 7\.8\.9-rc\.1$/m)
    assert.equal(/^## .*/m.exec(changelog)?.[0], '## [7.8.9-rc.1]')
    // Only the versions of the project have changed.
    assert.equal(lock.split('7.8.9-rc.1').length, 3)
  } finally {
    rmSync(folder, { recursive: true })
  }
})

test('release: the notes are the section of the version, or the unreleased changes', () => {
  const changelog = '# Changelog\n\n## [Unreleased]\n\n- new\n\n## [1.2.0]: 2026-01-01\n\n- old\n'
  assert.equal(changelogSection(changelog, '1.2.0'), '- old')
  assert.equal(changelogSection(changelog, '1.3.0'), '- new')
  assert.throws(() => changelogSection('# Changelog\n', '1.3.0'), /expected a section for 1\.3\.0/)
  const { version } = JSON.parse(read('package.json')) as { version: string }
  assert.ok(changelogSection(read('CHANGELOG.md'), version).length > 100)
})

test('release: the notes begin with the installation, and name the version of cosign and the base image', () => {
  const request = parseRequest(['--version=1.2.3', '--registry=r.example.com'], 'out')
  const image = {
    name: 'r.example.com/bellwether:1.2.3',
    digest: 'sha256:00',
    base: 'node:26@sha256:11',
    sboms: new Map(),
  }
  const artifacts = { image, charts: [], signer: signer('cosign.key', {}) }
  const notes = releaseNotes('## [Unreleased]\n\n- new\n', request, artifacts)
  assert.match(
    notes,
    /## Install[^]*## Verify[^]*cosign 3[^]*BASE=node:26@sha256:11[^]*## Changes\n\n- new/,
  )
})

test('release: the provenance names commit, base image and builder', () => {
  const request = parseRequest(['--version=1.2.3', '--registry=r.example.com/team/'], 'out')
  assert.equal(request.registry, 'r.example.com/team')
  const sources = { folder: '', commit: 'c'.repeat(40), epoch: 1 }
  const base = `docker.io/library/node:26@sha256:${'b'.repeat(64)}`
  const github = {
    GITHUB_SERVER_URL: 'https://github.com',
    GITHUB_REPOSITORY: 'o/r',
    GITHUB_WORKFLOW_REF: 'o/r/.github/workflows/release.yml@refs/tags/v1.2.3',
  }
  const text = provenance([{ name: 'a', sha256: '00' }], request, sources, base, github)
  const { subject, predicate } = JSON.parse(text) as {
    subject: unknown
    predicate: {
      buildDefinition: { resolvedDependencies: unknown }
      runDetails: { builder: { id: string } }
    }
  }
  assert.deepEqual(subject, [{ name: 'a', digest: { sha256: '00' } }])
  assert.deepEqual(predicate.buildDefinition.resolvedDependencies, [
    { uri: 'git+https://github.com/o/r', digest: { gitCommit: sources.commit } },
    { uri: 'docker://docker.io/library/node:26', digest: { sha256: 'b'.repeat(64) } },
  ])
  assert.match(predicate.runDetails.builder.id, /release\.yml@refs\/tags\/v1\.2\.3$/)
})

test('release: signs with a key, or with the identity of a workflow, or not at all', () => {
  assert.ok(signer('cosign.key', {})?.sign.includes('--key=cosign.key'))
  const github = {
    ACTIONS_ID_TOKEN_REQUEST_URL: 'https://x',
    GITHUB_SERVER_URL: 'https://github.com',
    GITHUB_WORKFLOW_REF: 'o/r/.github/workflows/release.yml@refs/tags/v1.2.3',
  }
  const identity = `https://github.com/${github.GITHUB_WORKFLOW_REF}`
  assert.ok(signer(undefined, github)?.verify.includes(`--certificate-identity=${identity}`))
  assert.equal(signer(undefined, {}), undefined)
})

test('release: the manifest of krew names an archive for each platform', () => {
  const files = PLATFORMS.map((it) => ({ name: archiveName(it), sha256: `sum of ${it.os}` }))
  const { spec } = parse(krewManifest('1.2.3', 'https://example.com/v1.2.3', files)) as {
    spec: { version: string; platforms: { uri: string; sha256: string; bin: string }[] }
  }
  assert.equal(spec.version, 'v1.2.3')
  assert.equal(spec.platforms.length, 5)
  assert.deepEqual(spec.platforms.at(-1), {
    selector: { matchLabels: { os: 'windows', arch: 'arm64' } },
    uri: 'https://example.com/v1.2.3/kubectl-bellwether_windows_amd64.tar.gz',
    sha256: 'sum of windows',
    files: [{ from: 'kubectl-bellwether/*', to: '.' }],
    bin: 'kubectl-bellwether.exe',
  })
})

test('release: workflow files call existing make targets, and actions pinned by commit', () => {
  const files = globSync('.github/workflows/*.yml', { cwd: ROOT })
  assert.ok(files.length >= 3)
  const targets = [...read('Makefile').matchAll(/^([a-z-]+):/gm)].map(([, name]) => name)
  for (const file of files) {
    const { jobs } = parse(read(file)) as {
      jobs: Record<string, { steps?: { run?: string; uses?: string }[] }>
    }
    const steps = Object.values(jobs).flatMap((job) => job.steps ?? [])
    const called = steps.flatMap(({ run }) => /\bmake ([a-z-]+)(?= |$)/.exec(run ?? '')?.[1] ?? [])
    assert.ok(called.length > 0, file)
    for (const name of called) assert.ok(targets.includes(name), `${file}: make ${name}`)
    for (const { uses } of steps) assert.match(uses ?? '@'.padEnd(41, '0'), /@[0-9a-f]{40}$/)
  }
})

test('release: a workflow starts the executable of each platform first', () => {
  const started = read('.github/workflows/plugin.yml').match(/(?<=\{ platform: )\w+/g)
  assert.deepEqual(new Set(started), new Set(PLATFORMS.map(({ os, arch }) => `${os}_${arch}`)))
  assert.partialDeepStrictEqual(parse(read('.github/workflows/release.yml')), {
    jobs: { plugin: { uses: './.github/workflows/plugin.yml' }, release: { needs: ['plugin'] } },
  })
})

test('release: the weekly workflow tests the newest Kubernetes that the lab supports', () => {
  const [, minor = ''] = /make test K8S=(\S+)/.exec(read('.github/workflows/checks.yml')) ?? []
  assert.equal(kubernetesVersion(minor), KUBERNETES_VERSIONS.at(-1))
})

test('release: the registry and the URL follow from a remote at GitHub', () => {
  for (const remote of ['git@github.com:My-Team/lb.git', 'https://github.com/My-Team/lb']) {
    assert.partialDeepStrictEqual(
      parseRequest(['--version=1.2.3', '--url='], '', (it) => placesAtGitHub(remote, it)),
      {
        registry: 'ghcr.io/my-team',
        url: 'https://github.com/My-Team/lb/releases/download/v1.2.3',
      },
    )
  }
  assert.deepEqual(placesAtGitHub('https://example.com/team/lb.git', '1.2.3'), {})
})

const NAMES = { version: '1.2.3', registry: 'ghcr.io/team', url: 'https://files.test/1.2.3' }
const COMMIT = /\b(?=\d*[a-f])(?=[a-f]*\d)[\da-f]{7,40}\b/

test('release: the pages of a tag have no placeholder, need no own image, and keep their headings', () => {
  const stale =
    /OWNER|\{(version|registry|url)\}|<!-- \/?(checkout|release)|cat IMAGE\)#registry|localhost\/bellwether:dev|no published|(not|been) published|没有发布/
  for (const path of globSync(['*.md', 'docs/**/*.md'], { cwd: ROOT })) {
    const page = releasePage(read(path), NAMES, path)
    assert.equal(stale.exec(page)?.[0], undefined, path)
    const headings = read(path)
      .match(/^##.*/gm)
      ?.filter((it) => !COMMIT.test(it))
    assert.deepEqual(page.match(/^##.*/gm) ?? undefined, headings, path)
  }
})

test('release: the README of a tag downloads what that of a branch builds, and a release keeps it', () => {
  const page = releasePage(read('README.md'), NAMES, 'README.md')
  assert.deepEqual(page.match(/(?<= https?:\S+\/)(kubectl-)?bellwether\S+/g), [
    'bellwether-full.yaml',
    'bellwether-files.tar.gz',
    'kubectl-bellwether_linux_amd64.tar.gz',
  ])
  assert.doesNotMatch(page, /docker build|make plugin|published/)
  assert.equal(releasePage(page, NAMES, 'README.md'), page)
})

test('release: the pages of a tag name no commit, and so link to no heading that they omit', () => {
  for (const path of globSync(['*.md', 'docs/**/*.md'], { cwd: ROOT })) {
    assert.equal(COMMIT.exec(releasePage(read(path), NAMES, path))?.[0], undefined, path)
  }
})

test('release: the examples of a tag name its image and charts', () => {
  for (const path of globSync('examples/{gitops,kustomize,migration}/**/*.yaml', { cwd: ROOT })) {
    assert.doesNotMatch(
      releaseExample(read(path), NAMES),
      /localhost|example\.com|0\.1\.0|file:/,
      path,
    )
  }
})
