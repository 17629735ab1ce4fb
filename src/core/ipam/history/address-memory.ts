/** Records of the existing Services (former-addresses.ts). Reports their former addresses to the index, which assigns these last. */
import type { Ip } from '../../net/ip.ts'
import type { DeletedServices } from './deleted-services.ts'
import { NO_RECORD, listRecorded, withoutIps } from './former-addresses.ts'
import type { AddressRecord } from './former-addresses.ts'
import { sameIps } from '../ledger/ledger.ts'
import type { ReadonlyLedger } from '../ledger/ledger.ts'

/** Of a deleted Service, beside those that it had at the end. */
const MAX_EARLIER = 8

interface Entry {
  readonly record: AddressRecord
  /** Those of the record that the Service does not hold. */
  readonly remembered: readonly Ip[]
}

export class AddressMemory {
  readonly #ledger: ReadonlyLedger
  readonly #deleted: DeletedServices
  /** By key of the Service. */
  readonly #entries = new Map<string, Entry>()

  constructor(ledger: ReadonlyLedger, deleted: DeletedServices) {
    this.#ledger = ledger
    this.#deleted = deleted
  }

  get(service: string): AddressRecord | undefined {
    return this.#entries.get(service)?.record
  }

  /** The ledger must have the allocation of the Service already. */
  set(service: string, record: AddressRecord): void {
    const held = this.#ledger.allocation(service)?.ips ?? []
    const remembered = withoutIps(listRecorded(record), held)
    const before = this.#entries.get(service)
    if (before?.record !== record || !sameIps(before.remembered, remembered))
      this.#put(service, { record, remembered })
    this.#deleted.remove(service)
  }

  /** Call it when the Service is deleted or no longer ours, before the ledger releases its addresses. */
  retire(service: string): void {
    const { own, former } = this.get(service) ?? NO_RECORD
    const last = [...own, ...withoutIps(this.#ledger.allocation(service)?.ips ?? [], own)]
    this.#deleted.add(service, [...last, ...withoutIps(former, last).slice(0, MAX_EARLIER)])
    this.#put(service, undefined)
  }

  /** Replaces addresses in all records. */
  replace(change: (ip: Ip) => Ip): void {
    for (const [service, { record, remembered }] of this.#entries) {
      const changed = { ...record, own: record.own.map(change), former: record.former.map(change) }
      this.#put(service, { record: changed, remembered: remembered.map(change) })
    }
    this.#deleted.replace(change)
  }

  /** The addresses that stay remembered keep their places in the index. */
  #put(service: string, entry: Entry | undefined): void {
    const { addresses } = this.#ledger.pools
    for (const ip of entry?.remembered ?? []) addresses.remember(ip)
    for (const ip of this.#entries.get(service)?.remembered ?? []) addresses.forget(ip)
    if (entry) this.#entries.set(service, entry)
    else this.#entries.delete(service)
  }
}
