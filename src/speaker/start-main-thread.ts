/**
 * Starts the work of the main thread: computes the candidates of all addresses from API objects for the gossip
 * thread, and reports the result by events, status objects and conditions.
 */
import {
  ConfigurationStateWriter,
  speakerState,
} from '../adapters/kubernetes/configuration-state.ts'
import { referenceTo } from '../adapters/kubernetes/owned-metadata.ts'
import { createUrgentClient } from '../adapters/kubernetes/urgent-client.ts'
import { involvedObjectOf } from '../adapters/kubernetes/involved-object.ts'
import { REPLACED } from '../core/diagnosis/kube-proxy.ts'
import { DETECTOR_PROFILES } from '../core/failure-detector/detector-profiles.ts'
import { formatIp } from '../core/net/ip.ts'
import { PODS, SERVICES } from '../ports/resources.ts'
import { startBgp } from './bgp/start-bgp.ts'
import type { BgpParts } from './bgp/start-bgp.ts'
import type { SpeakerDeps, MainThreadDeps } from './deps.ts'
import { AddressMonitor } from './diagnostics/address-monitor.ts'
import { Diagnosis } from './diagnostics/diagnosis.ts'
import { createServingReporter } from './diagnostics/serving-reporter.ts'
import type { ReportServing } from './diagnostics/serving-reporter.ts'
import { CandidateTable } from './kubernetes/candidate-table.ts'
import { ConfigHealth } from './kubernetes/config-health.ts'
import { reportDeadNodes } from './node-failure/dead-node-reporter.ts'
import { newAddressFinder } from './kubernetes/moved-node.ts'
import { OwnerTable } from './kubernetes/owner-table.ts'
import { trackPeers } from './kubernetes/peer-state.ts'
import { Reconciler } from './kubernetes/reconciler.ts'
import { ServiceReporter } from './kubernetes/service-reporter.ts'
import type { RecordEvent } from './kubernetes/service-reporter.ts'
import { L2StatusWriter } from './kubernetes/l2-status-writer.ts'
import { NodePrefixes } from './kubernetes/node-prefixes.ts'
import { UsedAddresses } from './kubernetes/used-addresses.ts'
import { UnannouncedServices } from './kubernetes/unannounced-services.ts'
import type { UnannouncedServicesOptions } from './kubernetes/unannounced-services.ts'
import { startDataPath } from './data-path/start-data-path.ts'
import type { DataPath } from './data-path/start-data-path.ts'

/** Far more than a TCP connection between two nodes takes. */
const PORT_PROBE_TIMEOUT_MS = 2000

/** Reports what this node announces. */
type Reporting = ReturnType<typeof startReporting>

export interface MainThread extends Reporting, DataPath {
  readonly table: CandidateTable
  readonly reconciler: Reconciler
  readonly bgp: BgpParts
  readonly addressMonitor: AddressMonitor
  readonly reportServing: ReportServing
  readonly usedAddresses: UsedAddresses
  readonly nodePrefixes: NodePrefixes
}

