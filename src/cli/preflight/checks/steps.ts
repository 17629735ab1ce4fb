/** Steps of a switch, and those that all tools have in common. */
import { LEASE_NAME } from '../../../core/leader-election/lease-state.ts'
import { quote } from '../../../report/text/shell.ts'
import type { Installation } from './installation.ts'
import { formatSelector } from './program.ts'

export interface Step {
  readonly text: string
  /** Lines for a POSIX shell. Empty: the text says all. */
  readonly commands: readonly string[]
}

export interface Plan {
  readonly steps: readonly Step[]
  readonly wayBack: readonly Step[]
}

/** What protects open connections when a node stalls. Neither works without Bellwether's failure detector. */
type StallOption = 'connection-forwarding' | 'patient' | undefined

/** Where a release is. `make tag` and `make release` write it to cli/published.json. */
export interface Publication {
  /** Host and path of the image and the charts. */
  readonly registry: string
  /** Folder with the other files. Empty: users get them in another way. */
  readonly url: string
}

export interface PlanContext {
  readonly installation: Installation
  readonly option: StallOption
  /** The replacement of kube-proxy with which connection forwarding would have no effect. */
  readonly bypassingProxy: string | undefined
  /** The BGP sessions are in an frr-k8s that came with MetalLB, so the switch has two upgrades (frr-k8s-steps.ts). */
  readonly keepsFrrK8s: boolean
  /** A BGPPeer has a `bfdProfile`. */
  readonly hasBfd: boolean
  /** Of Bellwether. */
  readonly version: string
  /** Undefined: this plugin is from no release. */
  readonly published: Publication | undefined
  readonly toYaml: (value: object) => string
}

export const step = (text: string, ...commands: readonly string[]): Step => ({ text, commands })

export const kubectl = ({ namespace }: { readonly namespace: string }, words: string): string =>
  `kubectl -n ${namespace} ${words}`

/** Returns the lines that write a file in `switch`. The shell expands only the variables of the steps. */
export function writeFile({ toYaml }: PlanContext, name: string, content: object): string[] {
  const text = toYaml(content)
    .replaceAll(/[\\`]|\$(?!\{(?:IMAGE|TAG|CHARTS|CHARTS#oci:\/\/)\})/g, '\\$&')
    // A tag can look like a number.
    .replaceAll(': ${TAG}', ': "${TAG}"')
  return [`cat > switch/${name} <<EOF`, ...text.trimEnd().split('\n'), 'EOF']
}

/** The file with an object for the way back. One folder can switch several clusters. */
export const savedFile = ({ speaker }: Installation, name = 'metallb'): string =>
  `switch/${name}-${speaker.uid.slice(0, 8)}.json`

/** Saves the output of `command`. A repeated step keeps the state from before the switch. */
export const saveOnce = (installation: Installation, command: string, name?: string): string =>
  `test -s ${savedFile(installation, name)} || ${command} > ${savedFile(installation, name)}`

/** Returns the sentences about stalls. `setPatient`: how to set `patient` instead of connection forwarding. */
export function describeOptions(
  { option, bypassingProxy }: PlanContext,
  setPatient: string,
): string {
  if (option === undefined) return ''
  const patient = 'a node that stalls for up to 4 s keeps its addresses, and a failover takes 5 s'
  const cause = bypassingProxy
    ? ` Expect open connections to break when an address moves: ${bypassingProxy} has replaced kube-proxy.`
    : ''
  return option === 'patient'
    ? ` They set the failure detection to patient: ${patient}.${cause}`
    : ` They enable connection forwarding, so that open connections survive when an address moves, and let a cordoned node hand its layer 2 addresses over. Forwarding adds a container with NET_ADMIN to each node, which writes nftables rules, and nodes pass packets of clients to each other. If you do not want that, ${setPatient}: ${patient}.`
}

export const waitForPods = (installation: Installation): Step =>
  step(
    'Wait until all pods are replaced.',
    kubectl(installation, `rollout status deployment/${installation.controller.name}`),
    kubectl(installation, `rollout status daemonset/${installation.speaker.name}`),
  )

/** Returns the last step, which names the features that are still off. */
export function checkResult({ option, installation, bypassingProxy }: PlanContext): Step {
  const edit = installation.isFromChart
    ? 'add the value deadNodes: protect'
    : 'add manifests/dead-nodes to the components'
  const forwarding =
    option === 'connection-forwarding'
      ? ''
      : bypassingProxy
        ? ` Leave connection forwarding off: it does not work with ${bypassingProxy} (docs/platforms.md#without-kube-proxy).`
        : ' Connection forwarding is off, so open connections break when their address moves (docs/open-connections.md).'
  const remedy = option
    ? ` To stop this within seconds, ${edit}. The controller then marks these pods as not ready, and each node runs the container with NET_ADMIN`
    : " Both need Bellwether's failure detection"
  return step(
    `Check the result.${forwarding} The protection against dead nodes is still off, so new connections go to the pods of a failed node for about a minute.${remedy} (docs/node-failure.md).`,
    // The first leader waits until MetalLB's controller has ended, which can outlast both rollouts.
    kubectl(installation, `wait --for=create lease/${LEASE_NAME} --timeout=2m`),
    'kubectl bellwether doctor',
  )
}

export const STOP_CONTROLLERS =
  "If you have added annotations of bellwether.io, first see docs/migration.md#roll-back. Stop Bellwether's controllers: MetalLB's would not wait for them."

/** Returns the arguments of kubectl. They leave out ended pods, which a Deployment keeps after the graceful shutdown of a node. */
export const waitForDeletion = (selector: string): string =>
  `wait --for=delete pod -l ${quote(selector)} --field-selector 'status.phase!=Succeeded,status.phase!=Failed' --timeout=5m`

export const waitForStop = (installation: Installation): string[] => [
  kubectl(installation, waitForDeletion(formatSelector(installation.controller))),
  kubectl(installation, `delete --ignore-not-found lease/${LEASE_NAME}`),
]
