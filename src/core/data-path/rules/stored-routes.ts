/** Reads sets and maps back from the kernel: they outlast a restart of the speaker. */
import * as z from 'zod'
import { BUCKETS_MAP, BUCKET_MAPS } from './all-nodes-rules.ts'
import { parseBucket } from './bucket-key.ts'
import { FORWARDING_MAPS } from '../forwarding-table.ts'
import { SEARCH_NODES } from './search-elements.ts'
import { parseJson } from '../../parse-json.ts'
import { FAMILIES, TABLE, connectionSet, deletePart, deleteTable } from './tables.ts'
import type { Elements, Family } from './tables.ts'
import { NODES_MAP } from './unknown-chain.ts'

/** Table of the releases up to 8fc99668, with the same maps. */
const FORMER_TABLE = 'bellwether-moved'
const FORMER_MAPS = ['from-clients', 'from-nodes']
/** Maps of the releases whose keys had the number of the bucket. The kernel refuses another type under the same name. */
const FORMER_BUCKETS_MAP = 'buckets'
const FORMER_BUCKET_MAPS = FORWARDING_MAPS.map((name) => `bucket-${name}`)

const content = z.object({ table: z.string(), name: z.string(), elem: z.array(z.unknown()) })
const storedElements = z.union([
  z.object({ map: content }).transform(({ map }) => map),
  z.object({ set: content }).transform(({ set }) => set),
])
const output = z.object({ nftables: z.array(z.unknown()) })
const text = z.union([z.string(), z.number()]).transform(String)
const bucket = z.union([z.number(), z.string().transform(parseBucket)])
/** An address, or an address with its bucket. */
const key = z.union([
  z.object({ elem: z.object({ val: text }) }).transform(({ elem }) => elem.val),
  z.object({ concat: z.tuple([text, bucket]) }).transform(({ concat }) => concat.join(' ')),
])
const pair = z.tuple([key, z.string()])

/** `text`: output of `nft -j list …`; an error message has no elements. */
function parseElements(text: string): readonly z.infer<typeof content>[] {
  const parsed = output.safeParse(parseJson(text))
  return (parsed.data?.nftables ?? []).flatMap((it) => storedElements.safeParse(it).data ?? [])
}

/** Arguments of `nft` for `findListCommands`. These commands read no elements, whereas `--terse list table` only prints none. */
export const LIST_DECLARATIONS = FAMILIES.flatMap(({ family }) =>
  ['sets', 'maps'].map((kinds) => ['-j', '--terse', 'list', kinds, family]),
)

const declaration = z.object({ family: z.string(), table: z.string(), name: z.string() })
const declared = z.union([
  z.object({ map: declaration }).transform(({ map }) => ({ kind: 'map', ...map })),
  z.object({ set: declaration }).transform(({ set }) => ({ kind: 'set', ...set })),
])
const READ_NAMES = new Set<string>([
  ...FORMER_MAPS,
  ...FORWARDING_MAPS,
  ...BUCKET_MAPS,
  ...FORMER_BUCKET_MAPS,
  BUCKETS_MAP,
  FORMER_BUCKETS_MAP,
  NODES_MAP,
  SEARCH_NODES,
])

/**
 * Takes the output for one of LIST_DECLARATIONS, and returns arguments of `nft` for `parseStoredRoutes`. They leave out the sets of
 * connections, for which `nft` can need seconds and 200 MiB.
 */
export function findListCommands(text: string): string[][] {
  const all = output.safeParse(parseJson(text)).data?.nftables.flatMap(parseWith(declared)) ?? []
  return all
    .filter(({ table, name }) => [TABLE, FORMER_TABLE].includes(table) && READ_NAMES.has(name))
    .map(({ kind, family, table, name }) => ['-j', 'list', kind, family, table, name])
}

/** Removes the tables, chains and sets of former releases; succeeds also without them. It must follow the new rules. */
export const DELETE_FORMER_TABLES = FAMILIES.map(
  (words) =>
    deleteTable(`${words.family} ${FORMER_TABLE}`) +
    deletePart(words, {
      chains: ['delivered-input', 'delivered-postrouting'].map((name) => ({ name, rules: [] })),
      elements: [...formerBucketMaps(words), connectionSet(words, 'undelivered')],
      counters: ['undelivered'],
    }),
).join('')

