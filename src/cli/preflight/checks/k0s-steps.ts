/** Steps for a MetalLB that k0s installs. They change its source, since k0s would undo any other switch. */
import { warning } from '../../../report/findings.ts'
import type { Findings } from '../../../report/findings.ts'
import { planChartSource } from './chart-steps.ts'
import type { Installation } from './installation.ts'
import type { K0sChart } from './k0s-chart.ts'
import { waitForInstaller } from './k3s-steps.ts'
import { step, waitForPods } from './steps.ts'
import type { Plan, PlanContext, Step } from './steps.ts'

const nameOf = ({ metadata }: K0sChart): string => `Chart ${metadata.namespace}/${metadata.name}`

export const checkK0s = ({ k0sChart }: Installation): Findings =>
  k0sChart &&
  warning(
    `k0s would undo a helm upgrade at the next change of the ${nameOf(k0sChart)}`,
    'change its entry in spec.extensions.helm.charts for the switch. Never remove the entry or the Chart: k0s then uninstalls the release, with all pools',
  )

export function planK0s(context: PlanContext, chart: K0sChart): Plan {
  const { installation } = context
  const { steps, wayBack } = planChartSource(context)
  const place = step(
    `Make the next changes in the source of the ${nameOf(chart)}: usually an entry of spec.extensions.helm.charts in k0s.yaml, which k0s applies when its controllers restart. The repository is part of chartname: $CHARTS/metallb is Bellwether's. With each change, set forceUpgrade to false, or Helm replaces the objects. Also set a timeout in which all speakers can restart one after the other, since k0s then rolls back. Never remove or rename the entry.`,
  )
  const rollout = waitForPods(installation).text
  const withWait = (all: readonly Step[], result: 'MetalLB' | 'Bellwether') => {
    const index = all.findIndex(({ text }) => text === rollout)
    return [place, ...all.toSpliced(index, 0, waitForInstaller(installation, result))]
  }
  return { steps: withWait(steps, 'Bellwether'), wayBack: withWait(wayBack, 'MetalLB') }
}
