/** What this machine offers to the tests and the demo. Only a machine that passes `root` gets Debian packages. */
import { spawnSync } from 'node:child_process'
import { accessSync, constants, existsSync } from 'node:fs'
import { networkInterfaces } from 'node:os'
import { helmBinary } from '../../../tools/host/helm.ts'
import { LAB_PACKAGES, isPresent } from '../../../tools/host/packages.ts'
import { binaries } from '../lab/binaries.ts'
import { hierarchies } from '../lab/cgroups.ts'
import { ensureRawSocket } from '../lab/raw-socket.ts'
import { RELEASES } from '../../simulation/gossip/releases/released-code.ts'

/** Returns what the machine lacks, as the object of "needs", or undefined. */
export type Need = () => Promise<string | undefined> | string | undefined

/** Combines needs to one that returns the first lack, and checks only once. */
export function allOf(...needs: readonly Need[]): Need {
  const check = async () => {
    for (const need of needs) {
      const lack = await need()
      if (lack !== undefined) return lack
    }
    return undefined
  }
  let result: Promise<string | undefined> | undefined
  return () => (result ??= check())
}

const unless = (isMet: boolean, lack: string) => (isMet ? undefined : lack)
const succeeds = (file: string, ...args: string[]) => spawnSync(file, args).status === 0

async function findMissing(files: readonly string[]): Promise<string | undefined> {
  const found = await Promise.all(files.map(isPresent))
  return files.filter((_, i) => !found[i]).join(', ') || undefined
}

export const linux: Need = () => unless(process.platform === 'linux', 'Linux')

export const ipv6: Need = () => {
  const addresses = Object.values(networkInterfaces()).flatMap((list = []) => list)
  return addresses.some(({ address }) => address === '::1') ? undefined : 'IPv6 on loopback'
}

export const clone = allOf(() =>
  unless(
    succeeds('git', 'ls-files', '--error-unmatch', 'Makefile'),
    'git, and a clone of this user',
  ),
)

export const history = allOf(clone, () =>
  unless(
    RELEASES.every((commit) => succeeds('git', 'cat-file', '-e', `${commit}^{tree}`)),
    'the git history (git fetch --unshallow)',
  ),
)

/** Takes CAP_SYS_ADMIN, CAP_NET_ADMIN and a writable /proc/sys. The namespaces end with the command. */
const NAMESPACE_PROBE = ['--net', '--mount', 'sh', '-c', 'echo 1 >/proc/sys/net/ipv4/ip_forward']

export const root = allOf(
  linux,
  () => unless(process.getuid?.() === 0, 'root'),
  () =>
    unless(
      succeeds('unshare', ...NAMESPACE_PROBE),
      'the right to create network namespaces (in a container: --privileged)',
    ),
  async () => {
    if (await isPresent('apt-get')) return undefined
    const missing = await findMissing(Object.keys(LAB_PACKAGES))
    return missing && `Debian, or these files: ${missing}`
  },
)

export const bridgeNetfilter: Need = () =>
  unless(existsSync('/proc/sys/net/bridge'), 'a kernel module (modprobe br_netfilter)')

export const lab = allOf(root, () => {
  const folders = hierarchies()
  return unless(folders.length > 0 && folders.every(isWritable), 'a writable /sys/fs/cgroup')
})

function isWritable(folder: string): boolean {
  try {
    accessSync(folder, constants.W_OK)
    return true
  } catch {
    return false
  }
}

const isRoot = async () => (await root()) === undefined

/** Programs that the machine has, or that the tests may install. */
const programs = (...files: readonly string[]): Need =>
  allOf(async () =>
    (await isRoot()) && (await isPresent('apt-get')) ? undefined : findMissing(files),
  )

/** Something to download or build. With root nothing should prevent that, so an error is a failure. */
const obtained =
  (what: string, obtain: () => Promise<unknown>): Need =>
  async () => {
    try {
      await obtain()
      return undefined
    } catch (error) {
      if (await isRoot()) throw error
      return `${what} (${String(error).split('\n')[0]})`
    }
  }

/** The `openssl` of macOS is LibreSSL, which has other options. */
export const openssl = allOf(linux, programs('openssl'))
export const chromium = allOf(linux, programs('/usr/bin/chromium'))
/** Some CRDs of other projects come from their Go modules. */
export const go = allOf(linux, programs('go'))
export const prometheus = allOf(linux, programs('prometheus', 'promtool'))

export const rawSocket = allOf(
  linux,
  programs('g++', 'make', 'python3'),
  obtained('a build of raw-socket', ensureRawSocket),
)

export const apiServer = allOf(
  openssl,
  obtained('the binaries of Kubernetes', async () => binaries({ mayCompile: await isRoot() })),
)

export const helm = allOf(linux, async () => {
  if (await isRoot()) return undefined
  if (!(await isPresent('micromamba')) && !(await isPresent('go'))) return 'go'
  return obtained('Helm', () => helmBinary(3).then(() => helmBinary(4)))()
})
