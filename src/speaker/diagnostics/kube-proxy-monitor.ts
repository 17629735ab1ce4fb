/** Checks the state of kube-proxy on this node regularly (core/diagnosis/kube-proxy.ts). */
import { KubeProxy } from '../../core/diagnosis/kube-proxy.ts'
import type { ProxyResponse, ProxyState } from '../../core/diagnosis/kube-proxy.ts'
import type { Clock } from '../../ports/clock.ts'

const CHECK_INTERVAL_MS = 10_000

export interface KubeProxyMonitorDeps {
  readonly clock: Clock
  /** Never rejects. */
  readonly fetchMode: () => Promise<ProxyResponse>
  readonly onChange: (state: ProxyState | undefined) => void
  /** Called after each check. */
  readonly onCheck?: (proxy: KubeProxy, hasAnswered: boolean) => void
}

export function monitorKubeProxy({
  clock,
  fetchMode,
  onChange,
  onCheck,
}: KubeProxyMonitorDeps): KubeProxy {
  const proxy = new KubeProxy()
  const check = async () => {
    const response = await fetchMode()
    if (proxy.update(response)) onChange(proxy.state)
    onCheck?.(proxy, typeof response === 'object')
    clock.after(CHECK_INTERVAL_MS, () => void check())
  }
  clock.after(0, () => void check())
  return proxy
}
