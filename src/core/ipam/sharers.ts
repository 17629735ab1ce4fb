/** Finds the holders of an address that may be in the way of a Service, without a comparison with each of a thousand that fit. */
import { Counts } from '../counts.ts'
import type { Ip } from '../net/ip.ts'
import { ipKey } from './address-index.ts'
import type { AddressKey } from './address-index.ts'
import { commonPorts, namespaceOf } from './sharing.ts'
import type { Sharing } from './sharing.ts'

export interface Sharer {
  /** Its key. */
  readonly service: string
  readonly sharing: Sharing
}

/** Sharing key and backend, as one text. */
const kindOf = ({ sharing: { key, backend } }: Sharer): string => `${key.length} ${key}${backend}`

/** Returns whether no rule of sharing-conflicts.ts or grants.ts can keep the two apart. */
export const fitTogether = (a: Sharer, b: Sharer, needsOneNamespace: boolean): boolean =>
  a.sharing.key !== '' &&
  a.sharing.key === b.sharing.key &&
  a.sharing.backend === b.sharing.backend &&
  (!needsOneNamespace || namespaceOf(a.service) === namespaceOf(b.service)) &&
  commonPorts(a.sharing.ports, b.sharing.ports).length === 0

/** Counts the holders that have a sharing key. */
export class Sharers {
  readonly #byAddress = new Map<AddressKey, Record<'kinds' | 'namespaces' | 'ports', Counts>>()

  count(ip: Ip, holder: Sharer, change: 1 | -1): void {
    if (holder.sharing.key === '') return
    const counts = this.#byAddress.get(ipKey(ip)) ?? {
      kinds: new Counts(),
      namespaces: new Counts(),
      ports: new Counts(),
    }
    counts.kinds.add(kindOf(holder), change)
    counts.namespaces.add(namespaceOf(holder.service), change)
    for (const port of holder.sharing.ports) counts.ports.add(port, change)
    if (counts.kinds.size > 0) this.#byAddress.set(ipKey(ip), counts)
    else this.#byAddress.delete(ipKey(ip))
  }

  /** Returns whether the Service fits together with each of the `holders`. `own`: how it holds the address itself, as one of them. */
  fitsAll(
    ip: Ip,
    sharer: Sharer,
    { holders, own }: { readonly holders: number; readonly own: Sharer | undefined },
    needsOneNamespace: boolean,
  ): boolean {
    const counts = this.#byAddress.get(ipKey(ip))
    const kind = kindOf(sharer)
    if (counts?.kinds.get(kind) !== holders) return false
    if (needsOneNamespace && counts.namespaces.get(namespaceOf(sharer.service)) !== holders) {
      return false
    }
    const { ports } = sharer.sharing
    const uses = ports.reduce((sum, port) => sum + counts.ports.get(port), 0)
    return uses === commonPorts(own?.sharing.ports ?? [], ports).length
  }
}
