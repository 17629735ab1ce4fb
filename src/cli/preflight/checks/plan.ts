/** Chooses the steps for an installation, or says why no safe way is known. */
import { canonicalJson } from '../../../core/config/config-problem.ts'
import { error } from '../../../report/findings.ts'
import type { Finding } from '../../../report/findings.ts'
import { quote } from '../../../report/text/shell.ts'
import { planChartSource, planFlux } from './chart-steps.ts'
import { canKeepFrrK8s, withFrrK8s } from './frr-k8s-steps.ts'
import { planHelm } from './helm-steps.ts'
import { isOlder } from './installation.ts'
import type { Installation } from './installation.ts'
import { isK0s } from './k0s-chart.ts'
import { planK0s } from './k0s-steps.ts'
import { isByInstaller, planAddon, planHelmChart } from './k3s-steps.ts'
import { manifestUrl, planKubectl, planOperator, planRepository } from './manifest-steps.ts'
import type { Program } from './program.ts'
import { checkResult, step, waitForPods } from './steps.ts'
import type { Plan, PlanContext } from './steps.ts'

/** Earlier versions have another gossip key, and elect among other nodes and endpoints. */
export const MIN_VERSION = '0.14.2'
const UPGRADE_VERSION = '0.14.9'
const NO_WAY = 'no safe way is known'

const hasManifestNames = ({ name, component, selector }: Program): boolean =>
  name === component && canonicalJson(selector) === canonicalJson({ app: 'metallb', component })

export const removesFrrK8s = ({ frrK8s, isFromChart, tool }: Installation): boolean =>
  frrK8s !== undefined && (isFromChart || (tool !== 'kubectl' && tool !== 'metallb-operator'))

export function findObstacle(
  installation: Installation,
  { hasPeers, hasAddressPools }: Readonly<Record<'hasPeers' | 'hasAddressPools', boolean>>,
): Finding | undefined {
  const { controller, speaker, version, tool, operator, helmRelease, isFromChart } = installation
  if (isOlder(version, '0.13') || (isOlder(version, '0.14') && hasAddressPools)) {
    return error(
      `${NO_WAY}: later versions read neither the ConfigMap nor AddressPools`,
      `run kubectl bellwether convert metallb, and upgrade to MetalLB ${UPGRADE_VERSION} with these objects in a maintenance window`,
    )
  }
  if (installation.isFromBitnami && installation.hasPools) {
    return error(
      "your pools are part of the release: if they come from extraDeploy of Bitnami's chart, the switch would delete them",
      'see docs/migration.md#bitnamis-chart',
    )
  }
  const gossipSecret = speaker.pod.volumes.find(({ name }) => name.startsWith('memberlist'))?.secret
  if (gossipSecret?.items.some(({ key }) => key !== 'secretkey')) {
    return error(
      `Bellwether's speakers would not find the gossip key in the Secret ${gossipSecret.secretName}`,
      'add its value under the key secretkey, and let MetalLB use that key first',
    )
  }
  if (tool === 'metallb-operator' && (!operator || 'olm.owner' in operator.labels)) {
    return error(
      `${NO_WAY}: the operator is not from its manifest. OLM would start it again, and delete the permissions with it`,
      'install Bellwether in its place in a maintenance window; save the objects of metallb.io first',
    )
  }
  if (helmRelease && !helmRelease.value) {
    const reason = helmRelease.unavailable ?? 'it does not exist in this cluster'
    return error(`the steps depend on the HelmRelease: ${reason}`, 'see docs/migration.md#flux')
  }
  const unlisted = installation.distribution && installation.helmCharts?.unavailable
  if (tool === 'Helm' && unlisted) {
    return error(
      `the steps depend on whether a HelmChart has installed the release: ${unlisted}`,
      'see docs/migration.md#k3s-and-rke2',
    )
  }
  const unlistedCharts = isK0s(installation.kubernetes) && installation.k0sCharts?.unavailable
  if (tool === 'Helm' && unlistedCharts) {
    return error(
      `the steps depend on whether k0s has installed the release: ${unlistedCharts}`,
      'see docs/platforms.md#k0s',
    )
  }
  if (hasPeers && removesFrrK8s(installation) && !canKeepFrrK8s(installation)) {
    return error(
      `${NO_WAY}: ${tool} would remove frr-k8s, and with it the BGP sessions of all nodes at once`,
      'see docs/migration.md#metallb-with-frr, and switch in a maintenance window',
    )
  }
  if (!isFromChart && (installation.release || ![controller, speaker].every(hasManifestNames))) {
    return error(
      `${NO_WAY}: ${controller.name} and ${speaker.name} are neither as in MetalLB's manifest nor as in its chart`,
      'see docs/migration.md#check-your-installation',
    )
  }
  return undefined
}

