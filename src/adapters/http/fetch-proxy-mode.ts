/** Asks kube-proxy on this node for its mode. */
import { UNKNOWN_MODE, isProxyHealth } from '../../core/diagnosis/kube-proxy.ts'
import type { ProxyResponse } from '../../core/diagnosis/kube-proxy.ts'
import { RequestFailed, RequestTimeout, localRequest } from './local-request.ts'

/** In IPv6 clusters, kube-proxy listens only on ::1. */
const LOOPBACK = ['127.0.0.1', '::1']

/** Where kube-proxy may answer if its `metricsBindAddress` is not the default. */
interface Fallbacks {
  /** Of this node. */
  readonly addresses?: readonly string[]
  readonly healthPort?: number
}

/** Never rejects. `filterSocket`: that of the connection filter, which can read the rules in the kernel. */
export async function fetchProxyMode(
  port: number,
  timeoutMs: number,
  filterSocket = '',
  { addresses = [], healthPort }: Fallbacks = {},
): Promise<ProxyResponse> {
  /** Returns the body or the error of each host. */
  const ask = (hosts: readonly string[], port: number, path: string) =>
    Promise.all(
      hosts.map((host) =>
        localRequest({ host, port, path }, timeoutMs).catch((error: unknown) => error),
      ),
    )
  for (const hosts of [LOOPBACK, addresses]) {
    const results = await ask(hosts, port, '/proxyMode')
    const mode = results.find((it) => typeof it === 'string')
    if (mode !== undefined) return { mode: mode.trim() }
    const timeouts = results.filter((it) => it instanceof RequestTimeout)
    if (timeouts.some(({ isConnected }) => isConnected)) return 'silent'
    // A firewall may always drop connections to the addresses of the node.
    if (timeouts.length > 0 && hosts === LOOPBACK) return 'unknown'
  }
  const health = healthPort ? await ask([...LOOPBACK, ...addresses], healthPort, '/healthz') : []
  const isRunning = health
    .map((it) => (it instanceof RequestFailed ? it.message : it))
    .some((body) => typeof body === 'string' && isProxyHealth(body))
  if (await hasRules(filterSocket, timeoutMs)) return isRunning ? { mode: UNKNOWN_MODE } : 'ended'
  return isRunning ? 'healthOnly' : 'refused'
}

async function hasRules(socketPath: string, timeoutMs: number): Promise<boolean> {
  if (socketPath === '') return false
  const body = await localRequest({ socketPath, path: '/kube-proxy' }, timeoutMs).catch(() => '')
  return body.trim() === 'true'
}
