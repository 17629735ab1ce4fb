/** Reproducible archives. */
import { utimesSync } from 'node:fs'
import { must } from '../host/processes.ts'

/** Writes an archive whose bytes depend only on the files: sorted, with the time of the commit, without an owner. */
export async function archive(
  folder: string,
  entries: readonly string[],
  file: string,
  epoch: number,
): Promise<void> {
  const order = ['--sort=name', '--format=ustar', `--mtime=@${epoch}`]
  const owner = ['--owner=0', '--group=0', '--numeric-owner', '--mode=go=rX,u+rw,a-s']
  const tar = ['tar', ...order, ...owner, '-C', folder, '-cf', '-', ...entries]
  await must(['sh', '-c', '"$@" | gzip -n > "$0"', file, ...tar])
  utimesSync(file, epoch, epoch)
}
