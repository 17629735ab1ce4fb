/** Parses the output of `nft -j list …`. An error message counts as an empty list. */
import * as z from 'zod'
import { parseJson } from '../../parse-json.ts'

const output = z.object({ nftables: z.array(z.unknown()) })
const content = z.object({
  family: z.string().default(''),
  table: z.string(),
  name: z.string(),
  elem: z.array(z.unknown()).optional(),
})
const setOrMap = z.union([
  z.object({ map: content }).transform(({ map }) => ({ kind: 'map', ...map })),
  z.object({ set: content }).transform(({ set }) => ({ kind: 'set', ...set })),
])

/** Returns the values that have this form, and skips the others. */
export const parseEach = <T>(schema: z.ZodType<T>, values: readonly unknown[] = []): T[] =>
  values.map((value) => schema.safeParse(value).data).filter((it) => it !== undefined)

/** Returns the sets and maps. `elem` is absent if one is empty, or was listed with `--terse`. */
export const parseSets = (text: string) =>
  parseEach(setOrMap, output.safeParse(parseJson(text)).data?.nftables)

/** Returns a parser for the elements of a set whose values have this form. */
function elementsOf<T>(val: z.ZodType<T>): (text: string) => T[] {
  const element = z.object({ elem: z.object({ val }) }).transform(({ elem }) => elem.val)
  return (text) => parseSets(text).flatMap(({ elem }) => parseEach(element, elem))
}

const withPort = <T>(first: z.ZodType<T>) =>
  z.object({ concat: z.tuple([first, z.number()]) }).transform(({ concat }) => concat)

/** Returns the numbers in a set, such as the ports of the test packets that have come back. */
export const parseStoredNumbers = elementsOf(z.union([z.string(), z.number()]).transform(Number))
export const parseStoredPairs = elementsOf(withPort(z.number()))
export const parseStoredPorts = elementsOf(withPort(z.string()))
