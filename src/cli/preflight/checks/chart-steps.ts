/** Steps for a MetalLB from its chart: by Flux, or by a tool whose files only the user can edit. */
import { quote } from '../../../report/text/shell.ts'
import { buildValues } from './carried-settings.ts'
import { HOLD_SPEAKERS, SET_NATIVE, restoreEachNode, takeOverSessions } from './frr-k8s-steps.ts'
import { FLUX_KUSTOMIZATION } from './installation.ts'
import type { HelmRelease } from './installation.ts'
import { provideRenamedChart } from './sources.ts'
import {
  STOP_CONTROLLERS,
  describeOptions,
  kubectl,
  saveOnce,
  savedFile,
  step,
  waitForPods,
  waitForStop,
  writeFile,
} from './steps.ts'
import type { Plan, PlanContext, Step } from './steps.ts'

const SET_PATIENT =
  'remove connectionForwarding and speaker.releaseCordoned, and add --failure-detection=patient to speaker.extraArgs'

const describeValues = (context: PlanContext): string =>
  `Write the values to add to yours.${describeOptions(context, SET_PATIENT)}`

export const writeValues = (context: PlanContext): Step =>
  step(describeValues(context), ...writeFile(context, 'values.yaml', buildValues(context)))

/** Two changes, since no tool stops one Deployment before it starts the next version. */
export function revertInRepository(context: PlanContext): Step[] {
  const { installation, keepsFrrK8s } = context
  const { tool } = installation
  const apply = `let ${tool} apply it`
  const revert = `Revert this change and ${keepsFrrK8s ? 'both changes of ' : ''}the switch together`
  const noWait = tool === 'Flux' ? ', set upgrade.disableWait in the HelmRelease' : ''
  const nodeByNode = [
    step(
      `${HOLD_SPEAKERS} ${revert}. In the same change, set the value speaker.updateStrategy.type to OnDelete${noWait}, and ${apply}, with pruning if that is optional.`,
    ),
    restoreEachNode(context),
    step(`Remove what you have set in that change, and ${apply}.`),
  ]
  return [
    step(
      `${STOP_CONTROLLERS} Set the value controller.replicas to 0, and ${apply}.`,
      ...waitForStop(installation),
    ),
    ...(keepsFrrK8s
      ? nodeByNode
      : [step(`${revert}, and ${apply}, with pruning if that is optional.`)]),
    waitForPods(installation),
  ]
}

