import { LruMap } from './lru-map.ts'

/** Returns a function that computes its result once for each object. The result lives as long as the object. */
export function memoize<K extends object, V>(compute: (key: K) => V): (key: K) => V {
  const results = new WeakMap<K, { readonly value: V }>()
  return (key) => {
    let result = results.get(key)
    if (!result) results.set(key, (result = { value: compute(key) }))
    return result.value
  }
}

/** `memoize` for a parser, whose input need not be an object. */
export function memoizeParser<V>(parse: (input: unknown) => V): (input: unknown) => V {
  const parseObject = memoize(parse)
  return (input) =>
    typeof input === 'object' && input !== null ? parseObject(input) : parse(input)
}

/** Returns a function that keeps the latest `count` results of `compute`. */
export function memoizeLatest<K, V>(count: number, compute: (key: K) => V): (key: K) => V {
  const results = new LruMap<K, V>(count)
  return (key) => {
    let result = results.get(key)
    if (result === undefined) results.set(key, (result = compute(key)))
    return result
  }
}
