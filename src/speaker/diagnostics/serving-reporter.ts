/**
 * Finds out what this node can serve: kube-proxy must work and have its rules, the node must stay, and its speaker must
 * have current objects. Reports it to the gossip thread, which publishes it.
 */
import { sendChanges } from '../../adapters/process/send-changes.ts'
import { NO_LOST_RULES } from '../../core/diagnosis/lost-rules.ts'
import type { LostRules } from '../../core/diagnosis/lost-rules.ts'
import { NO_CHECK_RESULTS } from '../../core/memberlist/check-results.ts'
import type { CheckResults } from '../../core/memberlist/check-results.ts'
import type { NodeProblem } from '../../core/reasons/serving-problems.ts'
import type { MainToGossip } from '../messages/messages.ts'
import type { Diagnosis } from './diagnosis.ts'

interface Causes extends Omit<CheckResults, 'missing'> {
  /** And that of another node has answered meanwhile. */
  readonly isProxyHanging: boolean
  readonly lost: LostRules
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
  let causes: Causes = {
    ...NO_CHECK_RESULTS,
    isProxyHanging: false,
    lost: NO_LOST_RULES,
    ofNode: undefined,
  }
  const send = sendChanges(toGossip, { kind: 'serving', problem: undefined, unforwarded: [] })
  const sendChecks = sendChanges(toGossip, { kind: 'checks', checks: NO_CHECK_RESULTS })
  return (changes) => {
    causes = { ...causes, ...changes }
    const { isProxyHanging, lost, ofNode, proxyAnswers, forwarded, answered, api } = causes
    diagnosis.setProblem('KubeProxyRulesMissing', lost.detail, self)
    const ofSpeaker = api === 'outdated' ? 'apiServer' : undefined
    const problem = isProxyHanging || lost.isBroken ? 'kubeProxy' : (ofNode ?? ofSpeaker)
    send({ kind: 'serving', problem, unforwarded: lost.unforwarded })
    sendChecks({
      kind: 'checks',
      checks: {
        proxyAnswers,
        missing: lost.unconfirmed,
        forwarded,
        ...(api && { api }),
        ...(answered?.length && { answered }),
      },
    })
  }
}
