/**
 * Steps for a release that the user upgrades with Helm. The way back is an upgrade with saved values: Helm keeps only ten revisions,
 * so a rollback would expire.
 */
import { quote } from '../../../report/text/shell.ts'
import { writeValues } from './chart-steps.ts'
import { HOLD_SPEAKERS, SET_NATIVE, restoreEachNode, takeOverSessions } from './frr-k8s-steps.ts'
import type { Installation } from './installation.ts'
import { chartArguments, nameCharts, nameSources } from './sources.ts'
import { STOP_CONTROLLERS, savedFile, step, waitForPods, waitForStop } from './steps.ts'
import type { Plan, PlanContext, Step } from './steps.ts'

const helm = ({ namespace, release = '' }: Installation, verb: string): string =>
  `helm -n ${namespace} ${verb} ${quote(release)}`

const upgradeTo = (installation: Installation, chart: string): string =>
  `${helm(installation, 'upgrade')} ${chart} --reset-then-reuse-values`

const savedValues = (installation: Installation): string =>
  savedFile(installation, 'metallb-values')

export function planHelm(context: PlanContext): Plan {
  const { installation } = context
  const manifest = helm(installation, 'get manifest')
  const upgrade = `${upgradeTo(installation, chartArguments(context))} -f switch/values.yaml`
  return {
    steps: [
      nameSources(context, 'chart'),
      writeValues(context),
      step(
        "Save MetalLB's values. Keep the folder switch: the way back needs this file. After the switch, the condition protects it.",
        `if ${manifest} | grep -q '^# Source: metallb/'`,
        `then ${helm(installation, 'get values')} -o json > ${savedValues(installation)}; fi`,
      ),
      step(
        'Switch. The condition protects a parent chart, whose other objects this upgrade would delete.',
        `if ${manifest} | grep -Eq '^# Source: (metallb|bellwether)/templates/speaker(/daemonset)?.yaml'`,
        `then ${upgrade}`,
        "else echo 'Nothing has changed: see docs/migration.md#parent-chart'; fi",
      ),
      waitForPods(installation),
      ...takeOverSessions(context, 'values.yaml', SET_NATIVE, upgrade),
    ],
    wayBack: planWayBack(context),
  }
}

function planWayBack(context: PlanContext): Step[] {
  const { installation } = context
  const version = installation.chart?.replace(/^metallb-/, '') ?? installation.version ?? ''
  const repository = installation.isFromBitnami
    ? 'https://charts.bitnami.com/bitnami'
    : 'https://metallb.github.io/metallb'
  const chart = `metallb --repo "$METALLB_CHARTS" --version ${quote(version)}`
  const restore = `${helm(installation, 'upgrade')} ${chart} --reset-values -f ${savedValues(installation)}`
  const nodeByNode = [
    step(HOLD_SPEAKERS, `${restore} --set speaker.updateStrategy.type=OnDelete`),
    restoreEachNode(context),
  ]
  return [
    step(
      "Name the repository of MetalLB's chart. Go on only if the chart and the saved values are found.",
      `METALLB_CHARTS=${repository}`,
      `helm show chart ${chart}`,
      `ls ${savedValues(installation)}`,
    ),
    stopControllers(context),
    ...(context.keepsFrrK8s ? nodeByNode : []),
    step('Overwrite the release with that chart and the saved values.', restore),
    waitForPods(installation),
  ]
}

/** After `kubectl scale`, Helm 4 would leave the replicas to kubectl. Another version than the running one would replace the speakers. */
function stopControllers(context: PlanContext): Step {
  const { installation, published } = context
  const findVersion = `VERSION=$(${helm(installation, 'get metadata')} | awk '$1 == "VERSION:" { print $2 }')`
  const chart = chartArguments({ ...context, version: '"${VERSION:?}"' })
  return step(
    STOP_CONTROLLERS,
    ...nameCharts(context),
    ...(published ? [findVersion] : []),
    `${upgradeTo(installation, chart)} --set controller.replicas=0`,
    ...waitForStop(installation),
  )
}