export function startMainThread(deps: MainThreadDeps): MainThread {
  const { clock, host, threads, options } = deps
  const self = options.node
  const recordEvent: RecordEvent = (key, type, reason, message, ...details) => {
    deps.log.info(reason, { service: key, message })
    const service = reconciler.service(key)
    if (!service) return
    deps.recorder.record(involvedObjectOf(service, SERVICES), type, reason, message, ...details)
  }
  const table = new CandidateTable({
    self,
    ...options,
    now: () => clock.now(),
    onChange(services) {
      const keys = [...services]
      bgp.announcer.setChanged(keys)
      dataPath.allNodesAddresses.setChanged(keys)
      dataPath.egress.setChanged(keys)
    },
    isAnnounced: (service) => bgp.announcer.isAnnounced(service),
  })
  const announcedChanged = (service?: string) => {
    dataPath.updateOwnAddresses?.()
    if (service !== undefined) dataPath.egress.setChanged([service])
  }
  const reporting = startReporting(deps, {
    recordEvent,
    announcedChanged,
    explainBgp: (service) => bgp.announcer.explainUnannounced(service),
    onReported: (service, node) => reconciler.setLastOwner(service, node),
  })
  const { owners, diagnosis, serviceReporter, statusOptions, configurationState } = reporting
  const bgp: BgpParts = startBgp(deps, {
    table,
    statusOptions,
    recordEvent,
    publishSessions: (bgpSessions) => configurationState.extend({ bgpSessions }),
    configProblems: (problems) => reporting.configHealth.setProblems('bgp', problems),
    updated: () => reporting.unannounced.update(),
    announcedChanged,
  })
  const reportServing = createServingReporter(
    self,
    (message) => threads.toGossip(message),
    diagnosis,
  )
  const dataPath = startDataPath(deps, {
    table,
    recordEvent,
    owners,
    diagnosis,
    reportServing,
    findOwned: () => serviceReporter.announcedAddresses,
    findAnnounced() {
      const announced = [...serviceReporter.announcedAddresses, ...bgp.reporter.addresses]
      return { announced: announced.map(({ ip }) => ip), routes: bgp.reporter.routes }
    },
  })
  const addressMonitor = new AddressMonitor({
    clock,
    self,
    owners,
    table,
    check: (vips) => threads.toPacket({ kind: 'checkForwarding', vips }),
    isProxied: () => ![undefined, REPLACED].includes(dataPath.kubeProxy.state),
    onChange: (unforwarded) => reportServing({ unforwarded }),
  })
  const usedAddresses = new UsedAddresses({
    clock,
    getConfig: () => table.config,
    wasAnnounced: (ip) => (reporting.statusWriter.synced ? table.wasAnnounced(ip) : undefined),
    toPacket: (message) => threads.toPacket(message),
    publish: (usedAddresses) => configurationState.extend({ usedAddresses }),
    read: host.readFile,
  })
  const nodePrefixes = new NodePrefixes({
    clock,
    getConfig: () => table.config,
    publish: (prefixes) => configurationState.extend({ prefixes }),
    read: () => host.readFile('/proc/net/if_inet6'),
  })
  const checks = { addressMonitor, reportServing, usedAddresses, nodePrefixes }
  const mainThread = { ...reporting, ...dataPath, ...checks, table, bgp }
  const reconciler: Reconciler = startReconciler(deps, mainThread)
  return { ...mainThread, reconciler }
}

interface ReportingOutputs {
  readonly recordEvent: RecordEvent
  readonly explainBgp: UnannouncedServicesOptions['explainBgp']
  readonly announcedChanged: (service: string) => void
  /** Called with the node of each ServiceL2Status. */
  readonly onReported: (service: string, node: string | undefined) => void
}

function startReporting(
  deps: MainThreadDeps,
  { recordEvent, explainBgp, announcedChanged, onReported }: ReportingOutputs,
) {
  const { cluster, clock, log, options } = deps
  const { namespace, node: self, pod } = options
  const ownerReference = referenceTo(cluster, PODS, { namespace, name: pod })
  const statusOptions = { self, namespace, ownerReference }
  const statusWriter = new L2StatusWriter(deps, {
    ...statusOptions,
    onReported,
    ownersOf: (service) => owners.ofService(service).flatMap(({ owner }) => owner ?? []),
  })
  const owners = new OwnerTable()
  const serviceReporter = new ServiceReporter({
    self,
    policy: options.announce.conflict,
    clock,
    owners,
    record: recordEvent,
    publish(service, announced) {
      statusWriter.set(service, announced)
      announcedChanged(service)
    },
  })
  const state = speakerState(namespace, self, pod)
  const configurationState = new ConfigurationStateWriter(deps, state)
  const urgentClient = createUrgentClient(clock, cluster, deps.clientWithTimeout)
  const setDeadNodes =
    options.deadNodes === 'off'
      ? undefined
      : reportDeadNodes({ ...deps, cluster: urgentClient }, state)

  const canDetect = options.profile !== 'off' && DETECTOR_PROFILES[options.detection] !== undefined
  if (setDeadNodes && !canDetect) {
    const needs = 'memberlist, and --failure-detection=steady or fast'
    log.warn('dead-nodes-inactive', { needs })
  }
  const unannounced = new UnannouncedServices({
    self,
    clock,
    owners,
    record: recordEvent,
    explainBgp,
  })
  return {
    owners,
    statusWriter,
    serviceReporter,
    unannounced,
    diagnosis: startDiagnosis(deps, configurationState),
    configHealth: new ConfigHealth((problems) => configurationState.set(problems)),
    configurationState,
    /** Undefined with `--dead-nodes=off`. */
    setDeadNodes,
    statusOptions,
    setPeers: trackPeers(self, { statusWriter, serviceReporter, unannounced }),
  }
}

