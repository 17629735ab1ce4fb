/** Names the addresses of a Service whose node has no rules of kube-proxy for them. */
import type { Service } from '../../core/config/model.ts'
import { formatList } from '../../core/format-list.ts'
import { error } from '../findings.ts'
import type { Finding } from '../findings.ts'
import { symptomOf } from '../snapshot/network-problems.ts'
import type { SnapshotIndex } from '../snapshot/snapshot-index.ts'
import { fixNetwork } from './node-fixes.ts'

export function checkProxyRules(index: SnapshotIndex, service: Service): Finding | undefined {
  for (const problem of index.networkProblems) {
    if (problem.reason !== 'KubeProxyRulesMissing') continue
    const ips = service.ingress.filter((ip) => {
      const owner = index.statusOf(service.key, ip)?.node ?? ''
      const view = problem.reportedBy.includes(owner) && index.speakerViews.available.get(owner)
      return view && view.withoutRules.includes(ip)
    })
    if (ips.length === 0) continue
    const text = `no rules for ${formatList(ips)} on the announcing node`
    return { ...error(text, fixNetwork(index.snapshot, problem)), ...symptomOf(problem) }
  }
  return undefined
}
