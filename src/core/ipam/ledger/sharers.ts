/**
 * Index of the holders of one shared address. It finds those that are in the way of a Service without a look at each of a thousand.
 * Apart from their ports, the holders of a group are alike for all rules of sharing-conflicts.ts and grants.ts, so the first one
 * stands for the others.
 */
import { countWhile, haveSameItems } from '../../list-changes.ts'
import { commonPorts, namespaceOf } from './sharing.ts'
import type { Sharing } from './sharing.ts'

/** No further Service gets an address that has so many. More of them keep it. */
export const MAX_SHARERS = 2000

export interface Sharer {
  /** Its key. */
  readonly service: string
  readonly sharing: Sharing
}

/** Returns whether no rule of sharing-conflicts.ts or grants.ts can keep the two apart. */
export const fitTogether = (a: Sharer, b: Sharer, needsOneNamespace: boolean): boolean =>
  a.sharing.key !== '' &&
  a.sharing.key === b.sharing.key &&
  a.sharing.backend === b.sharing.backend &&
  (!needsOneNamespace || namespaceOf(a.service) === namespaceOf(b.service)) &&
  commonPorts(a.sharing.ports, b.sharing.ports).length === 0

/** Sharing key and backend, as one text. */
const kindOf = ({ key, backend }: Sharing): string => `${key.length} ${key}${backend}`

interface Holder {
  readonly service: string
  /** Rises with each Service that joins the address. */
  readonly position: number
  readonly kind: string
  readonly group: string
  readonly ports: readonly string[]
}

/** Lists of holders, each in order of position. */
type Lists = Map<string, Holder[]>

function insert(lists: Lists, key: string, holder: Holder): void {
  const list = lists.get(key)
  if (list) list.splice(countBefore(list, holder), 0, holder)
  else lists.set(key, [holder])
}

function remove(lists: Lists, key: string, holder: Holder): void {
  const list = lists.get(key) ?? []
  list.splice(countBefore(list, holder), 1)
  if (list.length === 0) lists.delete(key)
}

const countBefore = (list: readonly Holder[], { position }: Holder): number =>
  countWhile(list, (it) => it.position < position)

export class Sharers {
  readonly #holders = new Map<string, Holder>()
  /** The groups of each kind. */
  readonly #kinds = new Map<string, Lists>()
  readonly #byPort: Lists = new Map()
  #nextPosition = 0

  /** Adds a holder, or replaces it in its position. `state`: all else that the rules read, beside its namespace. */
  set({ service, sharing }: Sharer, state: string): void {
    const before = this.#holders.get(service)
    const [kind, group, { ports }] = [kindOf(sharing), `${namespaceOf(service)} ${state}`, sharing]
    if (before?.kind === kind && before.group === group && haveSameItems(before.ports, ports))
      return
    this.delete(service)
    const position = before?.position ?? this.#nextPosition++
    const holder = { service, position, kind, group, ports }
    this.#holders.set(service, holder)
    const groups = this.#kinds.get(kind) ?? new Map<string, Holder[]>()
    this.#kinds.set(kind, groups)
    insert(groups, group, holder)
    for (const port of ports) insert(this.#byPort, port, holder)
  }

  delete(service: string): void {
    const holder = this.#holders.get(service)
    const groups = holder && this.#kinds.get(holder.kind)
    if (!holder || !groups) return
    this.#holders.delete(service)
    remove(groups, holder.group, holder)
    if (groups.size === 0) this.#kinds.delete(holder.kind)
    for (const port of holder.ports) remove(this.#byPort, port, holder)
  }

  /**
   * Returns the keys of the holders that have one of the ports, and of the first of each group, in their order. `fitting`: leaves out
   * the groups with this key and backend, which can be one for each of many namespaces.
   */
  find(ports: readonly string[], ignored: readonly string[], fitting?: Sharing): string[] {
    const counts = ({ service }: Holder) => !ignored.includes(service)
    const found = new Set(ports.flatMap((port) => this.#byPort.get(port)?.filter(counts) ?? []))
    const skipped = fitting && kindOf(fitting)
    for (const [kind, groups] of this.#kinds) {
      if (kind === skipped) continue
      for (const group of groups.values()) {
        const first = group.find(counts)
        if (first) found.add(first)
      }
    }
    return [...found].sort((a, b) => a.position - b.position).map(({ service }) => service)
  }
}
