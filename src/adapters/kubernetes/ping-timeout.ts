/**
 * Closes an HTTP/2 connection without answers to its pings: undici sends them, but waits without a limit. Otherwise, a
 * watch misses all changes for 1.5 minutes after the node of its API server has failed.
 */
import { buildConnector } from 'undici'

/** Interval of the pings. Load balancers may close idle connections, kubeadm's HAProxy after 35 s. */
export const PING_INTERVAL_MS = 30_000
const CHECK_INTERVAL_MS = 15_000
/** Together 45 s without any data, as in client-go: an interval, and 15 s for the answer. */
const MAX_SILENT_CHECKS = 3

/** Same as undici's connector, but the connections have this timeout. */
export function connectWithPingTimeout(
  options: buildConnector.BuildOptions,
  sendsPings: () => boolean,
): buildConnector.connector {
  const connect = buildConnector(options)
  return (target, callback) =>
    connect(target, (...result) => {
      const [, socket] = result
      if (socket && 'alpnProtocol' in socket && socket.alpnProtocol === 'h2')
        closeIfSilent(socket, sendsPings)
      callback(...result)
    })
}

type Socket = NonNullable<Parameters<buildConnector.Callback>[1]>

function closeIfSilent(socket: Socket, sendsPings: () => boolean): void {
  let [received, silentChecks] = [socket.bytesRead, 0]
  const timer = setInterval(() => {
    silentChecks = sendsPings() && socket.bytesRead === received ? silentChecks + 1 : 0
    received = socket.bytesRead
    if (silentChecks === MAX_SILENT_CHECKS) socket.destroy(new Error('no answer to pings'))
  }, CHECK_INTERVAL_MS).unref()
  socket.once('close', () => clearInterval(timer))
}
