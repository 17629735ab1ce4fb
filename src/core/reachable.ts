/** Returns all vertices of a graph to which a path leads from `start`, beginning with `start`. */
export function listReachable<T>(start: T, next: (vertex: T) => readonly T[]): T[] {
  const found = new Set([start])
  for (const vertex of found) for (const it of next(vertex)) found.add(it)
  return [...found]
}
