/**
 * Steps for the frr-k8s that came with MetalLB. It has the BGP sessions of a node until Bellwether's speaker deletes the
 * FRRConfiguration of that node, so it must run until the last speaker is replaced.
 */
import { quote } from '../text/shell.ts'
import type { Installation } from './installation.ts'
import { formatSelector } from './program.ts'
import { CHECK_RESULT, kubectl, step, writeFile } from './steps.ts'
import type { Plan, PlanContext, Step } from './steps.ts'

const KINDS =
  'daemonset,deployment,service,configmap,secret,serviceaccount,rolebinding,role,clusterrolebinding,clusterrole,validatingwebhookconfiguration,crd'
const OBJECTS = '$(cat switch/frr-k8s.txt)'
const DELETE_ROLE = 'kubectl delete --ignore-not-found -f switch/frr-k8s-role.yaml'

/** Returns the annotation with which the tool keeps an object that is no longer in its source. */
function findKeepAnnotation({ tool, release }: Installation): string | undefined {
  if (tool === 'Argo CD') return 'argocd.argoproj.io/sync-options=Prune=false'
  if (release) return 'helm.sh/resource-policy=keep'
  return tool === 'Flux' ? 'kustomize.toolkit.fluxcd.io/prune=disabled' : undefined
}

/** Matches the output of `kubectl get -o name`. Several objects of frr-k8s have no labels. */
const namePattern = ({ frrK8s }: Installation): string =>
  `/(${frrK8s}|frr-k8s)(-|$)|[.]frrk8s[.]metallb[.]io$`

/** Returns false if the tool would delete frr-k8s in any case, or if its names are like those of MetalLB's own objects. */
export const canKeepFrrK8s = (installation: Installation): boolean =>
  installation.frrK8s !== undefined &&
  (installation.tool === 'kubectl' || findKeepAnnotation(installation) !== undefined) &&
  !new RegExp(namePattern(installation)).test(`/${installation.speaker.name}`)

/** Flux undoes changes that have the field manager of kubectl. */
const edit = (installation: Installation, words: string): string =>
  kubectl(installation, words) +
  (installation.tool === 'Flux' ? ' --field-manager=flux-client-side-apply' : '')

function buildRole({ namespace, speaker }: Installation): object {
  const name = `${namespace}:migration-frr-k8s`
  const apiGroup = 'rbac.authorization.k8s.io'
  const head = (kind: string) => ({ apiVersion: `${apiGroup}/v1`, kind, metadata: { name } })
  const verbs = ['get', 'list', 'watch', 'create', 'update']
  const rules = [{ apiGroups: ['frrk8s.metallb.io'], resources: ['frrconfigurations'], verbs }]
  const account = speaker.pod['serviceAccountName'] ?? 'default'
  const items = [
    { ...head('ClusterRole'), rules },
    {
      ...head('ClusterRoleBinding'),
      roleRef: { apiGroup, kind: 'ClusterRole', name },
      subjects: [{ kind: 'ServiceAccount', name: account, namespace }],
    },
  ]
  return { apiVersion: 'v1', kind: 'List', items }
}

/** Adds the steps that keep frr-k8s during the switch, and remove it at the end. */
export function withFrrK8s(context: PlanContext, { steps, wayBack }: Plan): Plan {
  const { installation } = context
  const annotation = findKeepAnnotation(installation)
  const annotate = (change: string | undefined) =>
    change ? [edit(installation, `annotate --overwrite ${OBJECTS} ${change}`)] : []
  const keep = [
    step(
      'The new sessions have no BFD until frr-k8s is removed, so the router must accept them without it. Remove connectTime from your BGPPeers: it would delay them. The switch stops at the first node that gets no session: kubectl bellwether bgp then says why.',
    ),
    step(
      `Keep frr-k8s until the last speaker is replaced${annotation ? '' : ': apply nothing with --prune'}. Check that the list has only its objects, since a later step deletes them.`,
      `${kubectl(installation, `get ${KINDS} -o name`)} | grep -E ${quote(namePattern(installation))} | tee switch/frr-k8s.txt`,
      ...annotate(annotation),
    ),
    step(
      "Let MetalLB's speakers change their routes during the switch. Bellwether's roles do not allow that.",
      ...writeFile(context, 'frr-k8s-role.yaml', buildRole(installation)),
      'kubectl apply -f switch/frr-k8s-role.yaml',
    ),
  ]
  const remove = step(
    'Remove frr-k8s. The condition keeps it while an FRRConfiguration is left: each new speaker deletes that of its node. Delete those of former nodes yourself.',
    'if LEFT=$(kubectl get frrconfigurations.frrk8s.metallb.io -A -o name) && [ -z "$LEFT" ]',
    `then ${kubectl(installation, `delete --ignore-not-found ${OBJECTS}`)}`,
    `  ${DELETE_ROLE}`,
    'else echo "Nothing was removed. Still in use: $LEFT"; fi',
  )
  const waitForBfd = step(
    'If you use BFD, wait until the speakers have opened its port. They try that every 10 s.',
    'sleep 20',
  )
  // The first step creates the folder.
  const kept = steps.toSpliced(1, 0, ...keep)
  return {
    steps: kept.flatMap((it) => (it === CHECK_RESULT ? [remove, waitForBfd, it] : it)),
    wayBack: [
      ...wayBack,
      step(
        'Undo the preparation of frr-k8s.',
        ...annotate(annotation?.replace(/=.*/, '-')),
        DELETE_ROLE,
      ),
    ],
  }
}

export const HOLD_SPEAKERS = 'Restore MetalLB with frr-k8s, but replace no speaker yet.'

/** Only for MetalLB's manifest, which does not set this field. */
export const setUpdateStrategy = (
  installation: Installation,
  type: 'OnDelete' | 'RollingUpdate',
): string =>
  edit(installation, `patch daemonset speaker -p '{"spec":{"updateStrategy":{"type":"${type}"}}}'`)

/** A rolling update could end the sessions of all nodes: MetalLB's speaker is ready whether FRR has a session or not. */
export function restoreEachNode(installation: Installation): Step {
  const deletePod = (selector: string) =>
    kubectl(
      installation,
      `delete pod -l ${quote(selector)} --field-selector "spec.nodeName=\${NODE:?}"`,
    )
  return step(
    "For one node after another, set NODE to its name, and replace its speaker. Its FRR restarts, too, since Bellwether may have had the port of BFD. Go on only when the router has a new session with this node, and its routes. MetalLB's speaker is ready before that, and with graceful restart the router still shows the old routes.",
    deletePod(formatSelector(installation.speaker)),
    deletePod('app.kubernetes.io/component=frr-k8s'),
  )
}
