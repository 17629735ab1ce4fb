/** `preflight`: checks a cluster with MetalLB, and returns the steps of its switch to Bellwether. */
import { isMetallbImage } from '../../../core/cluster-objects/other-programs.ts'
import type { ConfigObjects } from '../../../core/config/parse/config.ts'
import { checkDaemons } from '../../../report/doctor/bgp-daemon-checks.ts'
import { checkBgpSettings } from '../../../report/doctor/bgp-settings-check.ts'
import { findBypassingProxy } from '../../../report/doctor/bypassing-proxy.ts'
import { formatDoctor } from '../../../report/doctor/doctor.ts'
import {
  checkKubernetesVersion,
  checkOtherLoadBalancers,
} from '../../../report/doctor/environment-checks.ts'
import type { EnvironmentObjects } from '../../../report/doctor/environment.ts'
import { checkKubeProxy } from '../../../report/doctor/kube-proxy-check.ts'
import { error, listFindings, ok } from '../../../report/findings.ts'
import type { NamedFinding } from '../../../report/findings.ts'
import { mapResult } from '../../../report/snapshot/read-result.ts'
import { SnapshotIndex } from '../../../report/snapshot/snapshot-index.ts'
import type { Snapshot } from '../../../report/snapshot/snapshot.ts'
import { findSwitch, usesFrrK8s } from '../../../report/snapshot/switch-progress.ts'
import { code, heading, paragraph } from '../../../report/text/text.ts'
import type { StyledText } from '../../../report/text/text.ts'
import { checkFrrK8s, findRefusedPeer } from './frr-k8s-checks.ts'
import type { SessionStates } from './frr-k8s-checks.ts'
import { canKeepFrrK8s } from './frr-k8s-steps.ts'
import {
  carriesBothFamilies,
  checkBundledFrrK8s,
  checkInstallation,
  checkKernels,
  findOldKernels,
  offerSingleNode,
} from './installation-checks.ts'
import type { Installation } from './installation.ts'
import { checkK0s } from './k0s-steps.ts'
import { checkInstaller } from './k3s-steps.ts'
import {
  checkLocalServices,
  checkObjects,
  checkServices,
  checkSessions,
  forecastServices,
  forecastSessions,
} from './object-checks.ts'
import type { NodeForecast, ServiceForecast } from './object-checks.ts'
import { choosePlan, findObstacle } from './plan.ts'
import { checkSettings } from './settings-checks.ts'
import { checkAnnouncements } from './silenced-addresses.ts'
import type { MetallbFacts } from './silenced-addresses.ts'
import { locateManual } from './sources.ts'
import type { Plan, PlanContext, Step } from './steps.ts'

export interface PreflightInput extends Omit<
  PlanContext,
  'option' | 'bypassingProxy' | 'keepsFrrK8s' | 'hasBfd'
> {
  readonly snapshot: Snapshot
  readonly environment: EnvironmentObjects
  readonly objects: ConfigObjects
  readonly nodes: readonly unknown[]
  readonly endpointSlices: MetallbFacts['endpointSlices']
  /** The kind of MetalLB 0.13. */
  readonly hasAddressPools: boolean
  /** The BGPSessionStates of frr-k8s. */
  readonly sessionStates: SessionStates
}

/** The steps are empty if no safe way is known. */
export interface PreflightReport extends Plan {
  readonly installation?: Pick<Installation, 'namespace' | 'version' | 'mode' | 'tool' | 'release'>
  readonly checks: readonly NamedFinding[]
  readonly services: readonly ServiceForecast[]
  readonly nodes: readonly NodeForecast[]
  /** The file of the release that contains the folder docs. */
  readonly manual?: string | undefined
}

export const onlyChecks = (checks: readonly NamedFinding[]): PreflightReport => ({
  checks,
  services: [],
  nodes: [],
  steps: [],
  wayBack: [],
})

/** Checks a cluster whose switch has begun or ended. It has no steps: they depend on the settings of MetalLB. */
function checkProgress({ installation, snapshot, sessionStates }: PreflightInput): PreflightReport {
  const progress = findSwitch(snapshot)
  // An error, since the steps take a pass as the signal for the second upgrade.
  if (progress) return onlyChecks(listFindings({ switch: error(progress.text, progress.remedy) }))
  const replaced = `Bellwether has replaced it in namespace ${installation.namespace}`
  if (!installation.frrK8s || ![...snapshot.speakers.values()].some(usesFrrK8s)) {
    const text = `${replaced}: see kubectl bellwether doctor, and docs/migration.md for the way back`
    return onlyChecks(listFindings({ MetalLB: ok(text) }))
  }
  const text = `${replaced}, and frr-k8s still has the BGP sessions. Unless you keep it, a switch is under way: the second upgrade is next`
  return onlyChecks(
    listFindings({ MetalLB: ok(text), ...checkFrrK8s(installation, snapshot, sessionStates) }),
  )
}

