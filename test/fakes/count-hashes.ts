/** Counts the calls of `crypto.hash`, which are the main cost of an election. */
import crypto from 'node:crypto'
import { syncBuiltinESMExports } from 'node:module'
import { mock } from 'node:test'

export function countHashes<T>(work: () => T): [result: T, hashes: number] {
  const { mock: hash } = mock.method(crypto, 'hash')
  syncBuiltinESMExports()
  try {
    return [work(), hash.callCount()]
  } finally {
    hash.restore()
    syncBuiltinESMExports()
  }
}
