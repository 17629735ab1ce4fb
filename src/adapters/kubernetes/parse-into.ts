/** Maps of parsed objects that a watch keeps up to date. */
import { isDeepStrictEqual } from 'node:util'
import { withParsed } from '../../ports/cluster.ts'
import type { Change, KubeObject } from '../../ports/cluster.ts'

/**
 * Returns a receiver of changes that stores the parsed objects by key; undefined ones are absent. It returns 'unchanged'
 * if the parsed part is the same, so that an InformerGroup ignores the change: kubelets write their nodes often.
 */
export const parseInto = <T>(
  map: Map<string, T>,
  parse: (object: KubeObject) => T | undefined,
): ((change: Change) => 'unchanged' | undefined) =>
  withParsed(parse, (key, parsed) => {
    if (isDeepStrictEqual(map.get(key), parsed)) return 'unchanged'
    if (parsed === undefined) map.delete(key)
    else map.set(key, parsed)
    return undefined
  })
