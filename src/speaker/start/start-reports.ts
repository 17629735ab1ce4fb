/** Connects the reports about Services and the configuration: events, ServiceL2Statuses and conditions. */
import { findIneligibleReason } from '../../core/election/candidates/eligibility.ts'
import { NOT_ANNOUNCED } from '../../core/reasons/not-announced.ts'
import { parseL2Status } from '../../core/cluster-objects/objects.ts'
import { explainTargetPorts } from '../../core/diagnosis/target-ports.ts'
import type { MainContext } from './context.ts'
import type { MainThreadDeps } from '../deps.ts'
import { ServiceWarnings } from '../diagnostics/service-warnings.ts'
import { AddressProbes } from '../kubernetes/address-probes.ts'
import { ConfigHealth } from '../kubernetes/config-health.ts'
import { postponeFirstReports } from '../kubernetes/first-reports.ts'
import { L2StatusWriter } from '../kubernetes/l2-status-writer.ts'
import { trackPeers } from '../kubernetes/peer-state.ts'
import type { Reconciler } from '../kubernetes/reconciler.ts'
import { ServiceReporter } from '../kubernetes/service-reporter.ts'
import { awaitedHomeOf } from '../kubernetes/status-object.ts'
import { UnannouncedServices } from '../kubernetes/unannounced-services.ts'
import type { UnannouncedServicesOptions } from '../kubernetes/unannounced-services.ts'

interface Features {
  readonly reconciler: Pick<Reconciler, 'setLastOwner'>
  readonly bgp: { readonly explainUnannounced: UnannouncedServicesOptions['explainBgp'] }
  readonly findPreviousOwners: (ip: string) => readonly string[]
}

export function startReports(
  deps: MainThreadDeps,
  { changes, table, owners, recordEvent, configurationState, statusOptions }: MainContext,
  { reconciler, bgp, findPreviousOwners }: Features,
) {
  const { clock, options } = deps
  const self = options.node
  const statusWriter = new L2StatusWriter(deps, {
    ...statusOptions,
    findPreviousOwners,
    ownershipLease: deps.threads.ownershipLease,
    onReported(service, node, object) {
      reconciler.setLastOwner(service, node, object && awaitedHomeOf(object))
      if (node !== undefined)
        changes.emit('l2Status', service, node, object && parseL2Status(object)?.addresses)
    },
    onDeleted: (service, node) => changes.emit('l2StatusDeleted', service, node),
    onOnlyStatus: (service, node, object) =>
      reconciler.setLastOwner(service, node, awaitedHomeOf(object)),
    ownersOf: (service) => owners.ofService(service).flatMap(({ owner }) => owner ?? []),
  })
  const isFirst = (service: string) =>
    owners
      .ofService(service)
      .every(
        ({ ip, takeover }) =>
          table.inService.stateOf(ip) === 'unannounced' && (takeover?.cause ?? 'first') === 'first',
      )
  const reports = postponeFirstReports(clock, isFirst, {
    record: recordEvent,
    publish: (service, announced) => statusWriter.set(service, announced),
  })
  const serviceReporter = new ServiceReporter({
    self,
    policy: options.announce.conflict,
    clock,
    owners,
    record: reports.record,
    explainIneligible(service, name) {
      const [input, node] = [table.eligibilityInput(service), table.nodes.get(name)]
      const reason = input && node && findIneligibleReason(input, node)
      return reason && NOT_ANNOUNCED[reason].text
    },
    publish(service, announced) {
      reports.publish(service, announced)
      changes.emit('layer2Announced', service)
    },
  })
  const probes = new AddressProbes(clock, (ip) =>
    deps.threads.toPacket({ kind: 'probeAddress', ip }),
  )
  const unannounced = new UnannouncedServices({
    self,
    clock,
    owners,
    record: reports.record,
    explainBgp: (service) => bgp.explainUnannounced(service),
    isAnswered: (ip) => probes.isAnswered(ip),
    explainPorts(key) {
      const found = table.find(key)
      if (!found?.endpoints.every(({ lacksPorts }) => lacksPorts)) return undefined
      return explainTargetPorts(found.service, found.endpoints)
    },
  })
  const warnings = new ServiceWarnings({
    clock,
    record: reports.record,
    publish: (serviceWarnings) => configurationState.extend({ serviceWarnings }),
    isIsolated: () => serviceReporter.isIsolated,
    createdAt: (service) => table.serviceOf(service)?.creationTimestamp,
  })
  const configHealth = new ConfigHealth((problems) => configurationState.set(problems))
  const setPeers = trackPeers(self, { statusWriter, serviceReporter, unannounced })

  changes
    .on('objects', () => configHealth.countUpdate())
    .on('configProblems', (part, problems) => configHealth.setProblems(part, problems))
    .on('candidates', (changed) => serviceReporter.setCandidates(changed))
    .on('withoutCandidates', (changed) => unannounced.setWithoutCandidates(changed))
    .on('addressAnswered', (ip) => probes.onAnswer(ip))
    .on('bgpEvaluated', (services) => unannounced.update(services))
    .on('speakers', (_pods, readyNodes) => setPeers({ readyNodes }))
    .on('members', (members) => setPeers({ members: members.map(({ name }) => name) }))
    .on('owners', (_changed, services) => {
      setPeers({ ownedServices: owners.announcedServices })
      for (const report of [statusWriter, unannounced, serviceReporter]) {
        report.ownersChanged(services)
      }
    })
    .on('interfaces', (names) => serviceReporter.setInterfaces(names))
    .on('conflicts', (conflicts) => serviceReporter.setConflicts(conflicts))
    .on('conflictChanges', (changed) => serviceReporter.reportConflicts(changed))
  return { statusWriter, serviceReporter, unannounced, warnings, configHealth }
}
