/** Kubernetes from conda-forge and etcd from Debian, for machines that reach package mirrors but not the internet. */
import { copyFileSync, mkdirSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { unpackedPackages } from '../../../tools/host/debian-packages.ts'
import { must } from '../../../tools/host/processes.ts'
import { step } from '../../../tools/host/progress.ts'
import { KUBERNETES_MINOR } from './versions.ts'

/**
 * Debian 13 has etcd 3.5.16, which also runs on Debian 12. The API server serves consistent reads from its watch cache
 * only with the progress notifications of 3.4.31, 3.5.13 or newer, and Debian 12 has 3.4.23.
 */
const ETCD = { release: 'trixie', packages: ['etcd-server'] }

/**
 * Puts etcd and the binaries `names` of Kubernetes into `folder`, which appears only when it is complete. The patch version is
 * the newest of conda-forge. Rejects without `micromamba`, or if conda-forge lacks the minor version.
 */
export async function installKubernetes(folder: string, names: readonly string[]): Promise<void> {
  await must(['micromamba', '--version'])
  const work = `${folder}.installing`
  const [prefix, binaries] = [join(work, 'environment'), join(work, 'binaries')]
  rmSync(work, { recursive: true, force: true })
  mkdirSync(binaries, { recursive: true })
  const packages = ['server', 'node', 'client'].map(
    (it) => `kubernetes-${it}=1.${KUBERNETES_MINOR}`,
  )
  const options = ['--yes', '--quiet', '--root-prefix', work, '--prefix', prefix]
  const channel = ['--override-channels', '--channel', 'conda-forge']
  try {
    await step(`installing Kubernetes 1.${KUBERNETES_MINOR} from conda-forge`, () =>
      must(['micromamba', 'create', ...options, ...channel, ...packages]),
    )
    for (const name of names) renameSync(join(prefix, 'bin', name), join(binaries, name))
    copyFileSync(join(await unpackedPackages(ETCD), 'usr/bin/etcd'), join(binaries, 'etcd'))
    renameSync(binaries, folder)
  } finally {
    rmSync(work, { recursive: true, force: true })
  }
}
