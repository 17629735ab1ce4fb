/** Asks kube-proxy on this node for its mode. */
import type { ProxyResponse } from '../../core/diagnosis/kube-proxy.ts'
import { RequestTimeout, localRequest } from './local-request.ts'

/** In IPv6 clusters, kube-proxy listens only on ::1. */
const HOSTS = ['127.0.0.1', '::1']

/** Never rejects. `filterSocket`: that of the connection filter, which can read the rules in the kernel. */
export async function fetchProxyMode(
  port: number,
  timeoutMs: number,
  filterSocket = '',
): Promise<ProxyResponse> {
  const errors: unknown[] = []
  const requests = HOSTS.map(async (host) => {
    const options = { host, port, path: '/proxyMode' }
    return localRequest(options, timeoutMs).catch((error: unknown) => void errors.push(error))
  })
  const mode = (await Promise.all(requests)).find((it) => it !== undefined)
  if (mode !== undefined) return { mode: mode.trim() }
  const timeouts = errors.filter((error) => error instanceof RequestTimeout)
  if (timeouts.some(({ isConnected }) => isConnected)) return 'silent'
  if (timeouts.length > 0) return 'unknown'
  if (filterSocket === '') return 'refused'
  const options = { socketPath: filterSocket, path: '/kube-proxy' }
  const hasRules = await localRequest(options, timeoutMs).catch(() => 'false')
  return hasRules.trim() === 'true' ? 'ended' : 'refused'
}
