/** Finds the word that a user probably meant. */
import { distance } from 'fastest-levenshtein'

/** Returns the candidate with the fewest different letters. */
export function findClosest(text: string, candidates: readonly string[]): string {
  const [first = ''] = candidates
    .map((candidate) => [candidate, difference(toWord(text), toWord(candidate))] as const)
    .sort(([, a], [, b]) => a - b)
    .map(([candidate]) => candidate)
  return first
}

/** One wrong letter of three, or two swapped ones of five. */
const MAX_DIFFERENCE = 0.4

/** Returns the closest candidate if the text can be a misspelling of it. */
export function findClose(text: string, candidates: readonly string[]): string | undefined {
  const closest = findClosest(text, candidates)
  const isClose = closest !== '' && difference(toWord(text), toWord(closest)) <= MAX_DIFFERENCE
  return isClose ? closest : undefined
}

/** Values of annotations can have 256 KiB. */
const MAX_LENGTH = 100

/** Case and punctuation do not matter. */
export const toWord = (text: string): string =>
  text.slice(0, MAX_LENGTH).replace(/\W|_/g, '').toLowerCase()

/** Returns the Levenshtein distance in relation to the longer word: 0 for equal words, 1 for different ones. */
const difference = (a: string, b: string): number =>
  distance(a, b) / Math.max(a.length, b.length, 1)
