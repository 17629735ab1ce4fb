/** Answers of a connection filter whose rules work. */
import assert from 'node:assert/strict'
import type { ConnectionFilter } from '../../src/adapters/http/connection-filter.ts'
import { applyRouteChanges } from '../../src/core/data-path/forwarding-table.ts'
import type { ForwardingTable } from '../../src/core/data-path/forwarding-table.ts'
import type {
  AcceptedTable,
  ForwardingCounters,
} from '../../src/core/data-path/forwarding-state.ts'

export const ACCEPTED: AcceptedTable = { confirms: true, fqInterfaces: [] }
export const NO_FAILURES: ForwardingCounters = { limited: 0, overdue: 0, moved: 0 }

/** Passes `setTable` each whole table, and the result of each change. */
export function receiveTables(
  setTable: ConnectionFilter['setTable'],
): Pick<ConnectionFilter, 'setTable' | 'changeRoutes'> {
  let last: ForwardingTable | undefined
  return {
    setTable: (table) => setTable((last = table)),
    changeRoutes: (changes) => setTable((last = applyRouteChanges(last ?? assert.fail(), changes))),
  }
}

/** The same for a kernel that accepts each table at once. */
export const keepTables = (keep: (table: ForwardingTable) => unknown) =>
  receiveTables((table) => {
    keep(table)
    return Promise.resolve(ACCEPTED)
  })

const listNone = () => Promise.resolve([])
export const WITHOUT_CONNECTIONS = {
  countConnections: () => Promise.resolve(0),
  listConnections: listNone,
  listConnectionsOfNode: listNone,
  endConnections: listNone,
}
