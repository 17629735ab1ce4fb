/** Finds a `targetPort` with a name that no pod has. Kubernetes leaves such a port out of the EndpointSlices, without an event. */
import { isProxyIgnoring } from '../config/endpoint-slice.ts'
import type { Endpoint, Service } from '../config/model.ts'
import { formatList } from '../format-list.ts'
import type { Advice } from '../reasons/advice.ts'

export function explainTargetPorts(
  { key, labels, ports, selector }: Service,
  endpoints: readonly Endpoint[],
): Advice | undefined {
  // Without a selector, `targetPort` has no effect.
  if (endpoints.length === 0 || Object.keys(selector).length === 0 || isProxyIgnoring(labels))
    return undefined
  const lists = new Set(endpoints.flatMap((it) => (it.lacksPorts ? [] : [it.tcpPorts])))
  const names = new Set([...lists].flat())
  const missing = ports.flatMap(({ name = '', protocol, targetPort }) => {
    const isKnown = lists.size === 0 || (protocol === 'TCP' && !lists.has(undefined))
    return typeof targetPort === 'string' && isKnown && !names.has(name) ? targetPort : []
  })
  if (missing.length === 0) return undefined
  return {
    text: `no pod has a port named ${formatList(missing)}`,
    remedy: `set spec.ports[].targetPort of Service ${key} to the name or the number of a port of its pods`,
  }
}
