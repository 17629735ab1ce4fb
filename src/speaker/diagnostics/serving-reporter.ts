/**
 * Finds out what this node can serve: kube-proxy must work and have its rules, and the node must stay. Reports it to the gossip
 * thread, which publishes it.
 */
import { sendChanges } from '../../adapters/process/send-changes.ts'
import { MAX_UNFORWARDED } from '../../core/diagnosis/forwarding-monitor.ts'
import type { NodeProblem } from '../../core/reasons/serving-problems.ts'
import { parseIps } from '../../core/net/ip.ts'
import type { MainToGossip } from '../messages/messages.ts'
import type { Diagnosis } from './diagnosis.ts'

interface Causes {
  readonly isProxyHanging: boolean
  /** All addresses for which this node has no rules. */
  readonly unforwarded: ReadonlySet<string>
  /** Of the Node object. */
  readonly ofNode: NodeProblem | undefined
}

export type ReportServing = (changes: Partial<Causes>) => void

/** `self`: name of this node. */
export function createServingReporter(
  self: string,
  toGossip: (message: MainToGossip) => void,
  diagnosis: Pick<Diagnosis, 'setProblem'>,
): ReportServing {
  let causes: Causes = { isProxyHanging: false, unforwarded: new Set(), ofNode: undefined }
  const send = sendChanges(toGossip, { kind: 'serving', problem: undefined, unforwarded: [] })
  return (changes) => {
    causes = { ...causes, ...changes }
    const { isProxyHanging, ofNode } = causes
    const list = [...causes.unforwarded].sort()
    const ips = parseIps(list)
    const counts = Map.groupBy(ips, ({ family }) => family)
    const hasLostRules = [...counts].some(([family, ips]) => ips.length > MAX_UNFORWARDED[family])
    const detail = hasLostRules ? `${list.length} addresses` : list.join(', ')
    diagnosis.setProblem('KubeProxyRulesMissing', detail || undefined, self)
    const problem = isProxyHanging || hasLostRules ? 'kubeProxy' : ofNode
    send({ kind: 'serving', problem, unforwarded: hasLostRules ? [] : ips })
  }
}
