/** Index of the Services on one address: finds the conflicts of a Service without comparing it with each one. */
import type { Service } from '../../core/config/model.ts'
import { fullSharingOf, sharingConflict } from '../../core/ipam/ledger/sharing.ts'

interface Holder {
  readonly service: Service
  readonly position: number
}

export class SharingConflicts {
  /** The first holder, and the first ones whose key or backend differs from its own. */
  readonly #samples = new Map<'first' | 'key' | 'backend', Holder>()
  readonly #byPort = new Map<string, Holder[]>()
  #count = 0

  constructor(services: readonly Service[] = []) {
    for (const service of services) this.add(service)
  }

  add(service: Service): void {
    const holder = { service, position: this.#count++ }
    const first = this.#samples.get('first') ?? holder
    this.#samples.set('first', first)
    const sharing = fullSharingOf(service)
    for (const field of ['key', 'backend'] as const) {
      const differs = sharing[field] !== fullSharingOf(first.service)[field]
      if (differs && !this.#samples.has(field)) this.#samples.set(field, holder)
    }
    for (const port of sharing.ports)
      if (!this.#byPort.get(port)?.push(holder)) this.#byPort.set(port, [holder])
  }

  /**
   * Returns some of the others with which the Service may not share the address, in their order. They include the first
   * one with another key, with another backend, and with each of its ports.
   */
  of(service: Service): Service[] {
    const sharing = fullSharingOf(service)
    const isOther = (it: Holder) => it.service.key !== service.key
    const onPorts = sharing.ports.flatMap((port) => this.#byPort.get(port)?.find(isOther) ?? [])
    return [...new Set([...this.#samples.values(), ...onPorts].filter(isOther))]
      .sort((a, b) => a.position - b.position)
      .map((it) => it.service)
      .filter((it) => sharingConflict(fullSharingOf(it), sharing) !== undefined)
  }
}
