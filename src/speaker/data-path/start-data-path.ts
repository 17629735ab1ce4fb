/** Starts the clients of the connection filter, and connects them with kube-proxy's state and the other parts of the speaker. */
import type { ConnectionFilter } from '../../adapters/http/connection-filter.ts'
import { FailureLog } from '../../adapters/process/failure-log.ts'
import { findClusterNetworks } from '../../core/data-path/egress.ts'
import type { OwnAddressesInput } from '../../core/data-path/plan-own-addresses.ts'
import { findAllNodesIps, mayBeShared } from '../../core/data-path/all-nodes-candidates.ts'
import { KUBE_PROXY_PORT, NOT_RESPONDING, REPLACED } from '../../core/diagnosis/kube-proxy.ts'
import type { KubeProxy } from '../../core/diagnosis/kube-proxy.ts'
import { DETECTOR_PROFILES } from '../../core/failure-detector/detector-profiles.ts'
import { formatIp } from '../../core/net/ip.ts'
import type { SpeakerDeps } from '../deps.ts'
import type { Diagnosis } from '../diagnostics/diagnosis.ts'
import { monitorKubeProxy } from '../diagnostics/kube-proxy-monitor.ts'
import type { ReportServing } from '../diagnostics/serving-reporter.ts'
import type { CandidateTable } from '../kubernetes/candidate-table.ts'
import type { OwnerTable } from '../kubernetes/owner-table.ts'
import type { RecordEvent } from '../kubernetes/service-reporter.ts'
import { FilterClient } from '../node-failure/filter-client.ts'
import { EgressServices } from './egress-services.ts'
import type { EgressServicesDeps } from './egress-services.ts'
import { ForwardingClient } from './forwarding-client.ts'
import type { ForwardingClientDeps } from './forwarding-client.ts'
import { sendOwnAddresses } from './own-address-client.ts'
import { AllNodesAddresses } from './all-nodes-addresses.ts'

const PROXY_TIMEOUT_MS = 5000
const PROBE_TIMEOUT_MS = 500
const RETRY_MS = 1000
/** A firewall may block the gossip port of a live node. */
const KUBELET_PORT = 10250
const FORWARDING_OFF =
  'connection forwarding is off. Install manifests/bellwether-full.yaml, or set connectionForwarding in the chart'

export interface DataPath {
  readonly kubeProxy: KubeProxy
  /** Undefined without `--dead-nodes=protect` or the connection filter. */
  readonly filterClient: FilterClient | undefined
  /** Undefined: connection forwarding is off. */
  readonly forwardingClient: ForwardingClient | undefined
  /** Undefined: the connection filter does not run. */
  readonly updateOwnAddresses: (() => void) | undefined
  readonly allNodesAddresses: AllNodesAddresses
  readonly egress: EgressServices
}

export interface DataPathContext {
  readonly table: CandidateTable
  readonly diagnosis: Diagnosis
  readonly reportServing: ReportServing
  readonly owners: Pick<OwnerTable, 'ofService'>
  readonly recordEvent: RecordEvent
  readonly findAnnounced: () => Pick<OwnAddressesInput, 'announced' | 'routes'>
  /** Of layer 2 alone. */
  readonly findOwned: EgressServicesDeps['findAnnounced']
}

export function startDataPath(deps: SpeakerDeps, context: DataPathContext): DataPath {
  const { clock, host, options, threads } = deps
  const { diagnosis, reportServing } = context
  const socketPath = options.connectionFilter
  const filter = socketPath === '' ? undefined : host.connectionFilter(socketPath)
  let canForward: boolean | undefined
  const updateAllNodesReady = () => {
    const isProxied = kubeProxy.state !== REPLACED && kubeProxy.state !== NOT_RESPONDING
    if (canForward !== undefined) allNodesAddresses.setAllNodesReady(canForward && isProxied)
  }
  const kubeProxy = monitorKubeProxy({
    clock,
    fetchMode: () => host.fetchProxyMode(KUBE_PROXY_PORT, PROXY_TIMEOUT_MS, socketPath),
    onChange(state) {
      const detail = state === NOT_RESPONDING ? '' : undefined
      diagnosis.setProblem('KubeProxyNotResponding', detail, options.node)
      reportServing({ isProxyHanging: kubeProxy.isHanging })
      threads.toPacket({ kind: 'kubeProxy', isReplaced: state === REPLACED })
      updateAllNodesReady()
    },
  })
  const filterClient = filter && startFilterClient(deps, context, filter)
  const forwardingClient = startForwarding(deps, context.table, filter, {
    onPrepared: () => threads.toGossip({ kind: 'prepared' }),
    onProblem: (detail) => diagnosis.setProblem('ConnectionForwardingInactive', detail),
    onAllNodesReady(value) {
      canForward = value
      updateAllNodesReady()
    },
  })
  const allNodesAddresses = startAllNodesAddresses(deps, context, forwardingClient)
  const egress = new EgressServices({
    clock,
    self: options.node,
    table: context.table,
    owners: context.owners,
    findAnnounced: context.findOwned,
    explainInactive(service) {
      if (!forwardingClient) return FORWARDING_OFF
      const { config } = context.table
      if (!config || findAllNodesIps(service, config).size === 0) return undefined
      return 'all nodes serve the address. Set the annotation bellwether.io/all-nodes of the Service to false'
    },
    onChange: () => updateOwnAddresses?.(),
    onInactive: (service, reason) =>
      context.recordEvent(service, 'Warning', 'EgressInactive', reason),
  })
  const updateOwnAddresses = filter && startOwnAddresses(deps, context, filter, egress)
  return {
    kubeProxy,
    filterClient,
    forwardingClient,
    updateOwnAddresses,
    allNodesAddresses,
    egress,
  }
}

