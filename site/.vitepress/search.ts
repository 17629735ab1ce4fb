/**
 * Options of the search. VitePress copies the source of each function to the browser, so none may use other names.
 */
import type { DefaultTheme } from 'vitepress'

export const miniSearch: NonNullable<DefaultTheme.LocalSearchOptions['miniSearch']> = {
  options: { tokenize, processTerm: indexTerm },
  searchOptions: { combineWith: 'AND', fuzzy: 0.1, prefix, boostDocument, processTerm: queryTerm },
}

/** Splits a text into terms. Chinese has no spaces, so each of its characters is a term. */
function tokenize(text: string): string[] {
  return text.match(/\p{Script=Han}|[\p{Script=Latin}\d]+/gu) ?? []
}

/** Returns a name together with the words in it: `buggy` finds `avoidBuggyIPs`. */
function indexTerm(term: string): string[] {
  const words = term.match(/[A-Z]{3,}(?![a-z])|[A-Z]?[a-z]{3,}/g) ?? []
  return [...new Set([term, ...words].map((it) => it.toLowerCase()))]
}

/** Drops the filler words of a question, because a section must contain all other terms. */
function queryTerm(term: string): string | undefined {
  const filler = /^(a|an|can|do|does|for|get|how|i|in|is|my|of|on|the|to|what|with)$/i
  return filler.test(term) ? undefined : term.toLowerCase()
}

/** Lets a short word match longer ones only while it is typed: `pin an address` is not about pings. */
function prefix(term: string, i: number, terms: readonly string[]): boolean {
  return term.length > 3 || i === terms.length - 1
}

/** Ranks the guides above the reference. */
function boostDocument(url: string): number {
  return url.includes('/reference/') ? 0.4 : 1
}
