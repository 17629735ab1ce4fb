/**
 * Removes keys without a value, as the API server does: all lines below such a key are often commented out. Returns the
 * rest of the object.
 */
export function removeEmptyKeys(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(removeEmptyKeys)
  if (typeof value !== 'object' || value === null) return value
  const entries = Object.entries(value).filter(([, it]) => it !== null)
  // To MetalLB before 0.13, a label without a value has the empty text.
  return Object.fromEntries(
    entries.map(([key, it]) => [key, key === 'match-labels' ? it : removeEmptyKeys(it)]),
  )
}
