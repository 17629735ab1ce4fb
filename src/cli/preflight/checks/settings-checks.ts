/** Settings of MetalLB that do not carry over, or that carry over and do not suit Bellwether. */
import { formatList } from '../../../core/format-list.ts'
import type { EnvironmentObjects } from '../../../report/doctor/environment.ts'
import { describeLowLimits, parseQuantity } from '../../../report/doctor/resource-limits.ts'
import { asRemark, ok, unknown, warning } from '../../../report/findings.ts'
import type { Checks, Finding, Findings } from '../../../report/findings.ts'
import { findLostSettings, findOwnExclusions } from './carried-settings.ts'
import type { Installation } from './installation.ts'
import { plainMetricsPort } from './program.ts'

export const checkSettings = (
  installation: Installation,
  environment: EnvironmentObjects,
  hasPeers: boolean,
): Checks => ({
  'resource limits': checkLimits(installation),
  'resource requests': checkRequests(installation),
  'own settings': [checkOwnSettings(installation), ...checkExclusions(installation)],
  metrics: [checkMetrics(installation), ...(hasPeers ? checkFrrMetrics(installation) : [])],
  CRDs: checkCrdOwner(installation, environment),
  'parent chart': checkHooks(installation),
})

function checkLimits({ controller, speaker, helmRelease }: Installation): Findings {
  const low = [controller, speaker].flatMap(({ component, main }) =>
    describeLowLimits({ ...main.resources.limits, container: component }),
  )
  if (low.length === 0) return undefined
  const sources =
    helmRelease?.value?.spec.valuesFrom.map(({ kind, name }) => `${kind} ${name}`) ?? []
  return warning(
    `${low.join('; ')}: such limits can end or delay Bellwether's programs`,
    sources.length > 0
      ? `remove them from ${formatList(sources)} first; the steps remove only those in the HelmRelease`
      : 'use the steps, which remove them; also remove them from your own files',
  )
}

/** The requests in Bellwether's manifests. */
const REQUESTS = {
  controller: { cpu: '100m', memory: '112Mi' },
  speaker: { cpu: '100m', memory: '128Mi' },
}

function checkRequests({ controller, speaker, isFromChart }: Installation): Findings {
  const low = [controller, speaker].flatMap(({ component, main }) =>
    Object.entries(REQUESTS[component]).flatMap(([name, needed]) => {
      const own = main.resources.requests[name] ?? needed
      const isLow = parseQuantity(own) < parseQuantity(needed)
      return isLow ? `${component} ${name} ${own} instead of ${needed}` : []
    }),
  )
  if (!isFromChart || low.length === 0) return undefined
  return warning(
    `your requests stay, and are lower than Bellwether's: ${low.join(', ')}`,
    'remove resources.requests from your values',
  )
}

function checkOwnSettings({
  controller,
  speaker,
  isFromChart,
  isFromBitnami,
}: Installation): Finding {
  const lost = [controller, speaker].flatMap((it) =>
    findLostSettings(it).map((text) => `${text} of the ${it.component}`),
  )
  if (isFromBitnami) {
    const all = [
      "the network policies, monitors and presets of Bitnami's chart",
      'all objects in its extraDeploy',
      ...lost,
    ]
    return warning(`the steps drop ${all.join(', ')}`, 'see docs/migration.md#bitnamis-chart')
  }
  if (isFromChart)
    return ok(
      "your values stay, except for images, limits, and probes with MetalLB's default of 1 s",
    )
  if (lost.length === 0)
    return ok('the steps keep flags, gossip settings, placement and excluded interfaces')
  return warning(
    `the steps drop ${lost.join(', ')}`,
    'add what you need to switch/controller.yaml and switch/speaker.yaml',
  )
}

function checkExclusions(installation: Installation): Finding[] {
  const { excluded, isFromChart } = installation
  if (excluded.unavailable !== undefined) return [unknown(excluded.unavailable)]
  if (!isFromChart || !findOwnExclusions(installation)) return []
  return [
    warning(
      'the chart overwrites your ConfigMap metallb-excludel2',
      'set spec.interfaces in the L2Advertisements instead',
    ),
  ]
}

function checkMetrics({ speaker, isFromChart }: Installation): Finding {
  const port = plainMetricsPort(speaker)
  const access = port ? `HTTP without a token on port ${port.containerPort}` : 'HTTPS with a token'
  if (!port || !isFromChart)
    return ok(`the steps keep ${access}, and the annotations and monitors for Prometheus`)
  return asRemark(
    warning(
      `the steps keep ${access}, but the name of this port changes from ${port.name} to metricshttps`,
      'use the new name in a PodMonitor or Service that you have written yourself',
    ),
  )
}

function checkFrrMetrics({ mode }: Installation): Finding[] {
  if (mode !== 'frr-k8s') return []
  return [
    warning(
      'the series frrk8s_bgp_* and frrk8s_bfd_* end when the speakers take the sessions over, so alerts on them stay silent',
      'use metallb_bgp_* and metallb_bfd_* in your alerts and dashboards: see docs/reference/metrics.md',
    ),
  ]
}

/** Without a release, as with Argo CD, the CRDs do not show where they come from. */
function checkCrdOwner(
  { isFromChart, release }: Installation,
  { crds }: EnvironmentObjects,
): Findings {
  const crd = crds.value?.find(({ name }) => name === 'ipaddresspools.metallb.io')
  if (!isFromChart || !crd || (release && crd.release === release)) return undefined
  const remedy = 'apply the CRDs of Bellwether first: see docs/migration.md#separate-crds'
  return release
    ? warning(`they are not part of the release ${release}, so no step updates them`, remedy)
    : asRemark(warning('if your values have crds.enabled: false, no step updates them', remedy))
}

function checkHooks({ tool, hasPoolsAsHooks, hasParentChart }: Installation): Findings {
  if (tool !== 'Helm' || hasParentChart || !hasPoolsAsHooks) return undefined
  return warning(
    'your pools are hooks of a chart; if MetalLB is a dependency of that chart, the steps change nothing',
    'see docs/migration.md#parent-chart',
  )
}
