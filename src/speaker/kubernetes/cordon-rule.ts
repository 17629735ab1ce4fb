/**
 * When `--release-cordoned` applies. All speakers must elect alike, so it has no effect while only some have it: during the switch
 * from MetalLB, or an update that sets or removes it. Their pods show this, also for releases whose gossip does not.
 */
import { isDeepStrictEqual } from 'node:util'
import type { EligibilityInput } from '../../core/election/candidates/eligibility.ts'

export interface SpeakerFacts {
  /** Some speaker pods have the flag, and others do not. */
  readonly flagsDiffer?: boolean
  /** See EligibilityInput. */
  readonly workingNodes?: ReadonlySet<string>
}

export class CordonRule {
  readonly #hasFlag: boolean
  #facts: SpeakerFacts = {}

  constructor(hasFlag: boolean) {
    this.#hasFlag = hasFlag
  }

  get input(): Pick<EligibilityInput, 'releaseCordoned' | 'workingNodes'> {
    const { flagsDiffer, workingNodes } = this.#facts
    return this.#hasFlag && !flagsDiffer ? { releaseCordoned: true, workingNodes } : {}
  }

  /** Returns whether `input` has changed. */
  update(facts: SpeakerFacts): boolean {
    const before = this.input
    this.#facts = { ...this.#facts, ...facts }
    return !isDeepStrictEqual(before, this.input)
  }
}
