/** Steps for a MetalLB with the names of its manifest: by kubectl, by a tool that applies a repository, or from its operator. */
import { buildKustomization } from './carried-settings.ts'
import {
  REMOVE_COMPONENT,
  restoreEachNode,
  setUpdateStrategy,
  takeOverSessions,
} from './frr-k8s-steps.ts'
import type { Installation } from './installation.ts'
import { hasLimits } from './program.ts'
import type { Program } from './program.ts'
import { chooseTag, copyManifests, nameSources } from './sources.ts'
import {
  STOP_CONTROLLERS,
  describeOptions,
  kubectl,
  saveOnce,
  savedFile,
  step,
  waitForDeletion,
  waitForPods,
  waitForStop,
  writeFile,
} from './steps.ts'
import type { Plan, PlanContext, Step } from './steps.ts'

export function prepare(context: PlanContext): Step[] {
  const files = buildKustomization(context)
  const option = describeOptions(
    context,
    'replace manifests/connection-forwarding by manifests/patient',
  )
  const { namespace } = context.installation
  const folder =
    namespace === 'metallb-system'
      ? ''
      : ` Use the folder, not a single file such as bellwether-full.yaml: only then do all admission policies follow the namespace ${namespace}.`
  return [
    nameSources(context, 'manifests'),
    step(
      `Write the manifests, with your settings of MetalLB. Keep them for later upgrades (docs/upgrade.md).${folder}${option}`,
      copyManifests(context),
      ...chooseTag(context),
      ...Object.entries(files).flatMap(([name, content]) => writeFile(context, name, content)),
    ),
  ]
}

/** `kubectl apply` removes only the fields that it has set. Limits often come from a patch. */
const keepsFields = (program: Program): boolean =>
  hasLimits(program) || !('kubectl.kubernetes.io/last-applied-configuration' in program.annotations)

function apply({ controller, speaker }: Installation): Step {
  const replace = [
    "kubectl apply -k switch -l '!component'",
    'mkdir -p switch/objects && kubectl kustomize switch -o switch/objects',
    'for file in switch/objects/*apps_v1_*; do kubectl replace --save-config -f "$file"; done',
    'rm -r switch/objects',
  ]
  const text =
    "Switch. This overwrites MetalLB's objects, and can drop each change of yours that the folder lacks. Kubernetes replaces one speaker after another."
  return step(
    text,
    ...([controller, speaker].some(keepsFields) ? replace : []),
    'kubectl apply -k switch',
  )
}

const DEAD_NODES = 'metallb-system:controller-dead-nodes'
/** The policies and their bindings. A policy of the user can have the label of ours. */
const POLICIES = [
  'bellwether-controller bellwether-controller-secrets',
  ...['pod-readiness', 'endpoint-readiness', 'dead-node-reports'].map(
    (it) => `metallb-system.${it}.bellwether.io`,
  ),
].join(' ')

/** Includes the objects of the full manifest, which the user may have applied since. */
export const removeOwnObjects = (installation: Installation): Step[] => [
  step(
    STOP_CONTROLLERS,
    kubectl(installation, 'scale deployment controller --replicas=0'),
    ...waitForStop(installation),
  ),
  step(
    "Delete Bellwether's policies and permissions, and its two Services for metrics. If you had Services with these names before the switch, apply them again afterwards.",
    `kubectl delete --ignore-not-found validatingadmissionpolicybinding,validatingadmissionpolicy ${POLICIES}`,
    `kubectl delete --ignore-not-found clusterrolebinding,clusterrole metallb-system:metrics-reader ${DEAD_NODES}`,
    kubectl(installation, 'delete --ignore-not-found rolebinding/bgp-passwords role/bgp-passwords'),
    kubectl(
      installation,
      'delete --ignore-not-found service controller-monitor-service speaker-monitor-service',
    ),
  ),
]

/** `restore`: the step that applies MetalLB's manifest. */
function restoreSpeakers(context: PlanContext, restore: Step): Step[] {
  const { installation, keepsFrrK8s } = context
  if (!keepsFrrK8s) return [restore]
  return [
    step(
      'Let Kubernetes replace a speaker only when you delete its pod.',
      setUpdateStrategy(installation, 'OnDelete'),
    ),
    restore,
    restoreEachNode(context),
    step('Allow rolling updates again.', setUpdateStrategy(installation, 'RollingUpdate')),
  ]
}

