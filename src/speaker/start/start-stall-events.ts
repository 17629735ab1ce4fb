/** Connects the event on a Node whose stall has reset connections (core/diagnosis/stalls.ts). */
import { involvedObjectOf } from '../../adapters/kubernetes/involved-object.ts'
import { Stalls, buildStallEvent } from '../../core/diagnosis/stalls.ts'
import type { Stall } from '../../core/diagnosis/stalls.ts'
import { NODES } from '../../ports/resources.ts'
import type { SpeakerDeps } from '../deps.ts'
import type { MainContext } from './context.ts'

/** `hasForwarding`: connection forwarding is on; it counts as working until it reports otherwise. */
export function startStallEvents(
  { cluster, clock, log, options, recorder }: SpeakerDeps,
  { changes, owners }: MainContext,
  hasForwarding: boolean,
): void {
  const stalls = new Stalls(options.node)
  let canForward = hasForwarding
  const record = (stall: Stall) => {
    // With BGP alone, the failure detector moves no address.
    if (canForward || owners.all.length === 0) return
    const { type, reason, message } = buildStallEvent(stall, options.detection)
    cluster.get(NODES, { name: stall.node }).then(
      (node) => recorder.record(involvedObjectOf(node, NODES), type, reason, message),
      (error: unknown) =>
        log.warn('event-write-failed', { reason, object: stall.node, message, error }),
    )
  }

  changes
    .on('canForward', (value) => (canForward = value))
    .on('members', (members) => stalls.setMembers(members, clock.now()).forEach(record))
    .on('deadNodes', ({ nodes }) => {
      const origin = Date.now() - clock.now()
      stalls.setDeadNodes(nodes.map((it) => ({ ...it, silentSince: it.silentSince - origin })))
    })
}
