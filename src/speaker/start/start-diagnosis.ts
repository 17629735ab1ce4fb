/** Connects the reports of this speaker's problems: events on its pod, and its ConfigurationState. */
import type { ConfigurationStateWriter } from '../../adapters/kubernetes/configuration-state.ts'
import { involvedObjectOf } from '../../adapters/kubernetes/involved-object.ts'
import { listOutdated } from '../../core/diagnosis/peer-evidence.ts'
import { PODS } from '../../ports/resources.ts'
import type { Changes } from './changes.ts'
import type { SpeakerDeps } from '../deps.ts'
import { Diagnosis } from '../diagnostics/diagnosis.ts'
import { monitorNodeHealth } from '../diagnostics/node-health-monitor.ts'
import { hostOf } from '../kubernetes/speaker-addresses.ts'

/** Longer than the 3 s after which the kernel reports that no host has the address. */
const PORT_PROBE_TIMEOUT_MS = 3500

export function startDiagnosis(
  { cluster, clock, host, log, options, recorder }: SpeakerDeps,
  changes: Changes,
  configurationState: ConfigurationStateWriter,
): Diagnosis {
  const { namespace, pod: name, bindAddress, bindPort, secretEmpty, profile } = options
  const diagnosis = new Diagnosis({
    clock,
    log,
    self: bindAddress,
    node: options.node,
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

  monitorNodeHealth({ clock, host, options }, diagnosis)
  changes
    .on('speakers', (pods) => diagnosis.setSpeakers(pods))
    .on('members', (members) => diagnosis.setMembers(new Set(members.map(hostOf))))
    .on('members', (members) => diagnosis.setOutdated(listOutdated(options.node, members)))
    .on('gossipFaults', (faults) => diagnosis.setGossipFaults(faults))
  return diagnosis
}
