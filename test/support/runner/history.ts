/** Tests of the last release take its code from the git history, which many downloads lack. */
import { spawnSync } from 'node:child_process'
import { RELEASE } from '../releases.ts'

/** The beginning of what `lackOfHistory` returns. */
export const HISTORY = 'the git history'

const git = (...args: string[]) => spawnSync('git', args, { encoding: 'utf8' })

/** Returns the object of "needs", with the command that fetches the history, or undefined if it is there. */
export function lackOfHistory(): string | undefined {
  if (git('rev-parse', `${RELEASE}^{tree}`, '--').status === 0) return undefined
  const isShallow = git('rev-parse', '--is-shallow-repository').stdout === 'true\n'
  return `${HISTORY} (${isShallow ? 'git fetch --unshallow' : 'git init && git fetch URL_OF_THE_REPOSITORY'})`
}

/** Returns the options of a single test that needs the history. */
export function needsHistory(): { skip: string | false } {
  const lack = lackOfHistory()
  return { skip: lack !== undefined && `needs ${lack}` }
}