function formerBucketMaps({ family }: Family): Elements[] {
  const key = `typeof ${family} daddr . numgen inc mod 256`
  return [
    { kind: 'set', name: 'bucket-udp-flows', type: `${key};`, values: [] },
    ...[FORMER_BUCKETS_MAP, ...FORMER_BUCKET_MAPS].flatMap((name): Elements[] => [
      { kind: 'map', name, type: `${key} : ${family} daddr;`, values: [] },
      { kind: 'map', name: `${name}-marks`, type: `${key} : meta mark;`, values: [] },
    ]),
  ]
}

/**
 * Addresses of the nodes that get the packets of unknown connections, the first one first. The key is an address, or one with its
 * bucket, such as `10.0.0.1 5`. `buckets`: the node that serves each one, if it is another one. `senders`: an address of
 * each node, by its MAC.
 */
export const storedRoutes = z.strictObject({
  previous: z.record(z.string(), z.array(z.string()).readonly()),
  buckets: z.record(z.string(), z.string()),
  senders: z.record(z.string(), z.string()),
  /** As in the ForwardingTable, but in any order. Absent without any. */
  searchNodes: z.array(z.string()).readonly().optional(),
})
export type StoredRoutes = Readonly<z.infer<typeof storedRoutes>>

/** `outputs`: of each command. */
export function parseStoredRoutes(outputs: readonly string[]): StoredRoutes {
  const all = outputs.flatMap(parseElements)
  const pairsOf = (table: string, map: string) =>
    all
      .filter((it) => it.table === table && it.name === map)
      .flatMap(({ elem }) => elem.flatMap(parseWith(pair)))
  const previous = new Map<string, string[]>()
  const add = (table: string, maps: readonly string[]) => {
    for (const [key, node] of maps.flatMap((map) => pairsOf(table, map))) {
      const nodes = previous.get(key) ?? []
      if (!nodes.includes(node)) previous.set(key, [...nodes, node])
    }
  }
  // A former table means that its release ran last: this one deletes it.
  add(FORMER_TABLE, FORMER_MAPS)
  // So do former maps.
  const formerMaps = [FORMER_BUCKETS_MAP, ...FORMER_BUCKET_MAPS]
  const isFormer = all.some(({ name }) => formerMaps.includes(name))
  if (previous.size === 0)
    add(TABLE, [...FORWARDING_MAPS, ...(isFormer ? FORMER_BUCKET_MAPS : BUCKET_MAPS)])
  const searchNodes = all
    .filter(({ name }) => name === SEARCH_NODES)
    .flatMap(({ elem }) => elem.flatMap(parseWith(key)))
  return {
    ...(searchNodes.length > 0 && { searchNodes }),
    previous: Object.fromEntries(previous),
    buckets: Object.fromEntries(pairsOf(TABLE, isFormer ? FORMER_BUCKETS_MAP : BUCKETS_MAP)),
    senders: Object.fromEntries(pairsOf(TABLE, NODES_MAP)),
  }
}

/** Returns the numbers in a set, such as the ports of the test packets that have come back. */
export const parseStoredNumbers = (text: string): number[] =>
  parseElements(text).flatMap(({ elem }) => elem.flatMap(parseWith(key)).map(Number))

const storedPair = <T>(first: z.ZodType<T>) =>
  z
    .object({ elem: z.object({ val: z.object({ concat: z.tuple([first, z.number()]) }) }) })
    .transform(({ elem }) => elem.val.concat)
const portPair = storedPair(z.number())
const addressWithPort = storedPair(z.string())

export const parseStoredPairs = (text: string): (readonly [number, number])[] =>
  parseElements(text).flatMap(({ elem }) => elem.flatMap(parseWith(portPair)))

export const parseStoredPorts = (text: string): (readonly [ip: string, port: number])[] =>
  parseElements(text).flatMap(({ elem }) => elem.flatMap(parseWith(addressWithPort)))

/** Returns a function that parses an element; [] for another one. */
const parseWith =
  <T>(schema: z.ZodType<T>) =>
  (value: unknown): T[] => {
    const { success, data } = schema.safeParse(value)
    return success ? [data] : []
  }
