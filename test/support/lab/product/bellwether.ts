/** Bellwether on a lab: installs it as a user does, and reads the state of its programs. */
import { globSync, readFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import type { MemberView } from '../../../../src/core/gossip/view.ts'
import type { GossipThreadView, OwnerView } from '../../../../src/speaker/messages/messages.ts'
import { apiConnectionsRecovered } from '../faults/api-connections.ts'
import type { Lab } from '../lab.ts'
import { FIRST_SEGMENT } from '../network/topology.ts'
import { reading } from '../timing/readings.ts'
import { until } from '../timing/until.ts'

const MANIFESTS = new URL('../../../../manifests/', import.meta.url)

export const NAMESPACE = 'metallb-system'

/**
 * Applies manifests/bellwether.yaml and waits until everything is ready. `preemptDelayS`: hold-down of a node that
 * returns, instead of the default of 30 s.
 */
export async function install(lab: Lab, preemptDelayS?: number): Promise<void> {
  await lab.apply(manifest(preemptDelayS))
  await ready(lab)
}

/** Fast failure detection, which is the default only with connection forwarding. */
export const STEADY_FLAG = '--failure-detection=steady'

/** `install` with the fast failure detection. */
export async function installSteady(lab: Lab, preemptDelayS?: number): Promise<void> {
  await lab.apply(manifest(preemptDelayS, 'bellwether.yaml', [STEADY_FLAG]))
  await ready(lab)
}

/** As README recommends it: with connection forwarding, and without the endpoints of dead nodes. */
export async function installFull(lab: Lab, preemptDelayS?: number): Promise<void> {
  await lab.apply(manifest(preemptDelayS, 'bellwether-full.yaml'))
  await ready(lab)
}

/** Returns a file of manifests/ with that `--preempt-delay`, and further flags of the speaker. */
export function manifest(
  preemptDelayS?: number,
  file = 'bellwether.yaml',
  flags: readonly string[] = [],
): string {
  const text = readFileSync(new URL(file, MANIFESTS), 'utf8')
  const added = preemptDelayS === undefined ? flags : [`--preempt-delay=${preemptDelayS}`, ...flags]
  if (added.length === 0) return text
  const [controller = '', speaker = ''] = text.split(/(?=kind: DaemonSet)/)
  // The first list of arguments is in one line in the plain manifest, and in several in the full one.
  return (
    controller +
    speaker.replace(/args:( \[|\n +- )/, (start, opening: string) => {
      const separator = opening === ' [' ? ', ' : opening
      return `${start}${added.join(separator)}${separator}`
    })
  )
}

/** Waits until all controllers and speakers are ready and of the newest revision. */
export async function ready(lab: Lab): Promise<void> {
  const rollout = (name: string) =>
    lab.kubectl('-n', NAMESPACE, 'rollout', 'status', '--timeout=240s', name)
  await Promise.all([rollout('deployment/controller'), rollout('daemonset/speaker')])
}

/** An IPAddressPool and its L2Advertisement, as in the tutorial. */
export function poolYaml(name: string, addresses: readonly string[], advertisement = name): string {
  return `apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: { name: ${name}, namespace: ${NAMESPACE} }
spec: { addresses: ${JSON.stringify(addresses)} }
---
apiVersion: metallb.io/v1beta1
kind: L2Advertisement
metadata: { name: ${advertisement}, namespace: ${NAMESPACE} }
spec: { ipAddressPools: [${name}] }
`
}

interface Pod {
  readonly metadata: { readonly name: string; readonly deletionTimestamp?: string }
  readonly spec: { readonly nodeName?: string }
  readonly status: { readonly conditions?: readonly { type: string; status: string }[] }
}

async function podObjects(lab: Lab, component: string): Promise<readonly Pod[]> {
  const path = `/api/v1/namespaces/${NAMESPACE}/pods?labelSelector=component%3D${component}`
  return (await lab.get<{ items: readonly Pod[] }>(path)).items
}

/** Returns the names of the pods of a component, by node. */
export async function pods(lab: Lab, component: string): Promise<Map<string, string>> {
  const items = await podObjects(lab, component)
  return new Map(items.map(({ metadata, spec }) => [spec.nodeName ?? '', metadata.name]))
}

/** Waits until each node has exactly one speaker and all of them are ready. */
export async function speakersReady(lab: Lab): Promise<void> {
  const isReady = ({ metadata, status }: Pod) =>
    metadata.deletionTimestamp === undefined &&
    (status.conditions ?? []).some(({ type, status }) => type === 'Ready' && status === 'True')
  await until(
    'all speakers to be ready',
    async () => {
      const items = await podObjects(lab, 'speaker')
      return items.length === lab.nodes.length && items.every(isReady)
    },
    { timeoutMs: 120_000 },
  )
}

export interface SpeakerProcess {
  readonly node: string
  readonly pod: string
  readonly pid: number
}

export async function speakerOn(lab: Lab, node: string): Promise<SpeakerProcess> {
  const pod = (await pods(lab, 'speaker')).get(node)
  if (pod === undefined) throw new Error(`no speaker on ${node}`)
  return { node, pod, pid: await lab.podProcess(node, NAMESPACE, pod, 'speaker') }
}

/** Waits for a leading controller, the holder of the Lease. */
export function leader(lab: Lab): Promise<{ readonly node: string; readonly pod: string }> {
  return until('a leading controller', async () => {
    const lease = `/apis/coordination.k8s.io/v1/namespaces/${NAMESPACE}/leases/bellwether-controller`
    const { spec } = await lab.get<{ spec: { readonly holderIdentity?: string } }>(lease)
    const [pod = ''] = (spec.holderIdentity ?? '').split('_')
    const found = [...(await pods(lab, 'controller'))].find(([, name]) => name === pod)
    return found && { node: found[0], pod }
  })
}

/** Returns whether a member is not in hold-down, and neither are its interfaces and the networks of the first segment. */
const isSettled = ({ state, stable, interfaceStates, serving }: MemberView): boolean =>
  state === 'alive' &&
  stable &&
  interfaceStates?.['*'] === undefined &&
  // Speakers of MetalLB publish no networks.
  FIRST_SEGMENT.every((network) => serving?.networks.includes(network) ?? true)

/** Waits until no speaker sees another one as dead, or in hold-down. */
export async function membersStable(lab: Lab): Promise<void> {
  await until(
    'all speakers to be stable members',
    async () => {
      const views = await Promise.all(lab.nodes.map((node) => debugView(lab, node)))
      return views.every(
        ({ gossip }) => gossip?.members.filter(isSettled).length === lab.nodes.length,
      )
    },
    { timeoutMs: 120_000 },
  )
}

/**
 * Waits until all nodes have recovered from earlier faults. Addresses move to their home nodes at the end of a hold-down,
 * which must not happen in the middle of a test or a measurement.
 */
export async function allStable(lab: Lab): Promise<void> {
  await membersStable(lab)
  await apiConnectionsRecovered(lab)
  // A member that has just become stable takes its addresses a moment later (core/election/members/eligible-members.ts).
  await delay(1000)
}

export interface DebugView {
  readonly owners: readonly OwnerView[]
  readonly gossip: GossipThreadView | null
  readonly bgpForwarding?: { readonly nodes: readonly { node: string; result: string }[] } | null
  readonly allNodes:
    | readonly { readonly ip: string; readonly shares: Readonly<Record<string, number>> }[]
    | null
}

/** Returns `/debug/view` of the speaker on a node. */
export async function debugView(lab: Lab, node: string): Promise<DebugView> {
  const { stdout } = await lab.exec(node, ['curl', '-s', 'http://127.0.0.1:17472/debug/view'])
  return JSON.parse(stdout) as DebugView
}

/** Counts the lines of a log event in the logs of a component on a node. Works without the API server. */
export const countLogged = (lab: Lab, node: string, component: string, event: string): number =>
  findLogged(lab, node, component, event).length

/** Returns the log of a component on a node. Each line begins with its time. */
export function logLines(
  lab: Pick<Lab, 'kubeconfig'>,
  node: string,
  component: string,
): readonly string[] {
  const logs = `${dirname(lab.kubeconfig)}/${node}/podlogs/${NAMESPACE}_*/${component}/*.log`
  return globSync(logs).flatMap((file) => {
    try {
      return readFileSync(file, 'utf8').split('\n')
    } catch {
      // The kubelet has just removed the pod.
      return []
    }
  })
}

/** Returns the fields of these lines. */
export function findLogged(
  lab: Lab,
  node: string,
  component: string,
  event: string,
): readonly Readonly<Record<string, unknown>>[] {
  const lines = logLines(lab, node, component)
  // A restarted container has several files. Each line begins with its time.
  const end = lines.toSorted().slice(-20)
  reading(`the end of the log of the ${component} on ${node}`, end.join('\n'))
  return lines
    .filter((line) => line.includes(`"${event}"`))
    .map((line) => JSON.parse(line.slice(line.indexOf('{'))) as Record<string, unknown>)
}
