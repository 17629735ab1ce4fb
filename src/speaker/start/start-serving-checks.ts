/** Connects the checks of what this node can serve: kube-proxy, its rules for each address, and the Node object. */
import {
  KUBE_PROXY_HEALTH_PORT,
  KUBE_PROXY_PORT,
  NOT_RESPONDING,
  usesKubeProxy,
} from '../../core/diagnosis/kube-proxy.ts'
import { formatIp } from '../../core/net/ip.ts'
import type { MainContext } from './context.ts'
import type { SpeakerDeps } from '../deps.ts'
import { AddressMonitor } from '../diagnostics/address-monitor.ts'
import { monitorKubeProxy } from '../diagnostics/kube-proxy-monitor.ts'
import { createServingReporter } from '../diagnostics/serving-reporter.ts'

const PROXY_TIMEOUT_MS = 5000
/** In the ConfigurationState. */
const MAX_REFUSED_PORTS = 100

export function startServingChecks(
  { clock, host, options, threads }: SpeakerDeps,
  { changes, table, owners, diagnosis, configurationState }: MainContext,
) {
  const self = options.node
  const reportServing = createServingReporter(self, (it) => threads.toGossip(it), diagnosis)
  // An external address of the Node object may belong to a NAT gateway.
  const listNodeAddresses = () => {
    const listed = [options.bindAddress, ...(table.nodes.get(self)?.addresses.map(formatIp) ?? [])]
    return host
      .listInterfaceAddresses()
      .map(({ address }) => formatIp(address))
      .filter((it) => listed.includes(it))
  }
  const kubeProxy = monitorKubeProxy({
    clock,
    fetchMode: () =>
      host.fetchProxyMode(KUBE_PROXY_PORT, PROXY_TIMEOUT_MS, options.connectionFilter, {
        addresses: listNodeAddresses(),
        healthPort: KUBE_PROXY_HEALTH_PORT,
      }),
    onChange(state) {
      diagnosis.setProblem(
        'KubeProxyNotResponding',
        state === NOT_RESPONDING ? '' : undefined,
        self,
      )
      reportServing({ isProxyHanging: kubeProxy.isHanging })
      changes.emit('kubeProxy', state)
    },
  })
  const addressMonitor = new AddressMonitor({
    clock,
    self,
    owners,
    table,
    check: (vips) => threads.toPacket({ kind: 'checkForwarding', vips }),
    isProxied: () => usesKubeProxy(kubeProxy.state),
    onChange: (lost) => reportServing({ lost }),
  })

  changes
    .on('synced', () => addressMonitor.start())
    .on('objects', () => reportServing({ ofNode: table.nodes.get(self)?.problem }))
    .on('deadNodes', (dead) => addressMonitor.setDeadNodes(dead))
    .on('forwardingResults', (results) => {
      addressMonitor.setResults(results)
      const refused = Object.entries(addressMonitor.refusedPorts).slice(0, MAX_REFUSED_PORTS)
      configurationState.extend({ refusedPorts: refused.map(([ip, port]) => ({ ip, port })) })
    })
  return { kubeProxy, addressMonitor }
}
