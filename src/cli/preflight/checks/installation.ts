/** An installation of MetalLB: its version, its mode, and the tool that manages it. Helm's own records are Secrets, and stay unread. */
import * as z from 'zod'
import { labels, listOf, optional } from '../../../core/config/crd/schema.ts'
import type { ReadResult } from '../../../report/snapshot/read-result.ts'
import { findK0sChart } from './k0s-chart.ts'
import { addonOf, findDistribution, findHelmChart, namesOtherChart } from './k3s-installers.ts'
import { flagsOf, variableOf } from './program.ts'
import type { Program } from './program.ts'

export type Tool =
  | 'kubectl'
  | 'Helm'
  | 'Flux'
  | 'Argo CD'
  | 'Terraform'
  | 'metallb-operator'
  | 'k0s'
  | 'k3s'
  | 'RKE2'

const withMetadata = z.object({
  metadata: z.object({ name: z.string(), labels, annotations: labels }),
})

const helmRelease = z.object({
  metadata: z.object({ name: z.string(), namespace: z.string(), labels }),
  spec: z.object({
    chart: optional(z.object({ spec: z.object({ sourceRef: z.object({ kind: z.string() }) }) })),
    values: z.record(z.string(), z.unknown()).default({}),
    valuesFrom: listOf(z.object({ kind: z.string(), name: z.string() })),
  }),
  status: z
    .object({ history: listOf(z.object({ chartName: z.string(), chartVersion: z.string() })) })
    .prefault({}),
})

export type HelmRelease = z.infer<typeof helmRelease>
export const parseHelmRelease = (object: unknown) => helmRelease.safeParse(object).data

export interface InstallationObjects {
  readonly controller: Program
  readonly speaker: Program
  /** Other DaemonSets and Deployments of the namespace. */
  readonly workloads: readonly unknown[]
  readonly pools: readonly unknown[]
  /** Only if Flux has installed the chart. */
  readonly helmRelease?: ReadResult<HelmRelease | undefined> | undefined
  readonly helmCharts?: ReadResult<readonly unknown[]>
  readonly k0sCharts?: ReadResult<readonly unknown[]> | undefined
  /** The version of the API server. */
  readonly kubernetes?: string | undefined
  /** Data of the ConfigMap metallb-excludel2. */
  readonly excluded: ReadResult<Readonly<Record<string, string>> | undefined>
}

export type Installation = ReturnType<typeof describeInstallation>

const RELEASE = 'meta.helm.sh/release-name'
export const FLUX_HELM = 'helm.toolkit.fluxcd.io'
export const FLUX_KUSTOMIZATION = 'kustomize.toolkit.fluxcd.io/name'

