/**
 * Steps for the frr-k8s that came with MetalLB. The first upgrade leaves the BGP sessions in it: no route changes, and each node gets
 * its forwarding rules. In the second, each speaker takes its sessions over, and these rules keep the connections that the router moves.
 */
import { quote } from '../../../report/text/shell.ts'
import { FRR_K8S_LIST, listFrrK8s, sharesNames } from './frr-k8s-objects.ts'
import type { Installation } from './installation.ts'
import { formatSelector } from './program.ts'
import { kubectl, step, waitForPods, writeFile } from './steps.ts'
import type { Plan, PlanContext, Step } from './steps.ts'

const OBJECTS = `$(cat ${FRR_K8S_LIST})`
const FRR_PODS = 'app.kubernetes.io/component=frr-k8s'
const DELETE_ROLE = 'kubectl delete --ignore-not-found -f switch/frr-k8s-role.yaml'
const BACKEND_ROLES =
  'rolebinding,role,clusterrolebinding,clusterrole metallb-system:speaker-frr-k8s'

/** Returns the annotation with which the tool keeps an object that is no longer in its source. */
function findKeepAnnotation({ tool, release }: Installation): string | undefined {
  if (tool === 'Argo CD') return 'argocd.argoproj.io/sync-options=Prune=false'
  if (release) return 'helm.sh/resource-policy=keep'
  return tool === 'Flux' ? 'kustomize.toolkit.fluxcd.io/prune=disabled' : undefined
}

/** Returns false if the tool would delete frr-k8s in any case, or if it has names of MetalLB's own objects. */
export const canKeepFrrK8s = (installation: Installation): boolean =>
  installation.frrK8s !== undefined &&
  (installation.tool === 'kubectl' || findKeepAnnotation(installation) !== undefined) &&
  !sharesNames(installation)

/** Flux undoes changes that have the field manager of kubectl. */
const edit = (installation: Installation, words: string): string =>
  kubectl(installation, words) +
  (installation.tool === 'Flux' ? ' --field-manager=flux-client-side-apply' : '')

