/** The last owner of each Service. The election needs it while a Service has no stored home node. */
import type { Service } from '../../core/config/model.ts'
import { findNewHome } from '../../core/election/candidates/service-addresses.ts'

export interface LastOwner {
  readonly node: string
  readonly home: string
}

export class LastOwners {
  /**
   * By Service: what its last ServiceL2Status names, or a home node that it has got since. The deletion of a Service removes no entry:
   * it may arrive after the status of the next Service of that name.
   */
  readonly #owners = new Map<string, LastOwner>()

  get(key: string): LastOwner | undefined {
    return this.#owners.get(key)
  }

  /** Takes the node of a ServiceL2Status, and the home node that it names; undefined: there is no status. Returns whether they differ. */
  set(key: string, node: string | undefined, home: string | undefined): boolean {
    const last = this.#owners.get(key)
    if (node === undefined) this.#owners.delete(key)
    else this.#owners.set(key, { node, home: home ?? node })
    return last?.node !== node || last?.home !== home
  }

  /** The new home node may not have written its status yet when another program removes the annotation. */
  followHome(key: string, before: Service, after: Service): void {
    const home = findNewHome(before, after)
    if (home && this.#owners.has(key)) this.#owners.set(key, { node: home, home })
  }
}
