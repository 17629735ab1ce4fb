/** Answers of a connection filter whose rules work. */
import type {
  AcceptedTable,
  ForwardingCounters,
} from '../../src/core/data-path/forwarding-state.ts'

export const ACCEPTED: AcceptedTable = { confirms: true, fqInterfaces: [] }
export const NO_FAILURES: ForwardingCounters = { limited: 0, overdue: 0 }
