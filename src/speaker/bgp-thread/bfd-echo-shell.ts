/** Runs the BfdEcho of a session that is up on a real socket and a timer. */
import { BfdEchoSocket } from '../../adapters/sockets/bfd-echo-socket.ts'
import type { EchoLink } from '../../adapters/sockets/bfd-echo-socket.ts'
import { readAddresses } from '../../adapters/sockets/bgp-socket.ts'
import { errnoName } from '../../adapters/sockets/libc.ts'
import { BfdEcho } from '../../core/bfd/bfd-echo.ts'
import type { BfdSession } from '../../core/bfd/bfd-session.ts'
import type { BfdSettings } from '../../core/bfd/bfd-settings.ts'
import type { PeerSettings } from '../../core/bgp/peer-settings.ts'
import { isDirectlyConnected } from '../../core/net/links.ts'
import type { Random } from '../../core/random.ts'
import type { Clock } from '../../ports/clock.ts'
import { DeadlineTimer } from '../../ports/deadline-timer.ts'

export interface BfdEchoEvents {
  /** The peer no longer returns the packets of this node. */
  lost(): void
  /** BFD goes on without echo packets, in one direction or both. */
  failed(error: string): void
}

export interface BfdEchoShell {
  readonly problem: string | undefined
  stop(): void
}

/** Returns undefined if this session can have no echo packets. */
export function startBfdEcho(
  session: BfdSession,
  settings: PeerSettings,
  bfd: BfdSettings,
  { clock, random }: { readonly clock: Clock; readonly random: Random },
  events: BfdEchoEvents,
): BfdEchoShell | undefined {
  const link = findEchoLink(settings)
  if (!link) return undefined
  const opened = BfdEchoSocket.open(link, Math.floor(random() * 2 ** 32))
  if (typeof opened === 'number') {
    events.failed(`BFD: no socket for echo: ${errnoName(-opened)}`)
    return undefined
  }
  let socket: BfdEchoSocket | undefined = opened
  const echo = new BfdEcho(bfd, clock.now())
  const close = () => {
    socket?.close()
    socket = undefined
  }
  const tick = () => {
    if (!socket) return
    const { counters, peerEchoMs } = session
    const { problem: before, isTesting: wasTesting } = echo
    const seen = socket.look()
    counters.echoReceived += seen.own
    const action = echo.tick(seen, peerEchoMs, clock.now())
    if (action === 'lost') return events.lost()
    if (action === 'send' && socket.send()) counters.echoSent++
    session.offerEcho(echo.offerMs)
    if (wasTesting && !echo.isTesting) socket.ignoreSent()
    const { problem } = echo
    if (problem !== undefined && problem !== before) events.failed(problem)
    const delayMs = echo.nextDelay(peerEchoMs)
    if (delayMs < Infinity) timer.setDelay(delayMs)
    // The kernel would go on checking each packet for it.
    else close()
  }
  const timer = new DeadlineTimer(clock, tick)
  tick()
  return {
    get problem() {
      return echo.problem
    },
    stop() {
      timer.cancel()
      close()
      session.offerEcho(0)
    },
  }
}

/** FRR has no echo packets over IPv6 either. */
function findEchoLink(settings: PeerSettings): EchoLink | undefined {
  const { address: peer } = settings
  const own = readAddresses(settings).find((it) => isDirectlyConnected(peer, [it]))
  return peer.family === 4 && own ? { index: own.index, local: own.ip, peer } : undefined
}