const IGNORE_KUBERC = step(
  'In each shell that runs these steps, let kubectl ignore your kuberc, including its credentialPluginPolicy. With server-side apply or interactive deletion as defaults, the steps would stop halfway.',
  'export KUBERC=off',
)

const REMOVE_ALERTS = step(
  "If you have added Bellwether's rules.yaml or prometheus-rule.yaml to Prometheus, remove it, or the alert BellwetherNoLeader fires.",
)

export function choosePlan(context: PlanContext): Plan {
  const { installation } = context
  const { steps, wayBack } = isOlder(installation.version, MIN_VERSION)
    ? planUpgrade(installation)
    : planSwitch(context)
  return { steps: [IGNORE_KUBERC, ...steps], wayBack: [IGNORE_KUBERC, ...wayBack] }
}

function planSwitch(context: PlanContext): Plan {
  const plan = planForTool(context)
  const { steps, wayBack } = context.keepsFrrK8s ? withFrrK8s(context, plan) : plan
  return { steps: [...steps, checkResult(context)], wayBack: [...wayBack, REMOVE_ALERTS] }
}

function planForTool(context: PlanContext): Plan {
  const { tool, isFromChart, hasParentChart, helmRelease, helmChart, addon } = context.installation
  if (tool === 'metallb-operator') return planOperator(context)
  const { k0sChart } = context.installation
  if (tool === 'k0s' && k0sChart && isFromChart) return planK0s(context, k0sChart)
  if (isByInstaller(context.installation)) {
    if (helmChart && !hasParentChart) return planHelmChart(context, helmChart)
    if (addon && !isFromChart) return planAddon(context, addon)
  }
  if (!isFromChart) return tool === 'kubectl' ? planKubectl(context) : planRepository(context)
  if (hasParentChart) return planChartSource(context)
  if (helmRelease?.value) return planFlux(context, helmRelease.value)
  return tool === 'Helm' ? planHelm(context) : planChartSource(context)
}

function planUpgrade(installation: Installation): Plan {
  const {
    version = '',
    tool,
    mode,
    namespace,
    release = '',
    isFromChart,
    hasParentChart,
  } = installation
  const isPlain = tool === 'kubectl' && !isFromChart && namespace === 'metallb-system'
  const overwrites = isPlain
    ? ' The command overwrites your changes to its manifest: if you have any, apply your own file instead.'
    : ''
  const install = (target: string): string[] => {
    if (tool === 'Helm' && !hasParentChart && !installation.isFromBitnami) {
      const chart = `metallb --repo https://metallb.github.io/metallb --version ${target}`
      return [
        `helm -n ${namespace} get manifest ${quote(release)} | grep -q '^# Source: metallb/templates/speaker.yaml' &&`,
        `  helm -n ${namespace} upgrade ${quote(release)} ${chart} --reset-then-reuse-values`,
      ]
    }
    return isPlain ? [`kubectl apply -f ${manifestUrl(target, mode)}`] : []
  }
  const addOns = step(
    'With kubespray, set metallb_enabled: false, or its next run installs MetalLB again. With MicroK8s, never run microk8s disable metallb: it deletes all pools.',
  )
  return {
    steps: [
      ...(tool === 'kubectl' ? [addOns] : []),
      step(
        `Upgrade MetalLB to ${UPGRADE_VERSION} by ${tool}, with your own changes. Choose a quiet time: until the last speaker is replaced, two nodes can answer for one address.${overwrites}`,
        ...install(UPGRADE_VERSION),
      ),
      waitForPods(installation),
      step('Get the steps of the switch.', 'kubectl bellwether preflight'),
    ],
    wayBack: [
      step(`Install MetalLB ${version} in the same way.${overwrites}`, ...install(version)),
    ],
  }
}
