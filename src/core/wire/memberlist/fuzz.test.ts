/**
 * Fuzz tests: random and mutated datagrams and streams, with and without encryption. Nothing throws
 * or stalls, and the memory of a member stays bounded.
 *
 * FUZZ_RUNS: inputs per configuration (few in unit tests, many in `make soak`). SEED: repeats a
 * run.
 */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { below, mutated, noise } from '../../../../test/support/fuzz/mutate.ts'
import { FuzzedNode } from '../../../../test/support/fuzz/fuzzed-node.ts'
import { CLEAR, SECURITIES, datagram, stream } from '../../../../test/support/fuzz/samples.ts'
import { SEEDS } from '../../../../test/simulation/gossip/cluster.ts'
import { seeded } from '../../../../test/simulation/gossip/seeded.ts'
import type { Random } from '../../random.ts'
import { compress } from './compress.ts'
import { encodeMessage } from './messages.ts'
import type { Message } from './messages.ts'
import { compound, decodePacket } from './packet.ts'
import { StreamReader } from './stream.ts'
import { VSN } from './version.ts'

const RUNS = Number(process.env['FUZZ_RUNS'] ?? 300)
/** Inputs per member: after more, most messages are outdated. */
const INPUTS_PER_MEMBER = 300

function fuzz(title: string, work: (seed: number) => void): void {
  // With FUZZ_RUNS, each seed takes long.
  for (const seed of SEEDS.slice(-2)) {
    test(`memberlist/fuzz: ${title} seed=${seed}`, () => {
      try {
        work(seed)
      } catch (error) {
        const file = 'src/core/wire/memberlist/fuzz.test.ts'
        console.error(
          `repeat with: SEED=${seed} FUZZ_RUNS=${RUNS} node test/run.ts ${file} --only '${title}'`,
        )
        throw error
      }
    })
  }
}

for (const security of SECURITIES) {
  const { keys, verifyIncoming } = security
  const form = [
    keys.length > 0 ? 'encrypted' : 'unencrypted',
    ...(verifyIncoming === false ? ['unencrypted accepted'] : []),
  ].join(', ')

  fuzz(`decoders, ${form}: return a value or a drop reason`, (seed) => {
    const random = seeded(seed)
    let values = 0
    for (let i = 0; i < RUNS; i++) {
      const plain = random() < 0.1 ? noise(random, below(random, 300)) : undefined
      values += decodePacket(plain ?? datagram(random, security), security).messages.length
      for (const bytes of plain ? [plain] : [stream(random, security), stream(random, security)]) {
        values += Number(new StreamReader(security).read(bytes).ok)
      }
    }
    assert.ok(values > RUNS, `only ${values} values: the inputs are too broken`)
  })

  fuzz(`a member, ${form}: keeps working, with bounded memory`, (seed) => {
    let effects = 0
    for (let round = 0; round * INPUTS_PER_MEMBER < RUNS; round++) {
      const node = new FuzzedNode(seed + round, security)
      for (let i = 0; i < INPUTS_PER_MEMBER; i++) node.step()
      effects += node.effects
    }
    assert.ok(effects > RUNS, `only ${effects} effects: the inputs are too broken`)
  })
}

const SOURCE = { sourceAddr: Uint8Array.of(10, 9, 9, 9), sourceNode: 'x', sourcePort: 7946 }
const alive = (node: string, incarnation: number): Message => ({
  kind: 'alive',
  node,
  incarnation,
  addr: Uint8Array.of(10, 0, 0, 1),
  port: 7946,
  meta: Uint8Array.of(0x62, 0x77, 1),
  vsn: VSN,
})
/**
 * Valid messages in large numbers: memory must not grow with them. `stored`: maximum number of
 * stored items.
 */
const FLOODS: readonly [what: string, max: number, one: (i: number, random: Random) => Message][] =
  [
    ['new names', 31_000, (i) => alive(`m${i}`, 1)],
    [
      'alive and dead messages of one member',
      40,
      (i) => (i % 2 === 0 ? alive('m', i) : { kind: 'dead', node: 'm', from: 'x', incarnation: i }),
    ],
    [
      'suspect messages about one member',
      40,
      (i) =>
        i === 0 ? alive('m', 0) : { kind: 'suspect', node: 'm', from: `a${i}`, incarnation: 0 },
    ],
    [
      'suspect messages about the node itself',
      40,
      (i) => ({ kind: 'suspect', node: 'n0', from: `a${i}`, incarnation: i }),
    ],
    [
      'indirect pings',
      4000,
      (i) => ({
        kind: 'indirectPing',
        nack: true,
        node: 'm',
        port: 7946,
        seqNo: i,
        target: Uint8Array.of(10, 0, 0, 1),
        ...SOURCE,
      }),
    ],
    [
      'unexpected acks',
      40,
      (_, random) => ({
        kind: 'ackResp',
        payload: new Uint8Array(),
        seqNo: below(random, 2 ** 32),
      }),
    ],
  ]
for (const [what, max, one] of FLOODS) {
  fuzz(`flood: 20000 ${what} leave at most ${max} items`, (seed) => {
    const node = new FuzzedNode(seed, CLEAR)
    for (let i = 0; i < 20_000; i += 50) {
      const messages = Array.from({ length: 50 }, (_, j) => encodeMessage(one(i + j, node.random)))
      node.datagram(compound(messages))
      if (i % 1000 === 0) node.pass(1)
    }
    const stored = Object.values(node.load).reduce((sum, count) => sum + count)
    assert.ok(stored <= max, `${stored}: ${JSON.stringify(node.load)}`)
  })
}

fuzz('a truncated stream is decoded without an exception at any length', (seed) => {
  const random = seeded(seed)
  for (let i = 0; i < 20; i++) {
    const whole = stream(random, CLEAR)
    for (let end = 0; end <= Math.min(whole.length, 500); end++) {
      new StreamReader(CLEAR).read(whole.subarray(0, end))
    }
  }
})

fuzz('effects are bounded for a datagram that is mutated again and again', (seed) => {
  const node = new FuzzedNode(seed, CLEAR)
  let bytes: Uint8Array = compress(compound([encodeMessage(alive('m', 1))]))
  for (let i = 0; i < RUNS; i++) {
    const next = mutated(node.random, bytes)
    if (next.length > 0 && next.length < 2000) bytes = next
    node.datagram(bytes)
  }
})

const MUTATED = Math.max(4000, RUNS)
test(`memberlist/fuzz: the heap does not grow with ${MUTATED} mutated datagrams`, () => {
  const child = fileURLToPath(new URL('../../../../test/support/fuzz/memory.ts', import.meta.url))
  const seed = SEEDS.at(-1)
  const argv = ['--expose-gc', child, String(seed), String(MUTATED)]
  const grown = Number(execFileSync(process.execPath, argv, { encoding: 'utf8' }))
  assert.ok(grown < 4 * 2 ** 20, `the heap grew by ${grown} bytes; SEED=${seed}`)
})
