/** Options of the pools in use, from their annotations. */
import { isDeepStrictEqual } from 'node:util'
import { RESERVED_ADDRESSES, checkAnnotation } from '../../core/config/annotations.ts'
import type { ConfigProblem } from '../../core/config/config-problem.ts'
import type { Labels } from '../../core/config/label-selector.ts'
import type { Pool } from '../../core/config/model.ts'
import { parsePoolOptions } from '../../core/config/parse/pool-annotations.ts'
import type { PoolOptions } from '../../core/config/parse/pool-annotations.ts'

export interface OptionsState {
  readonly options: PoolOptions
  /** Last valid reserved addresses: a wrong entry does not show which ones it meant. */
  readonly validReserved: PoolOptions['reserved']
  readonly problems: readonly ConfigProblem[]
}

/** Equal options stay the same object. */
export function nextOptions(
  { name, ranges, overlaps = [], prefix }: Pool,
  annotations: Labels,
  before: OptionsState | undefined,
): OptionsState {
  const parsed = parsePoolOptions(name, annotations, [...ranges, ...overlaps], prefix)
  const isWrong = checkAnnotation(annotations, RESERVED_ADDRESSES).length > 0
  const earlier = isWrong ? before?.validReserved : undefined
  const { reserved } = parsed.options
  const options = { ...parsed.options, reserved: [...reserved, ...(earlier ?? [])] }
  return {
    options: before && isDeepStrictEqual(before.options, options) ? before.options : options,
    validReserved: earlier ?? reserved,
    problems: parsed.problems,
  }
}
