/** A switch from MetalLB or back that is under way. Until it ends, much that looks like a fault only needs the next step. */
import { isMetallbImage } from '../../core/cluster-objects/other-programs.ts'
import { readFlag } from '../../core/cluster-objects/pod-flags.ts'
import type { PodObject } from '../../core/cluster-objects/pods.ts'
import { formatList } from '../../core/format-list.ts'
import type { Advice } from '../../core/reasons/advice.ts'
import type { Snapshot } from './snapshot.ts'

export interface SwitchProgress extends Advice {
  /** Nodes with a speaker of MetalLB. */
  readonly metallbNodes: ReadonlySet<string>
}

export const hasOurCommand = ({ args, component }: PodObject): boolean =>
  args.includes(`/app/${component}.js`)

export const usesFrrK8s = ({ args }: Pick<PodObject, 'args'>): boolean =>
  readFlag(args, 'bgp-backend') === 'frr-k8s'

export const hasOnlyMetallb = ({ pods, speakers }: Snapshot): boolean =>
  speakers.size > 0 &&
  [...speakers.values()].every(({ images }) => images.some(isMetallbImage)) &&
  !pods.some(hasOurCommand)

/** The name of a pod is that of its DaemonSet with a suffix. */
const daemonSetOf = ({ name }: PodObject): string => name.slice(0, name.lastIndexOf('-'))

/** Returns undefined also for two DaemonSets in one namespace: these are two load balancers. */
export function findSwitch({ pods }: Pick<Snapshot, 'pods'>): SwitchProgress | undefined {
  const speakers = pods.filter(({ component }) => component === 'speaker')
  if (new Set(speakers.map(daemonSetOf)).size !== 1) return undefined
  if (!pods.some(hasOurCommand)) return undefined
  const runsOurs = speakers.some(hasOurCommand)
  // An image from a mirror can have any name.
  const isMetallb = (pod: PodObject) =>
    !hasOurCommand(pod) &&
    (pod.images.some(isMetallbImage) || (runsOurs && pod.component === 'speaker'))
  const metallbNodes = speakers.filter(isMetallb).map(({ node }) => node)
  const frrNodes = speakers.filter(usesFrrK8s).map(({ node }) => node)
  const progress = (state: string): SwitchProgress => ({
    text: `a switch is under way: ${state}`,
    remedy:
      'run the next of the steps that preflight has printed, for the switch or for the way back',
    metallbNodes: new Set(metallbNodes),
  })
  if (metallbNodes.length > 0) {
    return progress(`MetalLB's speakers run on ${formatList(metallbNodes)}`)
  }
  // The pod of a failed node stays until that node returns.
  if (pods.some((it) => it.ready && isMetallb(it))) return progress("MetalLB's controller runs")
  if (frrNodes.length === 0 || frrNodes.length === speakers.length) return undefined
  return progress(`frr-k8s has the BGP sessions of ${formatList(frrNodes)}`)
}
