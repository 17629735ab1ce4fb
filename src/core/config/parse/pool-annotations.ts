/** Options of an IPAddressPool for the controller, from its annotations. A wrong value never makes the pool invalid. */
import { quote } from '../../event-message.ts'
import { rangeContains } from '../../net/ip-range.ts'
import type { IpRange } from '../../net/ip-range.ts'
import {
  annotationPath,
  describeAnnotationProblem,
  findAnnotationProblems,
} from '../annotation-problems.ts'
import {
  PREFIX_FROM,
  RELEASE_ADDRESSES,
  RESERVED_ADDRESSES,
  checkAnnotation,
  readAnnotation,
} from '../annotations.ts'
import { ObjectProblems } from '../config-problem.ts'
import type { ConfigProblem } from '../config-problem.ts'
import type { Labels } from '../label-selector.ts'
import type { Pool } from '../model.ts'
import { addPrefix } from './pool-prefix.ts'

export type ParsedPoolOptions = ReturnType<typeof parsePoolOptions>
export type PoolOptions = ParsedPoolOptions['options']

/** `ranges`, `prefix`: of the pool. */
export function parsePoolOptions(
  name: string,
  annotations: Labels,
  ranges: readonly IpRange[],
  prefix?: Pool['prefix'],
) {
  const all: ConfigProblem[] = []
  const problems = new ObjectProblems(`IPAddressPool/${name}`, all)
  for (const problem of findAnnotationProblems('IPAddressPool', annotations)) {
    problems.add(annotationPath(problem.key), describeAnnotationProblem(problem))
  }
  if (
    !prefix &&
    readAnnotation(annotations, PREFIX_FROM) !== undefined &&
    checkAnnotation(annotations, PREFIX_FROM).length === 0
  ) {
    const message = 'no address of the pool begins with "::", so none gets the prefix'
    problems.add(annotationPath(PREFIX_FROM), message)
  }
  const entries = readAnnotation(annotations, RESERVED_ADDRESSES) ?? []
  for (const entry of entries) {
    if (addPrefix([entry], prefix).every((it) => isWithin(it, ranges))) continue
    const message = `${quote(entry.text)} is not completely in the addresses of the pool`
    problems.add(annotationPath(RESERVED_ADDRESSES), message)
  }
  const reserved: readonly IpRange[] = addPrefix(entries, prefix)
  const options = {
    reserved,
    shareWithinNamespace:
      readAnnotation(annotations, 'bellwether.io/share-within-namespace') ?? false,
    /** Undefined: the addresses of a deleted Service are available at once. `current`: the same, but retained ones stay. */
    retainMs: readAnnotation(annotations, 'bellwether.io/retain-addresses'),
    /** Addresses that are not retained. */
    released: addPrefix(
      readAnnotation(annotations, RELEASE_ADDRESSES) ?? [],
      prefix,
    ) as readonly IpRange[],
    /** Percentages in ascending order. Empty: no warnings. */
    usageThresholds: readAnnotation(annotations, 'bellwether.io/warn-at-usage') ?? [],
    listHolders: readAnnotation(annotations, 'bellwether.io/list-holders') ?? false,
  }
  return { options, problems: all }
}

const isWithin = ({ family, first, last }: IpRange, ranges: readonly IpRange[]): boolean =>
  [first, last].every((value) => ranges.some((it) => rangeContains(it, { family, value })))