export function planFlux(context: PlanContext, { metadata, spec }: HelmRelease): Plan {
  const { installation, version } = context
  const { namespace, name } = metadata
  const sourceRef = { kind: 'HelmRepository', name: 'bellwether', namespace }
  const source = {
    apiVersion: 'source.toolkit.fluxcd.io/v1',
    kind: sourceRef.kind,
    metadata: { name: sourceRef.name, namespace },
    spec: { type: 'oci', url: '${CHARTS}' },
  }
  const patch = {
    ...(!spec.chart && { chartRef: null }),
    chart: { spec: { chart: 'metallb', version, sourceRef } },
    // After its timeout, Flux could roll back, and end the sessions of all nodes.
    ...(context.keepsFrrK8s && { upgrade: { disableWait: true } }),
    values: buildValues(context),
  }
  const prepare = [
    ...provideRenamedChart(
      context,
      'with another name, Flux would uninstall the release, with all pools',
    ),
    step(
      describeValues(context),
      ...writeFile(context, 'source.yaml', source),
      ...writeFile(context, 'release.yaml', { spec: patch }),
    ),
  ]
  const onRelease = (verb: string, flags: string) =>
    kubectl(metadata, `${verb} helmrelease/${name} ${flags}`)
  const wait = [
    `GENERATION=$(${onRelease('get', "-o jsonpath='{.metadata.generation}'")})`,
    onRelease('wait', `--for=jsonpath='{.status.observedGeneration}'="$GENERATION" --timeout=15m`),
    onRelease('wait', '--for=condition=Ready'),
  ]
  if (FLUX_KUSTOMIZATION in metadata.labels) {
    const text = `In one commit, add switch/source.yaml to your repository, and merge switch/release.yaml into the HelmRelease ${namespace}/${name}; null removes a key. Keep its name, releaseName and namespaces. When Flux has fetched the commit:`
    return {
      steps: [
        ...prepare,
        step(text, ...wait),
        waitForPods(installation),
        ...takeOverSessions(context, 'release.yaml', `${SET_NATIVE} in a further commit`),
      ],
      wayBack: revertInRepository(context),
    }
  }
  const restore = (more = '') =>
    onRelease(
      'patch',
      `--type=json -p '[{"op":"replace","path":"/spec","value":'"$(cat ${savedFile(installation)})"'}${more}]'`,
    )
  const held = {
    suspend: false,
    upgrade: { disableWait: true },
    values: { speaker: { updateStrategy: { type: 'OnDelete' } } },
  }
  const hold = step(
    HOLD_SPEAKERS,
    restore(',{"op":"add","path":"/spec/suspend","value":true}'),
    onRelease('patch', `--type=merge -p ${quote(JSON.stringify({ spec: held }))}`),
    ...wait,
  )
  return {
    steps: [
      ...prepare,
      step(
        'Save the HelmRelease for the way back, and switch. This overwrites a HelmRepository with the name bellwether, if you have one.',
        saveOnce(installation, onRelease('get', "-o jsonpath='{.spec}'")),
        'kubectl apply -f switch/source.yaml',
        onRelease('patch', '--type=merge --patch-file switch/release.yaml'),
        ...wait,
      ),
      waitForPods(installation),
      ...takeOverSessions(
        context,
        'release.yaml',
        SET_NATIVE,
        onRelease(
          'patch',
          `--type=merge -p '{"spec":{"values":{"speaker":{"bgpBackend":"native"}}}}'`,
        ),
        ...wait,
      ),
    ],
    wayBack: [
      step(
        STOP_CONTROLLERS,
        onRelease('patch', `--type=merge -p '{"spec":{"values":{"controller":{"replicas":0}}}}'`),
        ...waitForStop(installation),
      ),
      ...(context.keepsFrrK8s ? [hold, restoreEachNode(context)] : []),
      step(
        'Overwrite the HelmRelease with the saved one, and delete the HelmRepository bellwether.',
        restore(),
        ...wait,
        'kubectl delete -f switch/source.yaml',
      ),
      waitForPods(installation),
    ],
  }
}

/** For Argo CD, Terraform, a parent chart, and a chart that something only renders. */
export function planChartSource(context: PlanContext): Plan {
  const { installation, version } = context
  const { tool, hasParentChart } = installation
  const source = `set the repository to $CHARTS and the version to ${version}`
  const inParent = `in the dependency metallb of its Chart.yaml, ${source}; run helm dependency update; merge switch/values.yaml into the values below the name of the dependency`
  const isApplication = tool === 'Argo CD' && !hasParentChart
  const fields = { repoURL: '${CHARTS#oci://}', chart: 'metallb', targetRevision: version }
  const writeSource = step(
    'Write the source of the Application. Beside the field chart, Argo CD needs the URL without oci://.',
    ...writeFile(context, 'source.yaml', fields),
  )
  const change = hasParentChart
    ? `Change your parent chart: ${inParent}.`
    : `Where you name MetalLB's chart, ${isApplication ? 'set the three fields of switch/source.yaml' : source}, and merge switch/values.yaml into its values. With a parent chart: ${inParent}.`
  return {
    steps: [
      ...provideRenamedChart(
        context,
        "it keeps the names of MetalLB's objects, so that none is deleted",
      ),
      writeValues(context),
      ...(isApplication ? [writeSource] : []),
      step(
        `${change} Keep the names of the release and its namespace. Let ${tool} apply all this at once.`,
      ),
      waitForPods(installation),
      ...takeOverSessions(
        context,
        'values.yaml',
        `in the same place, ${SET_NATIVE}, and let ${tool} apply it`,
      ),
    ],
    wayBack: revertInRepository(context),
  }
}
