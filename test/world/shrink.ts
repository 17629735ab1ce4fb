/** Makes a failing case as small as possible, and prints it. */
import { inspect } from 'node:util'
import { run } from './run.ts'
import type { Case, Result } from './run.ts'
import type { Step } from './steps.ts'

/** Returns a case that violates the same invariant, and from which no step and no option can be left out. */
export async function shrink(failing: Case, invariant: string): Promise<Case> {
  let { steps } = failing
  const tryWith = async (fewer: readonly Step[]): Promise<boolean> => {
    const { violations, stepCount } = await run({ ...failing, steps: fewer })
    const stillFails = violations.some((it) => it.invariant === invariant)
    if (stillFails) steps = fewer.slice(0, stepCount)
    return stillFails
  }
  await tryWith(steps)
  for (let size = Math.ceil(steps.length / 2); size > 0;) {
    const { length } = steps
    for (let at = 0; at < steps.length;) {
      if (!(await tryWith(steps.toSpliced(at, size)))) at += size
    }
    if (size > 1 || steps.length === length) size = Math.floor(size / 2)
  }
  for (const [at, step] of steps.entries()) {
    if (step.do !== 'apply') continue
    let { options } = step
    for (const key of Object.keys(options)) {
      const fewer = Object.fromEntries(Object.entries(options).filter(([it]) => it !== key))
      if (at < steps.length && (await tryWith(steps.with(at, { ...step, options: fewer }))))
        options = fewer
    }
  }
  return { ...failing, steps }
}

/** Returns the violations, and the case as text for regressions.test.ts. */
export function describeFailure({ steps, ...settings }: Case, { violations }: Result): string {
  const format = { depth: null, breakLength: Infinity, compact: true }
  return [
    ...violations.map(({ invariant, text }) => `violated: ${invariant}: ${text}`),
    `${inspect(settings, format).slice(0, -2)}, steps: [`,
    ...steps.map((step) => `  ${inspect(step, format)},`),
    '] }',
  ].join('\n')
}