export const manifestUrl = (version: string, mode: string): string =>
  `https://raw.githubusercontent.com/metallb/metallb/v${version}/config/manifests/metallb-${mode.replace(/[^\w-]/g, '')}.yaml`

export function planKubectl(context: PlanContext): Plan {
  const { installation } = context
  const { version, mode, namespace } = installation
  const manifest =
    version && namespace === 'metallb-system' ? manifestUrl(version, mode) : 'metallb.yaml'
  return {
    steps: [
      ...prepare(context),
      apply(installation),
      waitForPods(installation),
      ...takeOverSessions(
        context,
        'kustomization.yaml',
        REMOVE_COMPONENT,
        'kubectl apply -k switch',
      ),
    ],
    wayBack: [
      step(
        'Name the manifest that installed MetalLB. If you had changed anything, it must be your own file.',
        `METALLB=${manifest}`,
      ),
      ...removeOwnObjects(installation),
      ...restoreSpeakers(
        context,
        step(
          'Apply MetalLB, which overwrites each object that its manifest has.',
          'kubectl apply -f "$METALLB"',
          kubectl(installation, 'scale deployment controller --replicas=1'),
        ),
      ),
      waitForPods(installation),
    ],
  }
}

export function planRepository(context: PlanContext): Plan {
  const { installation } = context
  const { tool } = installation
  return {
    steps: [
      ...prepare(context),
      step(
        `Copy the folder switch to your repository. In one commit, use it in place of MetalLB's manifest and its patches. Keep your pools, and the name under which ${tool} applies them: a new one deletes the old objects. Let ${tool} apply it.`,
      ),
      waitForPods(installation),
      ...takeOverSessions(
        context,
        'kustomization.yaml',
        `${REMOVE_COMPONENT} in a further commit, and let ${tool} apply it`,
      ),
    ],
    wayBack: [
      step(`Suspend ${tool} for these objects.`),
      ...removeOwnObjects(installation),
      ...restoreSpeakers(
        context,
        step(
          `Revert the ${context.keepsFrrK8s ? 'two commits' : 'commit'}, and let ${tool} apply it. Then start the controller.`,
          kubectl(installation, 'scale deployment controller --replicas=1'),
        ),
      ),
      waitForPods(installation),
    ],
  }
}

export function planOperator(context: PlanContext): Plan {
  const { installation } = context
  const scale = (name: string, replicas: number) =>
    kubectl(installation, `scale deployment metallb-operator-${name} --replicas=${replicas}`)
  const getWorkloads = kubectl(installation, 'get deployment/controller daemonset/speaker -o json')
  return {
    steps: [
      ...prepare(context),
      step(
        'Stop the operator, delete its webhooks, and save and delete your object of the kind MetalLB. Without --cascade=orphan, its workloads would be deleted, too. Never delete the manifest of the operator: it contains the CRDs and the namespace.',
        saveOnce(installation, kubectl(installation, 'get metallbs.metallb.io -o json')),
        scale('controller-manager', 0),
        kubectl(installation, waitForDeletion('control-plane=controller-manager')),
        'kubectl delete --ignore-not-found validatingwebhookconfiguration metallb-operator-webhook-configuration',
        `test -s ${savedFile(installation)} && ${kubectl(installation, 'delete metallbs.metallb.io --all --cascade=orphan')}`,
        scale('webhook-server', 0),
      ),
      step(
        'Save both workloads for the way back.',
        saveOnce(installation, `${getWorkloads} | grep -v '"resourceVersion":'`, 'workloads'),
      ),
      step(
        'Delete the network policies default-deny and controller, with which the operator blocks the webhooks of the controller. If one with such a name is your own, leave it out, and let it admit port 9443 of the controller.',
        kubectl(installation, 'delete --ignore-not-found networkpolicy default-deny controller'),
      ),
      apply(installation),
      waitForPods(installation),
    ],
    wayBack: [
      step('Name the manifest that installed the operator.', 'METALLB=metallb-operator.yaml'),
      ...removeOwnObjects(installation),
      step(
        "Overwrite the permissions and workloads with MetalLB's. The operator would keep the fields that Bellwether has set.",
        'kubectl apply -f "$METALLB"',
        `kubectl replace -f ${savedFile(installation, 'workloads')}`,
      ),
      step(
        'Start the operator.',
        scale('controller-manager', 1),
        scale('webhook-server', 1),
        kubectl(installation, 'rollout status deployment/metallb-operator-controller-manager'),
        `kubectl create -f ${savedFile(installation)}`,
      ),
      waitForPods(installation),
    ],
  }
}
