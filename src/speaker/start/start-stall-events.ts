/** Connects the event on a Node whose stall has reset connections (core/diagnosis/stalls.ts). */
import { involvedObjectOf } from '../../adapters/kubernetes/involved-object.ts'
import { bypassesForwarding } from '../../core/diagnosis/kube-proxy.ts'
import type { ProxyState } from '../../core/diagnosis/kube-proxy.ts'
import { Stalls, buildStallEvent } from '../../core/diagnosis/stalls.ts'
import type { Stall } from '../../core/diagnosis/stalls.ts'
import { NODES } from '../../ports/resources.ts'
import type { SpeakerDeps } from '../deps.ts'
import type { MainContext } from './context.ts'

/** `hasForwarding`: connection forwarding is on; it counts as working until it reports otherwise. */
export function startStallEvents(
  { cluster, clock, host, log, options, recorder }: SpeakerDeps,
  { changes, owners }: MainContext,
  hasForwarding: boolean,
): void {
  const stalls = new Stalls(options.node)
  let canForward = hasForwarding
  let kubeProxy: ProxyState | undefined
  const record = (stall: Stall) => {
    // The network test needs no kube-proxy, so it also passes where a replacement gets all connections.
    const devices = host.readFile('/proc/net/dev')
    const isBypassed = bypassesForwarding(kubeProxy, host.listInterfaceAddresses(), devices)
    // With BGP alone, the failure detector moves no address.
    if ((canForward && !isBypassed) || owners.all.length === 0) return
    const { type, reason, message } = buildStallEvent(stall, options.detection, isBypassed)
    cluster.get(NODES, { name: stall.node }).then(
      (node) => recorder.record(involvedObjectOf(node, NODES), type, reason, message),
      (error: unknown) =>
        log.warn('event-write-failed', { reason, object: stall.node, message, error }),
    )
  }

  changes
    .on('canForward', (value) => (canForward = value))
    .on('ownKubeProxy', (state) => (kubeProxy = state))
    .on('members', (members) => stalls.setMembers(members, clock.now()).forEach(record))
    .on('deadNodes', ({ nodes }) => {
      const origin = Date.now() - clock.now()
      stalls.setDeadNodes(nodes.map((it) => ({ ...it, silentSince: it.silentSince - origin })))
    })
}
