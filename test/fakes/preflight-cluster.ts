/** Runs `preflight` on a healthy cluster with MetalLB, and the changes of a test. */
import assert from 'node:assert/strict'
import { stringify } from 'yaml'
import { metallbWorkload } from './metallb-workloads.ts'
import type { WorkloadChanges } from './metallb-workloads.ts'
import { healthy, healthyObjects } from './snapshot.ts'
import type { Obj } from './snapshot.ts'
import type { EnvironmentObjects } from '../../src/report/doctor/environment.ts'
import { renderText } from '../../src/report/text/text.ts'
import type { SessionStates } from '../../src/cli/preflight/checks/frr-k8s-checks.ts'
import { describeInstallation } from '../../src/cli/preflight/checks/installation.ts'
import type { InstallationObjects } from '../../src/cli/preflight/checks/installation.ts'
import { formatPreflight, runPreflight } from '../../src/cli/preflight/checks/preflight.ts'
import { parseProgram } from '../../src/cli/preflight/checks/program.ts'
import type { Publication } from '../../src/cli/preflight/checks/steps.ts'

export const CALICO_ROUTER = '10.9.9.1'

export interface Case extends WorkloadChanges {
  readonly others?: Partial<InstallationObjects>
  readonly parts?: Readonly<
    Partial<Record<'services' | 'bgpPeers' | 'endpointSlices', readonly Obj[]>>
  >
  readonly pods?: readonly Obj[]
  readonly sessionStates?: SessionStates
  readonly published?: Publication
  readonly crds?: EnvironmentObjects['crds']
  readonly kernelVersion?: string
  readonly proxyMode?: string
  readonly cilium?: Readonly<Record<string, string>>
  readonly workloads?: EnvironmentObjects['workloads']
  readonly frr?: EnvironmentObjects['frrConfigurations']
}

export function run({
  others,
  parts,
  pods = [],
  sessionStates = { value: [] },
  frr,
  crds,
  cilium,
  workloads,
  published,
  kernelVersion = '6.1.0',
  proxyMode = '',
  ...changes
}: Case = {}) {
  const [controller, speaker] = (['controller', 'speaker'] as const).map((it) =>
    parseProgram(it, metallbWorkload(it, changes)),
  )
  assert.ok(controller && speaker)
  const [none, absent] = [{ value: [] }, { value: undefined }]
  const report = runPreflight({
    installation: describeInstallation({
      controller,
      speaker,
      workloads: [],
      pools: [],
      excluded: absent,
      ...others,
    }),
    snapshot: healthy({ ...parts, pods, views: {} }),
    environment: {
      kubernetes: { value: 'v1.34.0' },
      kubeProxy: { value: { mode: proxyMode, strictARP: false } },
      workloads: workloads ?? none,
      crds: crds ?? none,
      webhooks: none,
      mutatingWebhooks: none,
      pluginObjects: none,
      pluginPeers: {
        value: [
          { plugin: 'Calico', object: 'BGPPeer tor', address: CALICO_ROUTER, isOnAllNodes: true },
        ],
      },
      frrConfigurations: frr ?? none,
      legacyConfig: absent,
      ciliumConfig: { value: cilium },
    },
    objects: {
      pools: healthyObjects().pools as Obj[],
      l2Advertisements: [],
      bgpPeers: parts?.bgpPeers,
    },
    nodes: [{ metadata: { name: 'w1' }, status: { nodeInfo: { kernelVersion } } }],
    endpointSlices: { value: healthyObjects(parts).endpointSlices as Obj[] },
    sessionStates,
    hasAddressPools: false,
    version: '1.2.3',
    published,
    toYaml: (value) => stringify(value),
  })
  const failed = report.checks
    .filter(({ status, remark }) => status !== 'ok' && !remark)
    .map((it) => `${it.status} ${it.name}`)
  return { ...report, failed, text: renderText(formatPreflight(report)) }
}
