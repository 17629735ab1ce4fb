/** Where the steps take Bellwether from: a published release, or a checkout with the user's own image. */
import { quote } from '../../../report/text/shell.ts'
import { step } from './steps.ts'
import type { PlanContext, Step } from './steps.ts'

/** The file of a release with the folders charts, crds, docs, examples and manifests. */
export const FILES_ARCHIVE = 'bellwether-files.tar.gz'

/** Returns the lines that set $CHARTS for a release. */
export const nameCharts = ({ published }: PlanContext): string[] =>
  published ? [`CHARTS=oci://${published.registry}/charts`] : []

/** The first step sets the variables that the others use. */
export function nameSources(context: PlanContext, kind: 'chart' | 'manifests'): Step {
  const { published, version } = context
  if (!published) {
    return step(
      'In a checkout of Bellwether, with this cluster as the current context, name your image (docs/install.md).',
      `IMAGE=registry.example.com/bellwether TAG=${version}`,
      'mkdir -p switch',
    )
  }
  const { registry, url } = published
  return step(
    `In ${url ? 'any folder' : 'the folder with the files of the release'}, with this cluster as the current context, name the sources of Bellwether ${version}. Change them only if you use a mirror.`,
    `IMAGE=${registry}/bellwether`,
    ...(kind === 'chart' ? nameCharts(context) : [`FILES=${url ? quote(url) : '"file://$PWD"'}`]),
    'mkdir -p switch',
  )
}

export const copyManifests = ({ published }: PlanContext): string =>
  published
    ? `curl -fsSL "$FILES/${FILES_ARCHIVE}" | tar -xzf - -C switch manifests`
    : 'cp -R manifests switch/'

/** Returns the line that sets $TAG for a release. An empty one keeps the signed digest, which a mirror may not have. */
export const chooseTag = ({ published, version }: PlanContext): string[] =>
  published
    ? [`if [ "$IMAGE" = ${published.registry}/bellwether ]; then TAG=; else TAG=${version}; fi`]
    : []

/** Returns where the pages are to which the report refers; undefined in a checkout. */
export function locateManual({ published }: Pick<PlanContext, 'published'>): string | undefined {
  if (!published) return undefined
  return published.url ? `${published.url}/${FILES_ARCHIVE}` : FILES_ARCHIVE
}

/** Returns the entry of `images` in a kustomization. Its name must be that in the manifests, or it has no effect. */
export const kustomizeImage = ({ published }: PlanContext): object => ({
  name: `${published?.registry ?? 'localhost'}/bellwether`,
  newName: '${IMAGE}',
  newTag: '${TAG}',
})

/** Returns the value `image`. A published chart knows its tag, and one in the values would outlast the next upgrade. */
export const chartImage = ({ published }: PlanContext): object => ({
  repository: '${IMAGE}',
  ...(!published && { tag: '${TAG}' }),
})

/** Returns the chart as arguments of `helm upgrade`. */
export const chartArguments = ({ published, version }: PlanContext): string =>
  published ? `"$CHARTS/bellwether" --version ${version}` : 'charts/bellwether'

/** Returns the steps after which $CHARTS has the chart under the name metallb. `why`: what this name prevents. */
export function provideRenamedChart(context: PlanContext, why: string): Step[] {
  const { published, version } = context
  const push = step(
    `Push Bellwether's chart to your registry under the name metallb: ${why}.`,
    'CHARTS=oci://registry.example.com/charts',
    'sh examples/migration/rename-chart.sh charts/bellwether switch',
    `helm package switch/metallb --version ${version} -d switch`,
    `helm push switch/metallb-${version}.tgz "$CHARTS"`,
  )
  return [nameSources(context, 'chart'), ...(published ? [] : [push])]
}
