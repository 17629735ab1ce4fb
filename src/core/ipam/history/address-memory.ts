/** Records of all Services (former-addresses.ts). Reports their former addresses to the index, which assigns these last. */
import type { Ip } from '../../net/ip.ts'
import { NO_RECORD, listRecorded, withoutIps } from './former-addresses.ts'
import type { AddressRecord } from './former-addresses.ts'
import { sameIps } from '../ledger/ledger.ts'
import type { ReadonlyLedger } from '../ledger/ledger.ts'

/** When there are more deleted Services, the first ones are forgotten. */
export const MAX_DELETED = 10_000
/** Of a deleted Service, beside those that it had at the end. */
const MAX_EARLIER = 8

interface Entry {
  readonly record: AddressRecord
  /** Those of the record that the Service does not hold. */
  readonly remembered: readonly Ip[]
}

export class AddressMemory {
  readonly #ledger: ReadonlyLedger
  /** By key of the Service. */
  readonly #existing = new Map<string, Entry>()
  /** In the order of their deletion. */
  readonly #deleted = new Map<string, Entry>()

  constructor(ledger: ReadonlyLedger) {
    this.#ledger = ledger
  }

  get(service: string): AddressRecord | undefined {
    return this.#existing.get(service)?.record
  }

  getDeleted(service: string): AddressRecord | undefined {
    return this.#deleted.get(service)?.record
  }

  /** The ledger must have the allocation of the Service already. */
  set(service: string, record: AddressRecord): void {
    const held = this.#ledger.allocation(service)?.ips ?? []
    const remembered = withoutIps(listRecorded(record), held)
    const before = this.#existing.get(service)
    if (before?.record === record && sameIps(before.remembered, remembered)) return
    const entry = this.#remember(record, remembered)
    this.#forget(service)
    this.#existing.set(service, entry)
  }

  /** Call it when the Service is deleted or no longer ours, before the ledger releases its addresses. */
  retire(service: string): void {
    const before = this.get(service)
    if (!before) return
    const held = this.#ledger.allocation(service)?.ips ?? []
    const last = [...before.own, ...withoutIps(held, before.own)]
    const former = [...last, ...withoutIps(before.former, last).slice(0, MAX_EARLIER)]
    this.#setDeleted(service, former)
  }

  /** Yields the former addresses of each deleted Service, in the order of their deletion. */
  *listDeleted(): Generator<readonly [string, readonly Ip[]], void> {
    for (const [service, { record }] of this.#deleted) yield [service, record.former]
  }

  /** Takes what `listDeleted` of an earlier leader has yielded. The Service may have been created again since. */
  restoreDeleted(service: string, former: readonly Ip[]): void {
    const existing = this.get(service)
    if (!existing) this.#setDeleted(service, former)
    else if (listRecorded(existing).length === 0) this.set(service, { ...existing, former })
  }

  #setDeleted(service: string, former: readonly Ip[]): void {
    const entry = this.#remember({ ...NO_RECORD, former }, former)
    this.#forget(service)
    if (former.length > 0) this.#deleted.set(service, entry)
    if (this.#deleted.size > MAX_DELETED) this.#forget(this.#deleted.keys().next().value ?? '')
  }

  /** Replaces addresses in all records. */
  replace(change: (ip: Ip) => Ip): void {
    for (const entries of [this.#existing, this.#deleted]) {
      for (const [service, { record, remembered }] of entries) {
        const changed = {
          ...record,
          own: record.own.map(change),
          former: record.former.map(change),
        }
        entries.set(service, this.#remember(changed, remembered.map(change)))
        for (const ip of remembered) this.#ledger.pools.addresses.forget(ip)
      }
    }
  }

  /** Comes before the former entry is forgotten, so that its addresses keep their places in the index. */
  #remember(record: AddressRecord, remembered: readonly Ip[]): Entry {
    for (const ip of remembered) this.#ledger.pools.addresses.remember(ip)
    return { record, remembered }
  }

  #forget(service: string): void {
    const entry = this.#existing.get(service) ?? this.#deleted.get(service)
    for (const ip of entry?.remembered ?? []) this.#ledger.pools.addresses.forget(ip)
    this.#existing.delete(service)
    this.#deleted.delete(service)
  }
}
