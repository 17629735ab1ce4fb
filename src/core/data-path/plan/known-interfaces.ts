/**
 * Interfaces on which this node announces, with their subnets. One that has lost its link stays known: when it is back, packets of
 * open connections may arrive before the speaker can change the routes.
 */
import type { IpRange } from '../../net/ip-range.ts'
import { LIFETIME_S } from '../rules/tables.ts'

const KEPT_MS = LIFETIME_S * 1000

export interface InterfaceSubnet {
  readonly name: string
  readonly subnet: IpRange
}

export class KnownInterfaces {
  readonly #interfaces = new Map<
    string,
    { readonly subnets: readonly IpRange[]; readonly seenAt: number }
  >()

  /** Takes the interfaces with a link. `subnetsOf`: returns the subnets of one. */
  update(names: readonly string[], subnetsOf: (name: string) => readonly IpRange[], now: number) {
    for (const name of names) {
      const found = subnetsOf(name)
      // The addresses may come a moment after the link.
      const subnets = found.length > 0 ? found : (this.#interfaces.get(name)?.subnets ?? [])
      this.#interfaces.set(name, { subnets, seenAt: now })
    }
    for (const [name, { seenAt }] of this.#interfaces) {
      if (now - seenAt >= KEPT_MS) this.#interfaces.delete(name)
    }
  }

  get names(): string[] {
    return [...this.#interfaces.keys()]
  }

  get subnets(): InterfaceSubnet[] {
    return [...this.#interfaces].flatMap(([name, { subnets }]) =>
      subnets.map((subnet) => ({ name, subnet })),
    )
  }
}
