import { isDeepStrictEqual } from 'node:util'

/**
 * Returns a function that passes a value on only if it differs from the last one. `last`: what the receiver starts from.
 * `partOf`: returns what to compare; default: everything.
 */
export function sendChanges<T>(
  send: (value: T) => void,
  last?: unknown,
  partOf: (value: T) => unknown = (value) => value,
): (value: T) => void {
  return (value) => {
    const part = partOf(value)
    if (isDeepStrictEqual(part, last)) return
    last = part
    send(value)
  }
}
