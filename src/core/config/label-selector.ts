/** Kubernetes label selectors (metav1.LabelSelector): matching and validation. */
import type { ObjectProblems } from './config-problem.ts'

export type Labels = Readonly<Record<string, string>>

export interface LabelSelector {
  readonly matchLabels?: Labels | undefined
  readonly matchExpressions?: readonly LabelExpression[] | undefined
}

export interface LabelExpression {
  readonly key: string
  readonly operator: 'In' | 'NotIn' | 'Exists' | 'DoesNotExist'
  readonly values?: readonly string[] | undefined
}

/** Returns true if all labels and expressions match. An empty selector matches everything. */
export function selectorMatches(selector: LabelSelector, labels: Labels): boolean {
  const { matchLabels, matchExpressions } = selector
  for (const key in matchLabels) if (labels[key] !== matchLabels[key]) return false
  return matchExpressions?.every((expression) => expressionMatches(expression, labels)) ?? true
}

/** Returns true if one of the selectors matches, or if there is none. */
export const anySelectorMatches = (selectors: readonly LabelSelector[], labels: Labels): boolean =>
  selectors.length === 0 || selectors.some((selector) => selectorMatches(selector, labels))

/** Returns true if Kubernetes would accept all expressions. */
export const isValidSelector = ({ matchExpressions = [] }: LabelSelector): boolean =>
  matchExpressions.every(isValidExpression)

const needsValues = ({ operator }: LabelExpression): boolean =>
  operator === 'In' || operator === 'NotIn'

const isValidExpression = (expression: LabelExpression): boolean =>
  needsValues(expression) === (expression.values ?? []).length > 0

/** An invalid expression matches nothing: without its values, `NotIn` would match everything. */
function expressionMatches(expression: LabelExpression, labels: Labels): boolean {
  if (!isValidExpression(expression)) return false
  const { key, operator, values = [] } = expression
  const value = Object.hasOwn(labels, key) ? labels[key] : undefined
  switch (operator) {
    case 'In':
      return value !== undefined && values.includes(value)
    case 'NotIn':
      return value === undefined || !values.includes(value)
    case 'Exists':
      return value !== undefined
    case 'DoesNotExist':
      return value === undefined
  }
}

/** Adds a problem for each duplicate, and for each expression that Kubernetes would reject. */
export function checkSelectors(
  path: string,
  selectors: readonly LabelSelector[],
  problems: ObjectProblems,
): void {
  problems.addDuplicates(path, `of ${path.replace(/.*\./, '')}`, selectors)
  selectors.forEach((selector, index) => checkSelector(`${path}[${index}]`, selector, problems))
}

export function checkSelector(
  path: string,
  selector: LabelSelector,
  problems: ObjectProblems,
): void {
  const expressions = selector.matchExpressions ?? []
  problems.addDuplicates(`${path}.matchExpressions`, 'of match expressions', expressions)
  expressions.forEach((expression, index) => {
    const { key, operator, values = [] } = expression
    const valuesPath = `${path}.matchExpressions[${index}].values`
    if (!isValidExpression(expression)) {
      const expected = needsValues(expression)
        ? 'values, got none'
        : `no values, got ${values.length}`
      problems.add(valuesPath, `operator ${operator} of "${key}": expected ${expected}`)
    }
    problems.addDuplicates(valuesPath, 'of match expression value in label selector', values)
  })
}
