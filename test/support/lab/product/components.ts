/** Bellwether with kustomize components of manifests/. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'
import { manifest, ready } from './bellwether.ts'
import type { Lab } from '../lab.ts'

const MANIFESTS = fileURLToPath(new URL('../../../../manifests', import.meta.url))

/** Installs Bellwether with these folders of manifests/, and waits until everything is ready. */
export async function installWithComponents(
  lab: Lab,
  names: readonly string[],
  preemptDelayS: number,
  flags: readonly string[] = [],
): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'bellwether-components-'))
  try {
    writeFileSync(
      join(folder, 'bellwether.yaml'),
      manifest(preemptDelayS, 'bellwether.yaml', flags),
    )
    const kustomization = {
      resources: ['bellwether.yaml'],
      components: names.map((name) => relative(folder, join(MANIFESTS, name))),
    }
    writeFileSync(join(folder, 'kustomization.yaml'), JSON.stringify(kustomization))
    await lab.apply(await lab.kubectl('kustomize', folder))
  } finally {
    rmSync(folder, { recursive: true })
  }
  await ready(lab)
}