export function runPreflight(input: PreflightInput): PreflightReport {
  if (input.installation.speaker.isBellwether || findSwitch(input.snapshot))
    return checkProgress(input)
  const { installation, snapshot, environment, objects, hasAddressPools } = input
  const { namespace, version, mode, tool, release, hasGossip, hasWanConfig } = installation
  const services = forecastServices(snapshot)
  const nodes = forecastSessions(snapshot, objects)
  const oldKernels = findOldKernels(input.nodes)
  // As for the chart, a BGPPeer counts even if it selects no node.
  const hasPeers = Boolean(objects.bgpPeers?.length)
  const keepsFrrK8s = hasPeers && canKeepFrrK8s(installation)
  const hasBfd = snapshot.bgp.peers.some(({ spec }) => spec.bfdProfile)
  const obstacle =
    findObstacle(installation, { hasPeers, hasAddressPools }) ??
    (keepsFrrK8s ? findRefusedPeer(installation, snapshot, objects) : undefined)
  const bypassingProxy = findBypassingProxy(environment)
  const possible = oldKernels.length > 0 || bypassingProxy ? 'patient' : 'connection-forwarding'
  const option = hasGossip && !hasWanConfig ? possible : undefined
  const workloads = mapResult(environment.workloads, (all) =>
    all.filter((it) => it.namespace !== namespace || !it.images.some(isMetallbImage)),
  )
  const checks = listFindings({
    MetalLB: ok(
      `${version ?? 'unknown version'} in namespace ${namespace}, mode ${mode}, managed by ${tool}${release ? ` as release ${release}` : ''}`,
    ),
    configuration: checkObjects(snapshot, objects),
    addresses: checkServices(services),
    announcements: checkAnnouncements(snapshot, {
      endpointSlices: input.endpointSlices,
      carriesBothFamilies: carriesBothFamilies(installation),
    }),
    'policy Local': checkLocalServices(snapshot),
    'BGP sessions': checkSessions(
      snapshot,
      nodes,
      keepsFrrK8s && option === 'connection-forwarding',
    ),
    ...(keepsFrrK8s && checkFrrK8s(installation, snapshot, input.sessionStates)),
    'BGP settings': checkBgpSettings(snapshot.bgp.peers, false),
    'other BGP daemons': checkDaemons(snapshot, environment, mode !== 'native'),
    ...checkInstallation(installation, snapshot),
    installer: checkInstaller(installation),
    k0s: checkK0s(installation),
    ...checkSettings(installation, environment, hasPeers),
    'frr-k8s': checkBundledFrrK8s(installation, snapshot, environment, keepsFrrK8s),
    Kubernetes: checkKubernetesVersion(environment),
    kernels: checkKernels(oldKernels),
    'single node': offerSingleNode(input.nodes.length),
    'kube-proxy': checkKubeProxy(environment, new SnapshotIndex(snapshot)),
    'other load balancers': checkOtherLoadBalancers({ ...environment, workloads }, namespace),
    steps: obstacle,
  })
  return {
    installation: { namespace, version, mode, tool, release },
    ...onlyChecks(checks),
    services,
    nodes,
    manual: locateManual(input),
    ...(!obstacle && choosePlan({ ...input, option, bypassingProxy, keepsFrrK8s, hasBfd })),
  }
}

const formatSteps = (title: string, steps: readonly Step[]): StyledText => [
  steps.length > 0 && heading(title),
  ...steps.flatMap(({ text, commands }, i) => [
    paragraph(`${i + 1}. ${text}`),
    commands.length > 0 && code(commands),
  ]),
]

export function formatPreflight({ checks, steps, wayBack, manual }: PreflightReport): StyledText {
  const failed = new Set(checks.filter(({ status }) => status === 'error').map(({ name }) => name))
  // The steps push the checks off the screen.
  const reminder = `Not ready for the switch. See the errors at the top: ${[...failed].join(', ')}`
  return [
    ...formatDoctor(checks),
    manual !== undefined && paragraph(`Pages such as docs/migration.md are in ${manual}`),
    ...formatSteps('Steps', steps),
    ...formatSteps('The way back (save it: preflight needs a running MetalLB)', wayBack),
    steps.length > 0 && failed.size > 0 && paragraph({ style: 'error', text: reminder }),
  ]
}
