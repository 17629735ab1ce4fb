/** Whether one of the ready controllers leads. Without a leader, no Service gets an address. */
import { readFlag, readSwitch } from '../../core/cluster-objects/pod-flags.ts'
import type { PodObject } from '../../core/cluster-objects/pods.ts'
import { limitMessage } from '../../core/event-message.ts'
import { LEASE_NAME, LONG_LEASE } from '../../core/leader-election/lease-state.ts'
import type { Remedy } from '../../core/reasons/advice.ts'
import { asRemark, error, warning } from '../findings.ts'
import type { Finding } from '../findings.ts'
import type { Snapshot } from '../snapshot/snapshot.ts'
import { hasOurCommand } from '../snapshot/switch-progress.ts'

/** Returns the ready controllers that compete for the Lease. Returns none if one works without it, as MetalLB's does. */
export function listContenders(controllers: readonly PodObject[]): readonly PodObject[] {
  const working = controllers.filter(
    ({ ready, args }) => ready && readFlag(args, 'webhook-mode') !== 'onlywebhook',
  )
  const usesLease = (pod: PodObject) =>
    hasOurCommand(pod) && readSwitch(pod.args, 'leader-elect') !== false
  return working.every(usesLease) ? working : []
}

/** Returns undefined unless there is evidence that no controller leads. `works`: then this is only a warning. */
export function findMissingLeader(
  { namespace, clues }: Pick<Snapshot, 'namespace' | 'clues'>,
  works: boolean,
): Finding | undefined {
  if (!clues?.overdueLease) return undefined
  const { ageMs, controllers } = clues.overdueLease
  if (controllers.some(({ view }) => view?.isLeader)) return undefined
  const haveAllAnswered = controllers.every(({ view }) => view)
  const mayBeHeld = ageMs !== undefined && ageMs <= LONG_LEASE.durationMs
  if (!haveAllAnswered && mayBeHeld) return undefined

  const object = `Lease/${namespace}/${LEASE_NAME}`
  const failed = works ? warning : error
  const text = 'no controller leads, so new and changed Services wait'
  const [lastError] = controllers.flatMap(({ view }) => view?.lastError ?? [])
  if (lastError !== undefined) {
    const remedy: Remedy = `check why the controllers cannot write the Lease ${LEASE_NAME} within ${LONG_LEASE.requestTimeoutMs / 1000} s. Usual causes are a slow etcd, and an admission webhook that hangs or refuses: kubectl get validatingwebhookconfigurations,mutatingwebhookconfigurations`
    return failed(`${text}; the last error was: ${limitMessage(lastError)}`, { object, remedy })
  }
  const logs = controllers.map(({ pod }) => `kubectl -n ${namespace} logs ${pod}`).join(' and ')
  if (haveAllAnswered) {
    const remedy: Remedy = `wait up to ${LONG_LEASE.durationMs / 1000} s, until the Lease of the last leader has expired; if this persists, see ${logs}`
    return failed(text, { object, remedy })
  }
  const evidence =
    ageMs === undefined
      ? 'there is no Lease'
      : `by the clock of this computer, the Lease was last renewed ${Math.round(ageMs / 1000)} s ago`
  return asRemark(
    warning(`no controller seems to lead: ${evidence}`, { object, remedy: `see ${logs}` }),
  )
}
