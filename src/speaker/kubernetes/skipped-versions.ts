/**
 * Finds objects that change twice between two computations, as when a watch catches up after a short loss of the link. The changes
 * may cancel out here, while another speaker has elected itself by the version between them (core/election/reply/doubts.ts).
 */
export class SkippedVersions {
  /** Keys of the Services that depend on a skipped version. */
  readonly services = new Set<string>()
  /** All Services depend on one. */
  concernsAll = false
  readonly #changed = new Set<string>()

  /** `object`: its kind and key. */
  addChange(object: string, services: Iterable<string> | 'all'): void {
    if (!this.#changed.has(object)) this.#changed.add(object)
    else if (services === 'all') this.concernsAll = true
    else for (const key of services) this.services.add(key)
  }
}
