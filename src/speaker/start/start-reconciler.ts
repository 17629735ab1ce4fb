/** Connects the API server with the CandidateTable, and passes its changes to the other threads and to the features. */
import { involvedObjectOf } from '../../adapters/kubernetes/involved-object.ts'
import { formatIp } from '../../core/net/ip.ts'
import { SERVICES } from '../../ports/resources.ts'
import type { Changes } from './changes.ts'
import type { MainThreadDeps } from '../deps.ts'
import { CandidateTable } from '../kubernetes/candidate-table.ts'
import { Reconciler } from '../kubernetes/reconciler.ts'
import type { RecordEvent } from '../kubernetes/service-reporter.ts'
import { hostOf, trackSpeakerAddresses } from '../kubernetes/speaker-addresses.ts'

export function startReconciler(deps: MainThreadDeps, changes: Changes) {
  const { clock, log, options, recorder, threads } = deps
  const { namespace, profile, labels, node: self } = options
  const table = new CandidateTable({
    self,
    ...options,
    now: () => clock.now(),
    onChange(services, change) {
      if (change === 'nodeLabels') return void changes.emit(change)
      if (change === 'otherServices') return void changes.emit(change, [...services])
      if (change === 'nodes') changes.emit(change)
      changes.emit('services', [...services], change === 'nodes')
    },
  })
  const setSpeakers = trackSpeakerAddresses(clock, (addresses) =>
    threads.toPacket({ kind: 'speakers', addresses }),
  )
  changes.on('members', (members) => setSpeakers({ members: members.map(hostOf) }))
  let isSynced = false
  const reconciler = new Reconciler(
    deps,
    table,
    { namespace, self, podLabels: profile === 'off' ? '' : labels },
    {
      candidates(changed) {
        if (!isSynced) changes.emit('synced')
        isSynced = true
        changes.emit('candidates', changed)
        return threads.applyCandidates(changed)
      },
      withoutCandidates: (services) => changes.emit('withoutCandidates', services),
      speakers(pods) {
        const addresses = pods.map(({ address }) => address)
        setSpeakers({ pods: addresses })
        const pending = pods.flatMap((pod) => (pod.pending ? pod.address : []))
        threads.toGossip({ kind: 'join', addresses, pending })
        const readyNodes = new Set(pods.flatMap(({ ready, node }) => (ready ? node : [])))
        changes.emit('speakers', pods, readyNodes)
      },
      endpointSlice: (change) => changes.emit('endpointSlice', change),
      configProblems: (problems) => changes.emit('configProblems', 'pools', problems),
      updated: () => changes.emit('objects'),
    },
  )
  changes.on('outdated', (isOutdated) => reconciler.setOutdated(isOutdated))
  changes.on(
    'relist',
    () => void reconciler.relist().then(() => threads.toGossip({ kind: 'relisted' })),
  )
  const recordEvent: RecordEvent = (key, type, reason, message, ...details) => {
    const service = reconciler.service(key)
    log.info(reason, {
      service: key,
      addresses: table.find(key)?.service.ips.map(formatIp),
      message,
    })
    if (!service) return
    recorder.record(involvedObjectOf(service, SERVICES), type, reason, message, ...details)
  }
  return { table, reconciler, recordEvent }
}