function buildRole({ namespace, speaker }: Installation): object {
  const name = `${namespace}:migration-frr-k8s`
  const apiGroup = 'rbac.authorization.k8s.io'
  const head = (kind: string) => ({ apiVersion: `${apiGroup}/v1`, kind, metadata: { name } })
  const apiGroups = ['frrk8s.metallb.io']
  const read = ['get', 'list', 'watch']
  const rules = [
    { apiGroups, resources: ['frrconfigurations'], verbs: [...read, 'create', 'update', 'patch'] },
    { apiGroups, resources: ['bgpsessionstates', 'frrnodestates'], verbs: read },
  ]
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

/** The changes of the second upgrade. */
export const SET_NATIVE = 'set the value speaker.bgpBackend to native'
export const REMOVE_COMPONENT = 'remove manifests/frr-k8s from the components'

/** The file in `switch` that selects the backend. */
type BackendFile = 'values.yaml' | 'release.yaml' | 'kustomization.yaml'

/** Users apply the file again, when frr-k8s is gone. BSD's sed needs the ending of a backup. */
function selectNative(file: BackendFile): string {
  const script =
    file === 'kustomization.yaml'
      ? '/manifests.frr-k8s$/d'
      : 's/bgpBackend: frr-k8s/bgpBackend: native/'
  return `sed -i.bak '${script}' switch/${file} && rm switch/${file}.bak`
}

/** Returns the steps of the second upgrade. `change`: what to do. `commands`: do it, or wait until the user's tool has. */
export function takeOverSessions(
  { installation, keepsFrrK8s, hasBfd }: PlanContext,
  file: BackendFile,
  change: string,
  ...commands: readonly string[]
): Step[] {
  if (!keepsFrrK8s) return []
  const template = `get daemonset/${installation.speaker.name} -o jsonpath='{.spec.template.spec}'`
  // `rollout status` would succeed before a tool has begun.
  const waitForChange = `while ${kubectl(installation, template)} | grep -Eq 'bgp-backend=frr-k8s|BGP_BACKEND'; do sleep 2; done`
  return [
    step(
      'Bellwether now runs, and frr-k8s still has the BGP sessions. Check them again. Go on only if the output names the second upgrade, and has no error.',
      'kubectl bellwether preflight',
    ),
    step(
      `Let the speakers take the sessions over: ${change}. One node at a time has no routes for a moment. The new sessions have no BFD until FRR has left their node. The rollout stops at a node that gets no session: kubectl bellwether bgp then says why. The first command makes the change in switch/${file}, so that you can apply this file again.`,
      selectNative(file),
      ...(commands.length > 0 ? commands : [waitForChange]),
    ),
    ...(hasBfd ? [freeBfdPorts(installation)] : []),
    waitForPods(installation),
  ]
}

/** FRR has this fault from 10.2 until its pull request 18562. It also affects the FRR on the nodes, which then never connects again. */
const CHECK_ROUTER = step(
  'Check the router first. While FRR runs on a node, it has the port of BFD, so the speaker must open its session without BFD. A router with FRR 10.2 or 10.3 can refuse that: see vtysh -c "show version" there. For such a router, and for any other that requires BFD (strict mode), run ROUTER_NEEDS_BFD=yes in this shell. Do not switch BFD off on the router: that ends the sessions of all nodes at once, and frr-k8s may not connect again.',
)

/**
 * Returns the step that stops FRR on each node whose speaker waits for a session. The list is read 10 s before it is used, so that FRR
 * has closed its session. Otherwise the router could accept the speaker, and drop it when the BFD session of FRR times out.
 */
function freeBfdPorts(installation: Installation): Step {
  const { frrK8s } = installation
  const run = (words: string) => kubectl(installation, words)
  return step(
    'If the router needs BFD, run this at once. It deletes the DaemonSet of frr-k8s, and stops FRR on each node whose speaker is replaced, so that the speaker can start BFD. Each node then has no routes for about half a minute. The loop ends when no pod of FRR is left: if it ends with an error, run it again.',
    'if [ "${ROUTER_NEEDS_BFD:-}" = yes ]; then',
    `  ${run(`delete --ignore-not-found --cascade=orphan daemonset/${frrK8s}`)}`,
    `  while LEFT=$(${run('get frrconfigurations.frrk8s.metallb.io -o name')}) &&`,
    `    NODES=$(${run(`get pod -l ${FRR_PODS} -o jsonpath='{.items[*].spec.nodeName}'`)}) && [ -n "$NODES" ]; do`,
    '    sleep 10',
    '    for node in $(echo "$NODES"); do',
    `      echo "$LEFT" | grep -q "/metallb-$node\\$" || ${run(`delete pod -l ${FRR_PODS} --field-selector "spec.nodeName=$node"`)}`,
    '    done',
    '  done',
    'fi',
  )
}

/**
 * FRR 8.4 as a router with dynamic neighbors starts no BFD for a connection that arrives while it ends the session before, which is
 * likely if it is busy. Only a new session mends that.
 */
function startBfd(installation: Installation): Step[] {
  const format = '{range ..failingNodes[*]}{.node} {.error}{"\\n"}{end}'
  const failing = kubectl(installation, `get bgppeers.metallb.io -o jsonpath='${format}'`)
  const wait = `for i in $(seq 15); do ${failing} | grep -q . || break; sleep 2; done`
  const pod = `pod -l ${quote(formatSelector(installation.speaker))} --field-selector "spec.nodeName=$node"`
  return [
    step(
      'Wait up to 30 s until no session has an error. The speakers try the port of BFD every 10 s.',
      wait,
    ),
    step(
      'Restart each speaker that gets no BFD packets: a router can miss BFD for a session that follows another one at once.',
      `for node in $(${failing} | awk '/BFD: no packet from the peer/ { print $1 }' | sort -u); do`,
      `  ${kubectl(installation, `delete ${pod}`)}`,
      `  until ${kubectl(installation, `wait --for=condition=Ready ${pod}`)}; do sleep 1; done`,
      'done',
      wait,
    ),
  ]
}

/** Adds the steps that keep frr-k8s during the switch, and remove it at the end. */
export function withFrrK8s(context: PlanContext, { steps, wayBack }: Plan): Plan {
  const { installation } = context
  const annotation = findKeepAnnotation(installation)
  const annotate = (change: string | undefined) =>
    change ? [edit(installation, `annotate --overwrite ${OBJECTS} ${change}`)] : []
  // Helm removes those of the chart. `kubectl apply` does not remove those of the component.
  const deleteRoles = [
    DELETE_ROLE,
    ...(installation.isFromChart
      ? []
      : [kubectl(installation, `delete --ignore-not-found ${BACKEND_ROLES}`)]),
  ]
  const keep = [
    step(
      `Keep frr-k8s during both upgrades${annotation ? '' : ': apply nothing with --prune'}. A later step deletes the objects of this list.`,
      ...listFrrK8s(installation),
      ...annotate(annotation),
    ),
    step(
      'Let each speaker change its routes until it is replaced. The new roles of the two upgrades do not allow that.',
      ...writeFile(context, 'frr-k8s-role.yaml', buildRole(installation)),
      'kubectl apply -f switch/frr-k8s-role.yaml',
    ),
  ]
  const remove = step(
    'Remove frr-k8s, with its CRDs and all objects of these kinds. The condition keeps it while an FRRConfiguration is left: each new speaker deletes that of its node. Delete those of former nodes yourself.',
    'if LEFT=$(kubectl get frrconfigurations.frrk8s.metallb.io -A -o name) && [ -z "$LEFT" ]',
    `then ${kubectl(installation, `delete --ignore-not-found ${OBJECTS}`)}`,
    ...deleteRoles.map((it) => `  ${it}`),
    'else echo "Nothing was removed. Still in use: $LEFT"; fi',
  )
  return {
    steps: [
      ...(context.hasBfd ? [CHECK_ROUTER] : []),
      // The first of these steps creates the folder.
      ...steps.toSpliced(1, 0, ...keep),
      remove,
      ...startBfd(installation),
    ],
    wayBack: [
      ...wayBack,
      step(
        'Undo the preparation of frr-k8s, and delete the roles for it.',
        ...annotate(annotation?.replace(/=.*/, '-')),
        ...deleteRoles,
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
export function restoreEachNode({ installation, option }: PlanContext): Step {
  const deadline =
    option === 'connection-forwarding'
      ? ' Finish all nodes within ten minutes of the first: only so long do the rules of a stopped speaker stay, and keep the open connections.'
      : ''
  const onNode = (verb: string, selector: string) =>
    kubectl(
      installation,
      `${verb} pod -l ${quote(selector)} --field-selector "spec.nodeName=\${NODE:?}"`,
    )
  // A BGPSessionState can be 2 min old, so the loop asks FRR itself.
  const neighbors = `exec "$(${onNode('get', FRR_PODS)} -o name)" -c frr -- vtysh -c 'show bgp vrf all neighbors'`
  const allUp = `awk '/BGP state =/ { all++ } /BGP state = Established/ { up++ } END { exit !(all && up == all) }'`
  return step(
    `For one node after another, set NODE to its name, and replace its speaker. Its FRR restarts, too, since Bellwether may have had the port of BFD. The loop waits until FRR has all sessions of this node, and prints errors until FRR runs. Leave it out if no BGPPeer selects the node. The routes follow a moment later.${deadline}`,
    onNode('delete', formatSelector(installation.speaker)),
    onNode('delete', FRR_PODS),
    `until ${kubectl(installation, neighbors)} | ${allUp}; do sleep 2; done`,
    'sleep 5',
  )
}