/** Connects the reconciler with the threads and the reports. */
function startReconciler(
  deps: MainThreadDeps,
  mainThread: Omit<MainThread, 'reconciler'>,
): Reconciler {
  const { log, threads, options, restart } = deps
  const { namespace, profile, labels, node: self, bindAddress } = options
  const { table } = mainThread
  const listLocal = () =>
    new Set(deps.host.listInterfaceAddresses().map(({ address }) => formatIp(address)))
  const findNewAddress = newAddressFinder(bindAddress, listLocal)
  const checkAddress = () => {
    const address = findNewAddress(table.nodes.get(self))
    if (address === undefined) return
    log.warn('node-address-changed', { from: bindAddress, to: address })
    restart()
  }
  let isFirst = true
  return new Reconciler(
    deps,
    table,
    { namespace, self, podLabels: profile === 'off' ? '' : labels },
    {
      candidates(changes) {
        if (isFirst) mainThread.addressMonitor.start()
        if (isFirst) mainThread.allNodesAddresses.setSynced()
        isFirst = false
        mainThread.serviceReporter.setCandidates(changes)
        return threads.applyCandidates(changes)
      },
      withoutCandidates: (services) => mainThread.unannounced.setWithoutCandidates(services),
      speakers(pods) {
        const addresses = pods.map(({ address }) => address)
        threads.toPacket({ kind: 'speakers', addresses })
        threads.toGossip({ kind: 'join', addresses })
        mainThread.diagnosis.setSpeakers(pods)
        const readyNodes = new Set(pods.flatMap(({ ready, node }) => (ready ? node : [])))
        mainThread.setPeers({ readyNodes })
        mainThread.bgp.announcer.setSpeakers(readyNodes)
      },
      endpointSlice: (change) => mainThread.filterClient?.setEndpointSlice(change),
      configProblems: (problems) => mainThread.configHealth.setProblems('pools', problems),
      updated() {
        mainThread.configHealth.countUpdate()
        mainThread.usedAddresses.update()
        mainThread.nodePrefixes.update()
        checkAddress()
        mainThread.reportServing({ ofNode: table.nodes.get(self)?.problem })
      },
    },
  )
}

/** Reports problems of this speaker by events on its pod, and in its ConfigurationState. */
function startDiagnosis(
  { cluster, clock, host, log, options, recorder }: SpeakerDeps,
  configurationState: ConfigurationStateWriter,
): Diagnosis {
  const { namespace, pod: name, bindAddress, bindPort, secretEmpty, profile } = options
  return new Diagnosis({
    clock,
    log,
    self: bindAddress,
    gossipPort: bindPort,
    secretEmpty: secretEmpty && profile !== 'off',
    probePort: (address) => host.probeTcpPort(address, bindPort, PORT_PROBE_TIMEOUT_MS),
    publish: (networkProblems) => configurationState.extend({ networkProblems }),
    recordEvent(type, reason, message) {
      cluster.get(PODS, { namespace, name }).then(
        (pod) => recorder.record(involvedObjectOf(pod, PODS), type, reason, message),
        (error: unknown) =>
          log.warn('event-write-failed', { reason, object: name, message, error }),
      )
    },
  })
}
