/**
 * Sends mutated datagrams to one member and prints the growth of its heap in bytes, after a quarter
 * of them as warm-up. Usage: `node --expose-gc test/support/fuzz/memory.ts SEED COUNT`
 */
import assert from 'node:assert/strict'
import { FuzzedNode } from './fuzzed-node.ts'
import { withFlippedBit } from './mutate.ts'
import { CLEAR, SECURITIES, datagram } from './samples.ts'

const [seed = 1, count = 100_000] = process.argv.slice(2).map(Number)
/** Accepts unencrypted datagrams, too: decrypted bytes are outside of V8's heap. */
const both = SECURITIES.find(({ verifyIncoming }) => verifyIncoming === false)
assert.ok(both && globalThis.gc, 'requires --expose-gc')
const node = new FuzzedNode(seed, both)
const heap = (): number => {
  globalThis.gc?.()
  return process.memoryUsage().heapUsed
}
let warm = 0
let bytes: Uint8Array = new Uint8Array()
for (let i = 0; i < count; i++) {
  if (i === Math.floor(count / 4)) warm = heap()
  const fresh = i % 5 === 0
  if (fresh) bytes = datagram(node.random, i % 40 === 0 ? both : CLEAR)
  node.datagram(fresh ? bytes : withFlippedBit(node.random, bytes))
  // Ten datagrams a second, so that dead members are removed.
  if (fresh) node.pass(500)
}
console.log(heap() - warm)
