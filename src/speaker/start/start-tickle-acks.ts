/** Connects the tickle ACKs for moved connections (core/data-path/rules/tickle-acks.ts): both the notices, and the ACKs for a dead node. */
import type { ConnectionFilter } from '../../adapters/http/connection-filter.ts'
import type { BgpReporter } from '../bgp/bgp-reporter.ts'
import type { ForwardingView } from '../data-path/forwarding-view.ts'
import { LostNodes } from '../data-path/lost-nodes.ts'
import { Notices } from '../data-path/notices.ts'
import type { Tickler } from '../data-path/tickler.ts'
import type { SpeakerDeps } from '../deps.ts'
import type { MainContext } from './context.ts'

interface Features {
  readonly filter: ConnectionFilter
  readonly view: ForwardingView
  readonly bgp: Pick<BgpReporter, 'announces'>
  readonly tickler: Tickler
}

export function startTickleAcks(
  { clock, host, log }: SpeakerDeps,
  { changes }: MainContext,
  { filter, view, bgp, tickler }: Features,
): Notices {
  const notices = new Notices({
    ...filter,
    clock,
    log,
    sendAcks: host.sendAcks,
    findAddresses: () => ({ all: view.addresses, served: view.served }),
    isRouted: (ip) => bgp.announces(ip),
    findNeighbor: (ip) => view.findNeighbor(ip),
  })
  const lostNodes = new LostNodes(clock, (node, isRevoked) => {
    const connections = filter.listConnectionsOfNode(view.macsOf(node))
    void tickler.tickle({ cause: { node }, connections, isRevoked })
  })

  changes
    // It follows each table, and so each move in layer 2. The first one shows that the connection filter runs.
    .on('forwardingTraits', () => notices.setChanged())
    .once('forwardingTraits', () => changes.on('bgpWithdrawn', (ips) => notices.setChanged(ips)))
    .on('deadNodes', ({ nodes }) => lostNodes.setDeadNodes(nodes))
  return notices
}
