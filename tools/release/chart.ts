/** Helm charts of a release: reproducible archives, which are also pushed to the registry. */
import { join } from 'node:path'
import { isLocalRegistry } from '../host/buildah.ts'
import { helmBinary } from '../host/helm.ts'
import { must, run } from '../host/processes.ts'
import { archive } from './archive.ts'
import type { ReleaseRequest } from './request.ts'
import type { SourceTree } from './source-tree.ts'

export interface ReleasedChart {
  /** Name with tag, without `oci://`. */
  readonly name: string
  readonly digest: string
}

/**
 * Writes NAME-VERSION.tgz to `output` and pushes it, for the names bellwether and metallb. The second one replaces MetalLB's
 * chart under Flux, which uninstalls a release whose chart gets another name.
 */
export async function releaseCharts(
  { folder, epoch }: SourceTree,
  output: string,
  request: ReleaseRequest,
): Promise<ReleasedChart[]> {
  await must(['sh', 'examples/migration/rename-chart.sh', 'charts/bellwether', 'charts'], {
    cwd: folder,
  })
  const charts: ReleasedChart[] = []
  for (const name of ['bellwether', 'metallb']) {
    const file = join(output, `${name}-${request.version}.tgz`)
    // `helm package` would store the current time.
    await archive(join(folder, 'charts'), [name], file, epoch)
    charts.push(await pushChart(file, name, request))
  }
  return charts
}

/** Pushes a chart as an OCI artifact below `registry`/charts. */
async function pushChart(
  file: string,
  name: string,
  { registry, version }: ReleaseRequest,
): Promise<ReleasedChart> {
  const parent = `${registry}/charts`
  const options = isLocalRegistry(registry) ? ['--plain-http'] : []
  const { code, stdout, stderr } = await run([
    await helmBinary(),
    ...['push', file, `oci://${parent}`, ...options],
  ])
  const [digest] = /sha256:[0-9a-f]{64}/.exec(stdout + stderr) ?? []
  if (code !== 0 || digest === undefined) throw new Error(`helm push: ${stderr.trim()}`)
  return { name: `${parent}/${name}:${version}`, digest }
}
