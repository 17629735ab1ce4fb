/** Steps for a MetalLB that k3s or RKE2 installs. They change its source, since the installer would undo any other switch. */
import { formatList } from '../../../core/format-list.ts'
import { warning } from '../../../report/findings.ts'
import type { Findings } from '../../../report/findings.ts'
import { quote } from '../../../report/text/shell.ts'
import { revertInRepository, writeValues } from './chart-steps.ts'
import { SET_NATIVE, takeOverSessions } from './frr-k8s-steps.ts'
import type { Installation } from './installation.ts'
import { addonOf } from './k3s-installers.ts'
import type { HelmChart } from './k3s-installers.ts'
import { prepare, removeOwnObjects } from './manifest-steps.ts'
import { provideRenamedChart } from './sources.ts'
import { kubectl, step, waitForPods, writeFile } from './steps.ts'
import type { Plan, PlanContext, Step } from './steps.ts'

export const isByInstaller = ({ tool }: Installation): boolean => tool === 'k3s' || tool === 'RKE2'

const nameOf = ({ metadata }: HelmChart): string =>
  `HelmChart ${metadata.namespace}/${metadata.name}`

export function checkInstaller(installation: Installation): Findings {
  const { distribution = 'k3s', helmChart, operator, addon = addonOf(operator) } = installation
  if (helmChart) {
    return warning(
      `${distribution} would undo a helm upgrade by the ${nameOf(helmChart)}. By default, it uninstalls a failed release, with all pools`,
      'change this object for the switch, and set its failurePolicy to abort. Never delete it',
    )
  }
  if (addon === undefined) return undefined
  return warning(
    `each start of a server applies MetalLB again, from the file of the Addon ${addon} in /var/lib/rancher/${distribution.toLowerCase()}/server/manifests`,
    isByInstaller(installation)
      ? 'change this file on all servers. Never name it in --disable, which deletes all pools'
      : 'create an empty file beside it on all servers first, with the same name and the further ending .skip',
  )
}

const findFile = (addon: string): Step =>
  step(
    'Find the file on the servers. Save a copy outside its folder for the way back.',
    `kubectl -n kube-system get addon ${quote(addon)} -o jsonpath='{.spec.source}{"\\n"}'`,
  )

/** `rollout status` would succeed before the installer has begun. */
export function waitForInstaller(
  installation: Installation,
  result: 'MetalLB' | 'Bellwether',
): Step {
  const { tool, speaker } = installation
  const container = (name: string) => `.spec.template.spec.containers[?(@.name=="${name}")]`
  const condition =
    result === 'MetalLB'
      ? `{${container(speaker.main.name)}.image}=${speaker.main.image}`
      : `{${container('speaker')}.command[-1]}=/app/speaker.js`
  return step(
    `Wait until ${tool} has applied the change.`,
    kubectl(
      installation,
      `wait --for=jsonpath=${quote(condition)} daemonset/${speaker.name} --timeout=10m`,
    ),
  )
}

const finish = (installation: Installation): Step[] => [
  waitForInstaller(installation, 'Bellwether'),
  waitForPods(installation),
]

export function planAddon(context: PlanContext, addon: string): Plan {
  const { installation } = context
  const { tool, poolsOfAddon } = installation
  const pools =
    poolsOfAddon.length > 0
      ? `, above all the pools ${formatList(poolsOfAddon)} and their advertisements`
      : ''
  return {
    steps: [
      ...prepare(context),
      step(
        'Render the manifests into one file.',
        'kubectl kustomize switch > switch/bellwether.yaml',
      ),
      findFile(addon),
      step(
        `${tool} deletes each object that leaves this file. So append your own objects from it to switch/bellwether.yaml, each after a line with ---${pools}.`,
      ),
      step(
        `Switch: on each server, put switch/bellwether.yaml in the place of this file, under the same name, also if the file is gone. Copy it there with the ending .tmp, and then rename it, so that ${tool} never reads a part of it.`,
      ),
      ...finish(installation),
    ],
    wayBack: [
      ...removeOwnObjects(installation),
      step("On each server, put MetalLB's file back in the same way."),
      waitForInstaller(installation, 'MetalLB'),
      step(
        'Start the controller.',
        kubectl(installation, 'scale deployment controller --replicas=1'),
      ),
      waitForPods(installation),
    ],
  }
}

/** With `failurePolicy: abort`, the installer ends before any upgrade as long as the release has the status `failed`. */
function repairFailedRelease({ tool, namespace, release = '' }: Installation): Step {
  const helm = (verb: string) => `helm -n ${namespace} ${verb} ${quote(release)}`
  return step(
    `Check the status of the release, now and whenever a wait times out. While it is failed, ${tool} applies no change. In that case, undo your last change of the HelmChart, and then run: ${helm('rollback')}. Create no Service until the pods are replaced, since the controllers of both products can run together. If that has restored MetalLB, skip the further changes of the HelmChart.`,
    `${helm('status')} | grep STATUS`,
  )
}

export function planHelmChart(context: PlanContext, helmChart: HelmChart): Plan {
  const { installation, version } = context
  const { addon } = installation
  const spec = {
    repo: null,
    ...(helmChart.spec.chartContent && { chartContent: null }),
    chart: '${CHARTS}/metallb',
    version,
    failurePolicy: 'abort',
  }
  const parent = helmChart.spec.chartContent
    ? ' If its chartContent is your own chart, see docs/migration.md#parent-chart instead.'
    : ''
  const place = addon ? 'in this file on each server' : 'by the tool that has created it'
  return {
    steps: [
      ...provideRenamedChart(
        context,
        "it keeps the names of MetalLB's objects, so that none is deleted",
      ),
      writeValues(context),
      step(
        `Write the change of the HelmChart.${parent}`,
        ...writeFile(context, 'helm-chart.yaml', { spec }),
      ),
      addon ? findFile(addon) : step('Save a copy of the HelmChart for the way back.'),
      step(
        'If a HelmChartConfig has the same name, set its failurePolicy to abort, too, since it takes precedence.',
      ),
      step(
        `Switch: change the ${nameOf(helmChart)} ${place}. In one change, merge switch/helm-chart.yaml into it, where null removes a key, and switch/values.yaml into its valuesContent. The fields set, values and valuesSecrets, and a HelmChartConfig, must not override these values. Keep the name and the namespaces.`,
      ),
      ...finish(installation),
      ...takeOverSessions(context, 'values.yaml', `in the same place, ${SET_NATIVE}`),
    ],
    wayBack: [
      step(
        `Make the next changes in the ${nameOf(helmChart)}, in the same place as the switch. Keep failurePolicy: abort.`,
      ),
      repairFailedRelease(installation),
      ...revertInRepository(context).toSpliced(-1, 0, waitForInstaller(installation, 'MetalLB')),
    ],
  }
}
