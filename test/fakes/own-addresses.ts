/** The part of a connection filter that takes the addresses of its node. */
import assert from 'node:assert/strict'
import type { ConnectionFilter } from '../../src/adapters/http/connection-filter.ts'
import { applyAddressChanges } from '../../src/core/data-path/rules/own-addresses.ts'
import type { OwnAddresses } from '../../src/core/data-path/rules/own-addresses.ts'

/** Passes `set` each whole message, and the result of each change. */
export function receiveOwnAddresses(
  set: ConnectionFilter['setOwnAddresses'],
): Pick<ConnectionFilter, 'setOwnAddresses' | 'changeOwnAddresses'> {
  let last: OwnAddresses | undefined
  return {
    setOwnAddresses: (own) => set((last = own)),
    changeOwnAddresses: (changes) =>
      set((last = applyAddressChanges(last ?? assert.fail(), changes))),
  }
}
