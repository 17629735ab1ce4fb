/** States of MetalLB and of the nodes in which the switch would do harm. */
import * as z from 'zod'
import { formatList } from '../../../core/format-list.ts'
import { EXCLUDE_LABEL } from '../../../core/election/candidates/selected-nodes.ts'
import { frrConfigurationName } from '../../../core/frr-k8s/objects.ts'
import type { EnvironmentObjects } from '../../../report/doctor/environment.ts'
import { asRemark, error, ok, unknown, warning } from '../../../report/findings.ts'
import type { Checks, Findings } from '../../../report/findings.ts'
import type { Snapshot } from '../../../report/snapshot/snapshot.ts'
import { isOlder } from './installation.ts'
import type { Installation } from './installation.ts'
import { MIN_VERSION, removesFrrK8s } from './plan.ts'

export const checkInstallation = (installation: Installation, snapshot: Snapshot): Checks => ({
  version: checkVersion(installation, snapshot),
  rollout: checkRollout(installation, snapshot),
  gossip: checkGossip(installation),
  FRR: checkFrr(installation, snapshot),
  MicroK8s: snapshot.nodes.some(({ labels }) => 'microk8s.io/cluster' in labels)
    ? warning(
        'microk8s disable metallb deletes all pools, also after the switch',
        'let the add-on stay enabled',
      )
    : undefined,
})

function checkVersion({ version, speaker }: Installation, { nodes }: Snapshot): Findings {
  if (!version)
    return unknown(`${speaker.main.image} names none; the steps need ${MIN_VERSION} or newer`)
  if (!isOlder(version, MIN_VERSION)) return undefined
  const tooOld = error(
    `speakers of ${version} and of Bellwether would not agree on the owners`,
    'upgrade MetalLB first',
  )
  const excluded = nodes.filter(({ labels }) => EXCLUDE_LABEL in labels).map(({ name }) => name)
  if (excluded.length === 0) return tooOld
  return [
    tooOld,
    warning(
      `later versions announce nothing from ${formatList(excluded)}`,
      `remove the label ${EXCLUDE_LABEL} from those that must announce`,
    ),
  ]
}

function checkRollout({ speaker }: Installation, { speakers }: Snapshot): Findings {
  const unfinished = [...speakers.values()].filter(
    (it) => !it.ready || !it.images.includes(speaker.main.image),
  )
  if (unfinished.length > 0) {
    const nodes = formatList(unfinished.map(({ node }) => node))
    return warning(
      `the speakers on ${nodes} are not ready, or have another image`,
      'wait for the end of the rollout, or repair them',
    )
  }
  if (speaker.updateStrategy !== 'OnDelete') return undefined
  return warning(
    'with OnDelete, the steps may replace no speaker',
    'see docs/migration.md#migrate-a-node',
  )
}

function checkGossip({ hasGossip, hasWanConfig }: Installation): Findings {
  if (!hasGossip) {
    return warning(
      'memberlist is off: the layer 2 addresses of a node do not work while its speaker is replaced, and the steps omit connection forwarding',
      'let MetalLB use memberlist first, or switch at a quiet time',
    )
  }
  if (!hasWanConfig) return undefined
  return warning(
    "--ml-wan-config keeps MetalLB's failure detection, so the steps omit connection forwarding",
    'remove the flag after the switch, unless the nodes are far apart',
  )
}

/** Returns whether each BGP session of MetalLB carries the routes of both families. */
export const carriesBothFamilies = ({ mode, version }: Installation): boolean =>
  mode !== 'native' && isOlder(version, '0.15')

function checkFrr(installation: Installation, { bgp, config }: Snapshot): Findings {
  const { mode } = installation
  if (mode === 'native' || bgp.peers.length === 0) return undefined
  const hasIpv6 = [...config.pools.values()].some(({ ranges }) =>
    ranges.some((it) => it.family === 6),
  )
  const differences = [
    'bgpextras and other FRRConfigurations no longer apply to these sessions',
    'the default of holdTime is 90 s',
    ...(mode === 'frr-k8s' ? ['sourceAddress and localASN take effect'] : []),
    ...(hasIpv6 && carriesBothFamilies(installation)
      ? ['both families over one session need dualStackAddressFamily']
      : []),
  ]
  return warning(
    `the speakers replace FRR: ${differences.join('; ')}`,
    'see docs/migration.md#metallb-with-frr',
  )
}

/** frr-k8s can have sessions without any BGPPeer. */
export function checkBundledFrrK8s(
  installation: Installation,
  { nodes }: Snapshot,
  { frrConfigurations }: EnvironmentObjects,
  isKept: boolean,
): Findings {
  if (!isKept && !removesFrrK8s(installation)) return undefined
  const loss = isKept
    ? 'frr-k8s would stay, and block BFD and the sessions with its routers, because of your own FRRConfigurations'
    : `${installation.tool} would remove frr-k8s, and with it the BGP sessions of your own FRRConfigurations`
  const remedy = isKept
    ? 'delete them if they are unused, or keep frr-k8s, and stop after the first upgrade: see docs/migration.md#metallb-with-frr'
    : 'install frr-k8s by itself in another namespace, in a maintenance window, and save these objects first; or delete them if they are unused'
  if (frrConfigurations.unavailable !== undefined)
    return warning(`${loss}, if you have any: ${frrConfigurations.unavailable}`, remedy)
  const ofSpeakers = new Set(nodes.map(({ name }) => frrConfigurationName(name)))
  const own = frrConfigurations.value.filter(({ name }) => !ofSpeakers.has(name))
  if (own.length === 0) return undefined
  return error(`${loss}: ${formatList(own.map((it) => `${it.namespace}/${it.name}`))}`, remedy)
}

const MIN_KERNEL = '5.10'
const withKernel = z.object({
  metadata: z.object({ name: z.string() }),
  status: z.object({ nodeInfo: z.object({ kernelVersion: z.string() }) }),
})

/** Returns `w1 (4.18.0)` for each node whose kernel cannot forward connections. */
export const findOldKernels = (nodes: readonly unknown[]): string[] =>
  nodes
    .flatMap((node) => withKernel.safeParse(node).data ?? [])
    .filter(({ status }) => isOlder(status.nodeInfo.kernelVersion, MIN_KERNEL))
    .map(({ metadata, status }) => `${metadata.name} (${status.nodeInfo.kernelVersion})`)

export const checkKernels = (old: readonly string[]): Findings =>
  old.length === 0
    ? ok(`none is older than Linux ${MIN_KERNEL}`)
    : warning(
        `too old for connection forwarding, so the steps omit it: ${formatList(old)}`,
        `upgrade to Linux ${MIN_KERNEL} or newer`,
      )

/** The steps are the same for all sizes, so that their way back is, too. */
export const offerSingleNode = (nodeCount: number): Findings =>
  nodeCount === 1
    ? asRemark(
        warning(
          'one node has no failover, so the second controller and connection forwarding are of little use',
          'change to the settings of docs/single-node.md after the switch: they need less memory, but addresses answer no pings, and have no egress',
        ),
      )
    : undefined