export function describeInstallation(objects: InstallationObjects) {
  const { speaker } = objects
  const release = speaker.annotations[RELEASE]
  const metadataOf = (list: readonly unknown[]) =>
    list.flatMap((it) => withMetadata.safeParse(it).data?.metadata ?? [])
  const workloads = metadataOf(objects.workloads)
  const chart = speaker.labels['helm.sh/chart']
  const instance = speaker.selector['app.kubernetes.io/instance']
  const hasPools = metadataOf(objects.pools).some(
    (it) => release && it.annotations[RELEASE] === release,
  )
  const releaseNamespace =
    speaker.annotations['meta.helm.sh/release-namespace'] ?? speaker.namespace
  const helmChart = findHelmChart(objects.helmCharts, release, releaseNamespace)
  const addon = addonOf(helmChart?.metadata ?? speaker)
  const distribution = findDistribution(objects.kubernetes)
  const frrK8s = workloads.find(({ name, labels }) =>
    instance === undefined
      ? name === 'frr-k8s-daemon'
      : labels['app.kubernetes.io/instance'] === instance &&
        (name.endsWith('frr-k8s') || labels['app.kubernetes.io/component'] === 'frr-k8s'),
  )
  const k0sChart = findK0sChart(objects.k0sCharts, release, releaseNamespace)
  return {
    ...objects,
    namespace: speaker.namespace,
    /** `0.15.3`; undefined: the tag of the image is no version. */
    version: /:v?(0\.\d+\.\d+)[^/]*$/.exec(speaker.main.image)?.[1],
    mode: variableOf(speaker, 'METALLB_BGP_TYPE')?.value ?? 'native',
    tool: findTool(speaker, helmChart || addon ? (distribution ?? 'k3s') : k0sChart && 'k0s'),
    distribution,
    helmChart,
    k0sChart,
    /** Stands for the file in `server/manifests` that has the speakers or their HelmChart. */
    addon,
    poolsOfAddon: metadataOf(objects.pools).flatMap((it) =>
      addon && addonOf(it) === addon ? it.name : [],
    ),
    release,
    /** `metallb-0.15.3`. */
    chart,
    isFromChart: instance !== undefined,
    /** Only Bitnami's chart gives the container this name. Its image can be any. */
    isFromBitnami: instance !== undefined && speaker.main.name === 'metallb-speaker',
    /** Helm does not record the release in a hook. */
    hasPoolsAsHooks: metadataOf(objects.pools).some((it) => 'helm.sh/hook' in it.annotations),
    /** True if pools are part of the release. */
    hasPools,
    /** False is not certain: a parent chart need not leave a trace. */
    hasParentChart:
      hasPools || isParentChart(objects.helmRelease?.value, chart) || namesOtherChart(helmChart),
    /** Name of the DaemonSet of frr-k8s, if it came with MetalLB's chart or manifest. */
    frrK8s: frrK8s?.name,
    /** Its label `app.kubernetes.io/name`. */
    frrK8sApp: frrK8s?.labels['app.kubernetes.io/name'] ?? 'frr-k8s',
    operator: workloads.find(({ name }) => name === 'metallb-operator-controller-manager'),
    hasGossip:
      variableOf(speaker, 'METALLB_ML_LABELS') !== undefined ||
      flagsOf(speaker).some((it) => it.startsWith('--ml-labels=')),
    hasWanConfig: flagsOf(speaker).some((it) => /^--ml-wan-config(=true)?$/.test(it)),
  }
}

/** `installer` yields to the tools that can have taken over after the first start of the cluster. */
function findTool(
  { labels, annotations, ownerReferences, managedFields }: Program,
  installer: Tool | undefined,
): Tool {
  const keys = Object.keys({ ...labels, ...annotations })
  const isManager = (name: RegExp) => managedFields.some(({ manager }) => name.test(manager))
  if (ownerReferences.some(({ kind }) => kind === 'MetalLB')) return 'metallb-operator'
  if (keys.includes(`${FLUX_HELM}/name`) || keys.includes(FLUX_KUSTOMIZATION)) return 'Flux'
  if (keys.some((it) => it.startsWith('argocd.argoproj.io/')) || isManager(/^argocd/))
    return 'Argo CD'
  if (isManager(/^terraform/i)) return 'Terraform'
  return installer ?? (keys.includes(RELEASE) ? 'Helm' : 'kubectl')
}

/** `chart`: the label of the speakers. A chart in Git is the user's own. */
function isParentChart(release: HelmRelease | undefined, chart = ''): boolean {
  if (!release) return false
  const [last] = release.status.history
  const source = release.spec.chart?.spec.sourceRef.kind ?? 'HelmRepository'
  const isOther = last && `${last.chartName}-${last.chartVersion.replace('+', '_')}` !== chart
  return isOther || source !== 'HelmRepository' || 'metallb' in release.spec.values
}

/** Compares the leading numbers of two versions. Returns false if the first one is unknown. */
export function isOlder(version: string | undefined, limit: string): boolean {
  const numbers = /^\d+(\.\d+)+/.exec(version ?? '')?.[0].split('.')
  if (!numbers) return false
  const differences = limit.split('.').map((it, i) => Number(numbers[i] ?? 0) - Number(it))
  return (differences.find((it) => it !== 0) ?? 0) < 0
}
