/** State of the configuration for the metrics `metallb_k8s_client_*`. */
import type { ConfigProblem } from '../../core/config/config-problem.ts'

export type ConfigHealthView = Readonly<ConfigHealth['view']>

/** Parts that are checked separately. `pools`: with L2Advertisements. */
export type ConfigPart = 'pools' | 'bgp'

export class ConfigHealth {
  readonly view = {
    /** Number of reconciliations. */
    updates: 0,
    /** Number of checks that found an invalid configuration. */
    updateErrors: 0,
    /** A valid configuration is in use. */
    loaded: false,
    /** A part of the current configuration is invalid; its last valid version is in use, if there was any. */
    stale: false,
  }
  readonly #problems = new Map<ConfigPart, readonly ConfigProblem[]>()
  readonly #publish: (problems: readonly ConfigProblem[]) => void

  /** `publish`: takes the problems of all parts. */
  constructor(publish: (problems: readonly ConfigProblem[]) => void) {
    this.#publish = publish
  }

  countUpdate(): void {
    this.view.updates++
  }

  /** Takes the result of a check. Empty: the current version is in use. */
  setProblems(part: ConfigPart, problems: readonly ConfigProblem[]): void {
    this.#problems.set(part, problems)
    if (problems.length > 0) this.view.updateErrors++
    else if (part === 'pools') this.view.loaded = true
    const all = [...this.#problems.values()].flat()
    this.view.stale = all.length > 0
    this.#publish(all)
  }
}