function startFilterClient(
  { clock, host, options: { deadNodes, bindPort } }: SpeakerDeps,
  { table, diagnosis }: DataPathContext,
  filter: ConnectionFilter,
): FilterClient | undefined {
  if (deadNodes !== 'protect') return undefined
  const addressesOf = (node: string) => (table.nodes.get(node)?.addresses ?? []).map(formatIp)
  const probeAddress = async (address: string) => {
    const probes = [bindPort, KUBELET_PORT].map((port) =>
      host.probeTcpPort(address, port, PROBE_TIMEOUT_MS),
    )
    return (await Promise.all(probes)).some((state) => state === 'open' || state === 'ECONNREFUSED')
  }
  return new FilterClient({
    clock,
    setAddresses: (addresses) => filter.setAddresses(addresses),
    addressesOf,
    async probeNode(node) {
      return (await Promise.all(addressesOf(node).map(probeAddress))).includes(true)
    },
    onProblem: (detail) => diagnosis.setProblem('ConnectionFilterInactive', detail),
  })
}

function startForwarding(
  { clock, host, options }: SpeakerDeps,
  { nodes }: CandidateTable,
  filter: ConnectionFilter | undefined,
  callbacks: Pick<ForwardingClientDeps, 'onPrepared' | 'onProblem' | 'onAllNodesReady'>,
): ForwardingClient | undefined {
  const { onProblem } = callbacks
  const { connectionForwarding, detection, profile, node: self } = options
  if (!connectionForwarding) {
    // The container runs for another task. Rules from before the feature was switched off may still be there.
    const removeRules = () =>
      void filter?.removeTable().catch(() => clock.after(RETRY_MS, removeRules))
    removeRules()
    return undefined
  }
  if (!filter) {
    onProblem('--connection-filter is missing')
    return undefined
  }
  if (profile === 'off' || !DETECTOR_PROFILES[detection]) {
    // Packets to a dead node would be lost, and its connections hang instead of being reset.
    onProblem('it needs memberlist, and --failure-detection=steady or fast')
    return undefined
  }
  const subnetsOf = (name: string) =>
    host.listInterfaceAddresses().flatMap((it) => (it.name === name ? it.subnet : []))
  return new ForwardingClient({ clock, self, nodes, subnetsOf, ...filter, ...callbacks })
}

function startAllNodesAddresses(
  { clock, threads, options }: SpeakerDeps,
  { table, owners, recordEvent }: DataPathContext,
  forwardingClient: ForwardingClient | undefined,
): AllNodesAddresses {
  const { node: self, ignoreExcludeLabel, releaseCordoned } = options
  return new AllNodesAddresses({
    clock,
    allNodesReady: forwardingClient !== undefined,
    self,
    find(key) {
      const { config } = table
      const found = table.find(key)
      if (!found || !config || !mayBeShared(found.service, config)) return undefined
      const nodes = [...table.nodes.values()]
      return { ...found, config, nodes, self, ignoreExcludeLabel, releaseCordoned }
    },
    isNeighbor: (ip, node) => forwardingClient?.isNeighbor(ip, node) ?? true,
    onChange: (addresses) => forwardingClient?.setAllNodes(addresses),
    publishAllNodesReady: (value) => threads.toGossip({ kind: 'allNodesReady', value }),
    onInactive(service, nodes) {
      // One report is enough.
      if (!owners.ofService(service).some(({ owner }) => owner === self)) return
      const reason = forwardingClient
        ? 'the node has no address in the network of the Service, the connection filter or kube-proxy does not work there, or the network drops packets of clients. See the events of its speaker'
        : FORWARDING_OFF
      const message = `${nodes.join(', ')} cannot serve with the others: ${reason}`
      recordEvent(service, 'Warning', 'AllNodesInactive', message)
    },
  })
}

function startOwnAddresses(
  { clock, host, log, options }: SpeakerDeps,
  { table, findAnnounced }: DataPathContext,
  filter: ConnectionFilter,
  egress: EgressServices,
): () => void {
  const failureLog = new FailureLog(clock, log, 'own-addresses-write-failed')
  return sendOwnAddresses({
    clock,
    read: () => ({
      ...findAnnounced(),
      nodeAddresses: table.nodes.get(options.node)?.addresses ?? [],
      interfaces: host.listInterfaceAddresses(),
      egress: egress.sources,
      cluster: findClusterNetworks(table.nodes.values()),
    }),
    send: (own) => filter.setOwnAddresses(own),
    onResult(error) {
      if (error === undefined) failureLog.recovered()
      else failureLog.failed({ error })
    },
  })
}
