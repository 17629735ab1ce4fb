/** `rebalance`: moves addresses to other nodes by the annotation of their Services, a few at a time. */
import { HOME_NODE } from '../core/config/annotations.ts'
import { SERVICES, SERVICE_L2_STATUSES } from '../ports/resources.ts'
import { formatRebalance, planRebalance } from '../report/rebalance.ts'
import type { AddressMove } from '../report/rebalance.ts'
import { describeMoveEffect } from '../report/snapshot/service-proxy.ts'
import { paragraph } from '../report/text/text.ts'
import { Announcements } from './announcements.ts'
import { describePermission, requireAll, tryRead } from './api-reads.ts'
import type { CommandInput, CommandResult } from './command-result.ts'
import type { Connection } from './connection.ts'
import { EXIT_OK, EXIT_PROBLEM } from './exit-codes.ts'
import { readMoveFacts } from './read-move-facts.ts'
import { takeSnapshot } from './take-snapshot.ts'

const PARALLEL_MOVES = 5
/** The controller gives up at the same time, and restores the annotation. */
const MOVE_TIMEOUT_MS = 10_000

export async function rebalance(
  connection: Connection,
  { options, reportProgress }: Pick<CommandInput, 'options' | 'reportProgress'>,
): Promise<CommandResult> {
  const required = ['services', 'pools', 'l2Advertisements', 'l2Statuses', 'nodes', 'pods'] as const
  const snapshot = await takeSnapshot(connection, false, [...required, 'endpointSlices'])
  const plan = planRebalance(snapshot)
  const { moves } = plan
  const text = formatRebalance(plan)
  const count = `${moves.length} ${moves.length === 1 ? 'address' : 'addresses'}`
  if (moves.length === 0) return { data: { ...plan, moved: 0 }, text, exitCode: EXIT_OK }
  if (!options.yes) {
    const effect = describeMoveEffect(snapshot.flags, await readMoveFacts(connection, snapshot))
    const next = `${count} would move. ${effect} To move them: kubectl bellwether rebalance --yes`
    return { data: { ...plan, moved: 0 }, text: [...text, paragraph(next)], exitCode: EXIT_OK }
  }
  const moved = await moveAll(connection, moves, (done) =>
    reportProgress(`${done} of ${count} moved`),
  )
  const isComplete = moved === moves.length
  const next = isComplete
    ? `${count} moved`
    : `Stopped after ${moved} of ${count}: the others did not move within ${MOVE_TIMEOUT_MS / 1000} s. The event HomeNodeRejected of their Services says why.`
  const exitCode = isComplete ? EXIT_OK : EXIT_PROBLEM
  return { data: { ...plan, moved }, text: [...text, paragraph(next)], exitCode }
}

/** Returns the number of moves until the first one that fails. */
async function moveAll(
  connection: Connection,
  moves: readonly AddressMove[],
  onProgress: (moved: number) => void,
): Promise<number> {
  const announced = new Announcements(connection, [SERVICE_L2_STATUSES])
  const move = async ({ services, to }: AddressMove): Promise<boolean> => {
    const patch = { metadata: { annotations: { [HOME_NODE]: to } } }
    const permission = describePermission('patch', SERVICES)
    const moving = services.filter((service) => announced.countStatuses(service) > 0)
    const writes = services.map((key) => {
      const [serviceNamespace = '', name = ''] = key.split('/')
      const ref = { namespace: serviceNamespace, name }
      return tryRead(permission, () => connection.cluster.patch(SERVICES, ref, patch))
    })
    requireAll(await Promise.all(writes))
    const isMoved = (service: string) =>
      announced.countStatuses(service) === 1 && announced.servicesOn(to).get(service) === 1
    return announced.waitUntil(() => moving.every(isMoved), MOVE_TIMEOUT_MS)
  }
  try {
    await announced.waitUntil(() => announced.isListed, MOVE_TIMEOUT_MS)
    let moved = 0
    for (let i = 0; i < moves.length; i += PARALLEL_MOVES) {
      const results = await Promise.all(moves.slice(i, i + PARALLEL_MOVES).map(move))
      moved += results.filter((isMoved) => isMoved).length
      onProgress(moved)
      if (results.includes(false)) break
    }
    return moved
  } finally {
    announced.stop()
  }
}
