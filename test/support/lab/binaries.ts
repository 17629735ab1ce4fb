/** Finds the Kubernetes binaries on the machine or in the cache; otherwise downloads, installs or builds them. */
import { chmodSync, createWriteStream, existsSync, mkdirSync, renameSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { CACHE, locked } from '../../../tools/host/cache.ts'
import { buildKubernetes } from './kubernetes-build.ts'
import { installKubernetes } from './kubernetes-packages.ts'
import { must, run } from '../../../tools/host/processes.ts'
import { step } from '../../../tools/host/progress.ts'
import { ETCD_VERSION, KUBERNETES_MINOR, KUBERNETES_VERSION } from './versions.ts'

const KUBERNETES = [
  'kube-apiserver',
  'kube-controller-manager',
  'kube-scheduler',
  'kube-proxy',
  'kubelet',
  'kubectl',
] as const
const NAMES = [...KUBERNETES, 'etcd'] as const
export type Binaries = Readonly<Record<(typeof NAMES)[number], string>>

const ARCH = process.arch === 'x64' ? 'amd64' : process.arch
const BUILT = join(CACHE, `kubernetes-${KUBERNETES_VERSION}`)
const DOWNLOADED = join(CACHE, `kubernetes-${KUBERNETES_VERSION}-official`)
const INSTALLED = join(CACHE, `kubernetes-v1.${KUBERNETES_MINOR}-conda-forge`)

/** Returns the paths of all binaries. */
export async function binaries({ mayCompile = true } = {}): Promise<Binaries> {
  const found = new Map<string, string>()
  for (const name of NAMES) {
    const path = (await findInstalled(name)) ?? inCache(name)
    if (path !== undefined) found.set(name, path)
  }
  if (found.size < NAMES.length) await locked('kubernetes', () => fillCache(mayCompile))
  return Object.fromEntries(
    NAMES.map((name) => [name, found.get(name) ?? inCache(name) ?? name]),
  ) as Binaries
}

const inCache = (name: string): string | undefined =>
  [BUILT, DOWNLOADED, INSTALLED]
    .map((folder) => join(folder, name))
    .find((path) => existsSync(path))

/** Finds a binary in $KUBEBUILDER_ASSETS or PATH. Other minor versions may be incompatible. */
async function findInstalled(name: (typeof NAMES)[number]): Promise<string | undefined> {
  const folders = `${process.env['KUBEBUILDER_ASSETS'] ?? ''}${delimiter}${process.env['PATH'] ?? ''}`
  const path = folders
    .split(delimiter)
    .filter((folder) => folder !== '')
    .map((folder) => join(folder, name))
    .find((file) => existsSync(file))
  if (path === undefined) return undefined
  const command = name === 'kubectl' ? [path, 'version', '--client'] : [path, '--version']
  const { stdout } = await run(command, { timeoutMs: 60_000 }).catch(() => ({ stdout: '' }))
  const expected = name === 'etcd' ? ETCD_VERSION.slice(1) : KUBERNETES_VERSION
  const minor = expected.split('.').slice(0, 2).join('.')
  return stdout.includes(`${minor}.`) ? path : undefined
}

/** Compiling takes about ten minutes, so it is the last resort. */
async function fillCache(mayCompile: boolean): Promise<void> {
  // Another process may have filled it while this one waited for the lock.
  if (NAMES.every(inCache)) return
  await download()
    .catch(() => installKubernetes(INSTALLED, KUBERNETES))
    .catch((cause: unknown) => {
      if (mayCompile) return buildKubernetes(BUILT)
      throw new Error('the download has failed', { cause })
    })
}

/** Downloads the official binaries. Rejects after 5 s without internet access. */
async function download(): Promise<void> {
  const kubernetes = `https://dl.k8s.io/release/${KUBERNETES_VERSION}`
  await fetch(`${kubernetes}/bin/linux/${ARCH}/kubectl.sha256`, {
    signal: AbortSignal.timeout(5000),
  })
  const folder = `${DOWNLOADED}.downloading`
  mkdirSync(folder, { recursive: true })
  await step(`downloading Kubernetes ${KUBERNETES_VERSION}`, async () => {
    for (const name of KUBERNETES) {
      await save(`${kubernetes}/bin/linux/${ARCH}/${name}`, join(folder, name))
    }
    const etcd = `etcd-${ETCD_VERSION}-linux-${ARCH}`
    const releases = 'https://github.com/etcd-io/etcd/releases/download'
    await save(`${releases}/${ETCD_VERSION}/${etcd}.tar.gz`, join(folder, 'etcd.tar.gz'))
    const strip = ['--strip-components=1', `${etcd}/etcd`]
    await must(['tar', '-xzf', join(folder, 'etcd.tar.gz'), '-C', folder, ...strip])
  })
  renameSync(folder, DOWNLOADED)
}

async function save(url: string, path: string): Promise<void> {
  const response = await fetch(url, { signal: AbortSignal.timeout(600_000) })
  if (!response.ok || response.body === null) throw new Error(`${url}: ${response.status}`)
  await pipeline(Readable.fromWeb(response.body), createWriteStream(path))
  chmodSync(path, 0o755)
}
