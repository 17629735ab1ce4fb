/** `preflight`: reads a cluster with MetalLB, or files. It only gets and lists objects, and no Secrets. */
import { stringify } from 'yaml'
import manifest from '../../../package.json' with { type: 'json' }
import { KUBECTL_YAML } from '../../adapters/yaml.ts'
import type { Resource } from '../../ports/cluster.ts'
import {
  ADDRESS_POOLS,
  BFD_PROFILES,
  BGP_ADVERTISEMENTS,
  BGP_PEERS,
  BGP_SESSION_STATES,
  COMMUNITIES,
  DAEMON_SETS,
  DEPLOYMENTS,
  ENDPOINT_SLICES,
  HELM_CHARTS,
  HELM_RELEASES,
  IP_ADDRESS_POOLS,
  K0S_CHARTS,
  L2_ADVERTISEMENTS,
  NODES,
} from '../../ports/resources.ts'
import { formatFileFindings } from './checks/file-findings.ts'
import { FLUX_HELM, describeInstallation, parseHelmRelease } from './checks/installation.ts'
import type { InstallationObjects } from './checks/installation.ts'
import { formatPreflight, onlyChecks, runPreflight } from './checks/preflight.ts'
import type { PreflightReport } from './checks/preflight.ts'
import { parseProgram } from './checks/program.ts'
import type { Program } from './checks/program.ts'
import { mapResult } from '../../report/snapshot/read-result.ts'
import { describePermission, requireAll, resolveAll, tryList, tryRead } from '../api-reads.ts'
import type { Options } from '../arguments.ts'
import type { CommandResult } from '../command-result.ts'
import type { Connection } from '../connection.ts'
import { CliError, EXIT_OK, EXIT_PROBLEM, EXIT_USAGE } from '../exit-codes.ts'
import { connectToInstallation } from '../find-installation.ts'
import published from '../published.json' with { type: 'json' }
import { readConfigMap, readEnvironmentObjects } from '../read-environment.ts'
import { takeSnapshot } from '../take-snapshot.ts'
import { checkFiles } from './files.ts'

export async function preflight(options: Options): Promise<CommandResult> {
  const hasFiles = options.filenames.length > 0
  const report = hasFiles
    ? onlyChecks(await checkFiles(options))
    : await checkCluster(await connectToInstallation(options))
  const hasError = report.checks.some(
    ({ status, remark }) =>
      status === 'error' || (options.strict && status === 'warning' && !remark),
  )
  return {
    data: report,
    text: hasFiles ? formatFileFindings(report.checks) : formatPreflight(report),
    exitCode: hasError ? EXIT_PROBLEM : EXIT_OK,
  }
}

async function checkCluster(connection: Connection): Promise<PreflightReport> {
  const { cluster, metallbNamespace: namespace } = connection
  const list = async (resource: Resource) =>
    requireAll([await tryList(cluster, resource, resource.namespaced ? { namespace } : {})]).flat()
  const [daemonSets, deployments] = await Promise.all([list(DAEMON_SETS), list(DEPLOYMENTS)])
  const speakers = daemonSets.flatMap((it) => parseProgram('speaker', it) ?? [])
  const [controller] = deployments.flatMap((it) => parseProgram('controller', it) ?? [])
  const [speaker] = speakers
  if (!speaker || !controller || speakers.length > 1) {
    const found = [controller ?? [], speakers]
      .flat()
      .map(({ name }) => name)
      .join(', ')
    const message = `expected the controller and one DaemonSet of MetalLB in namespace ${namespace}, got ${found || 'neither'}: check --context and --metallb-namespace, or see docs/install.md`
    throw new CliError(EXIT_USAGE, message)
  }
  const { helmRelease, helmCharts, k0sCharts, excluded, addressPools, ...input } = await resolveAll(
    {
      snapshot: takeSnapshot(connection, false, [
        'services',
        'pools',
        'nodes',
        'namespaces',
        'pods',
      ]),
      environment: readEnvironmentObjects(connection),
      objects: resolveAll({
        pools: list(IP_ADDRESS_POOLS),
        l2Advertisements: list(L2_ADVERTISEMENTS),
        bgpPeers: list(BGP_PEERS),
        bgpAdvertisements: list(BGP_ADVERTISEMENTS),
        bfdProfiles: list(BFD_PROFILES),
        communities: list(COMMUNITIES),
      }),
      nodes: list(NODES),
      endpointSlices: tryList(cluster, ENDPOINT_SLICES),
      addressPools: tryList(cluster, ADDRESS_POOLS, { namespace }),
      sessionStates: tryList(cluster, BGP_SESSION_STATES, { namespace }),
      helmRelease: readHelmRelease(connection, speaker),
      helmCharts: tryList(cluster, HELM_CHARTS),
      k0sCharts: tryList(cluster, K0S_CHARTS),
      excluded: readConfigMap(connection, 'metallb-excludel2', namespace),
    },
  )
  const workloads = [...daemonSets, ...deployments]
  const { pools } = input.objects
  return runPreflight({
    ...input,
    installation: describeInstallation({
      controller,
      speaker,
      workloads,
      pools,
      helmRelease,
      helmCharts,
      k0sCharts,
      kubernetes: input.environment.kubernetes.value,
      excluded,
    }),
    hasAddressPools: Boolean(addressPools.value?.length),
    version: manifest.version,
    published: published.registry ? published : undefined,
    toYaml: (value) =>
      stringify(value, { ...KUBECTL_YAML, aliasDuplicateObjects: false, lineWidth: 0 }),
  })
}

async function readHelmRelease(
  { cluster }: Connection,
  { labels }: Program,
): Promise<InstallationObjects['helmRelease']> {
  const [name, namespace] = [labels[`${FLUX_HELM}/name`], labels[`${FLUX_HELM}/namespace`]]
  if (name === undefined || namespace === undefined) return undefined
  for (const resource of HELM_RELEASES) {
    const permission = describePermission('get', resource, namespace, name)
    const result = await tryRead(permission, () => cluster.get(resource, { namespace, name }))
    if (result.unavailable !== undefined || result.value) return mapResult(result, parseHelmRelease)
  }
  return { value: undefined }
}
