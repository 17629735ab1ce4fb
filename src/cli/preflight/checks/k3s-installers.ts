/** Recognizes the two installers that k3s and RKE2 have in common: files in `server/manifests`, and HelmCharts. */
import * as z from 'zod'
import { labels, optional } from '../../../core/config/crd/schema.ts'
import type { ReadResult } from '../../../report/snapshot/read-result.ts'

const OWNER = 'objectset.rio.cattle.io/owner'

/** Returns the name of the Addon, which stands for the file of the object. Rancher's other tools name other owners. */
export const addonOf = (metadata?: {
  readonly annotations: Readonly<Record<string, string>>
}): string | undefined =>
  metadata?.annotations[`${OWNER}-gvk`] === 'k3s.cattle.io/v1, Kind=Addon'
    ? metadata.annotations[`${OWNER}-name`]
    : undefined

const helmChart = z.object({
  metadata: z.object({ name: z.string(), namespace: z.string(), annotations: labels }),
  spec: z.object({
    chart: optional(z.string()),
    chartContent: optional(z.string()),
    targetNamespace: optional(z.string()),
  }),
})

export type HelmChart = z.infer<typeof helmChart>

/** The release has the name of its HelmChart, and its objects do not refer to it. */
export const findHelmChart = (
  all: ReadResult<readonly unknown[]> | undefined,
  release: string | undefined,
  namespace: string,
): HelmChart | undefined =>
  all?.value
    ?.flatMap((it) => helmChart.safeParse(it).data ?? [])
    .find(
      ({ metadata, spec }) =>
        metadata.name === release &&
        (spec.targetNamespace || metadata.namespace) === namespace &&
        !('helmcharts.helm.cattle.io/unmanaged' in metadata.annotations),
    )

export const namesOtherChart = (it: HelmChart | undefined): boolean =>
  !/(?:^|\/)metallb(?:$|[:@]|(?:-v?\d.*)?\.tgz)/.test(it?.spec.chart || 'metallb')

/** `version`: of Kubernetes, such as `v1.34.1+rke2r1`. */
export function findDistribution(version = ''): 'k3s' | 'RKE2' | undefined {
  if (version.includes('+rke2')) return 'RKE2'
  return version.includes('+k3s') ? 'k3s' : undefined
}
