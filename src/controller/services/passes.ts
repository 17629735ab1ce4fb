/**
 * A pass decides about the changed Services, or about all after a change of the configuration. Then it offers the addresses that
 * have become free to those that wait. It works in slices, and writes only results that differ.
 */
import { parseInto } from '../../adapters/kubernetes/parse-into.ts'
import type { Steps } from '../../core/steps.ts'
import { parseService } from '../../core/config/kubernetes-objects.ts'
import type { Service } from '../../core/config/model.ts'
import type { Allocator } from '../../core/ipam/allocator.ts'
import { formerFirst } from '../../core/ipam/decision/decision-order.ts'
import { grantEarly } from '../../core/ipam/decision/early-grants.ts'
import { inRestoreOrder, restoreAllocation } from '../../core/ipam/stored/restore.ts'
import type { Clock } from '../../ports/clock.ts'
import type { Change } from '../../ports/cluster.ts'
import type { Log } from '../../ports/log.ts'
import { SERVICES } from '../../ports/resources.ts'
import type { RecordEvent } from '../events.ts'
import type { HomeNodeController } from '../home-nodes/home-node-controller.ts'
import type { Speakers } from '../home-nodes/speakers.ts'
import type { ActivePools } from '../pools/active-pools.ts'
import type { ClusterAddresses } from './cluster-addresses.ts'
import { PassScheduler } from './pass-scheduler.ts'
import type { ServiceDecisions } from './service-decisions.ts'
import type { ServiceRecord, ServiceRecords } from './service-records.ts'
import { DATE_CHECK_INTERVAL_MS, TermTime } from './term-time.ts'
import type { UnservedClasses } from './unserved-classes.ts'

/**
 * Each round can free addresses for the next one. Users can build long chains, and the same thread renews the
 * Lease: after so many rounds, other work comes first.
 */
const MAX_ROUNDS = 10

export interface PassOptions {
  /** Default: the parser of core/config. */
  readonly parseService?: typeof parseService | undefined
  /** No pass begins while the pools lag behind the objects from which they are translated. */
  readonly poolLag?: { readonly isLagging: boolean; onEnd: () => void } | undefined
}

interface PassParts extends PassOptions {
  readonly clock: Clock
  readonly log: Log
  readonly recordEvent: RecordEvent
  readonly allocator: Allocator
  readonly services: ServiceRecords
  readonly pools: ActivePools
  readonly speakers: Speakers
  readonly clusterAddresses: ClusterAddresses
  readonly homeNodes: HomeNodeController
  readonly unservedClasses: UnservedClasses
  readonly decisions: ServiceDecisions
  /** Returns whether all objects are listed. */
  readonly isSynced: () => boolean
}

export class Passes {
  readonly #parts: PassParts
  readonly #time: TermTime
  readonly #scheduler: PassScheduler
  #restored = false
  #isAllDirty = true
  #dirty = new Set<string>()
  /** Changes of Services that wait until the pass begins to decide. */
  #heldChanges: Change[] | undefined

  constructor(parts: PassParts) {
    this.#parts = parts
    this.#time = new TermTime(parts.clock)
    this.#scheduler = new PassScheduler(parts.clock, () => this.#newPass())
  }

  trigger(): void {
    this.#scheduler.trigger()
  }

  reconcileAll(): void {
    this.#isAllDirty = true
    if (this.#restored) this.trigger()
  }

  /** Decides about these Services again, although they have not changed. */
  reconcileServices(keys: Iterable<string>): void {
    for (const key of keys) this.#dirty.add(key)
    if (this.#restored) this.trigger()
  }

  onServiceChange(change: Change): void {
    const { services, clusterAddresses, unservedClasses, allocator, decisions } = this.#parts
    if (change.kind === 'synced') return
    if (this.#heldChanges) return void this.#heldChanges.push(change)
    const { key } = change
    const parse = this.#parts.parseService ?? parseService
    const service = change.kind === 'upsert' ? parse(change.object) : undefined
    if (service) {
      services.byKey.set(key, { object: change.object, service })
      this.#dirty.add(key)
      return
    }
    this.#dirty.delete(key)
    clusterAddresses.deleteService(key)
    unservedClasses.deleteService(key)
    if (!services.byKey.delete(key)) return
    allocator.forgetService(key, this.#time.now(), this.#listUndecided())
    decisions.forget(key)
  }

  /** Yields the Services that may still get an address: those that wait, and those of the next pass. */
  *#listUndecided(): Generator<string, void> {
    const { decisions, services } = this.#parts
    for (const key of decisions.waiting.keys.union(this.#dirty)) {
      const record = services.byKey.get(key)
      if (record && decisions.isOurs(record.service)) yield key
    }
  }

  onNamespaceChange(change: Change): void {
    const { byKey, namespaces } = this.#parts.services
    const setLabels = parseInto(namespaces, ({ metadata }) => metadata.labels ?? {})
    if (setLabels(change) === 'unchanged' || change.kind !== 'upsert' || this.#isAllDirty) return
    for (const [key, { service }] of byKey)
      if (service.namespace === change.key) this.#dirty.add(key)
  }

  /** During a migration, speakers of MetalLB run, too. */
  onSpeakerChange(): void {
    const { allocator, pools, speakers, clusterAddresses, isSynced } = this.#parts
    const { combinesPools, usedAddresses, interfaceAddresses, prefixes } = speakers
    const hasPrefixes = pools.prefixes.setNodes(prefixes, this.#time.now())
    const isChanged = clusterAddresses.setUsedAddresses(usedAddresses)
    const hasNodeChanged = clusterAddresses.setInterfaceAddresses(interfaceAddresses)
    if (isChanged || combinesPools !== allocator.combinesPools) this.#isAllDirty = true
    else if (!hasPrefixes && !hasNodeChanged && this.#restored) return
    allocator.combinesPools = combinesPools
    if (isSynced()) this.trigger()
  }

  /** One reconciliation. It can pause after each Service. */
  *#newPass(): Steps {
    const { poolLag, decisions, allocator, log, services, pools } = this.#parts
    if (poolLag?.isLagging) return
    const isFirst = !this.#restored
    const held: Change[] = (this.#heldChanges = [])
    const batch = yield* this.#begin(isFirst)
    this.#heldChanges = undefined
    for (const change of held) this.onServiceChange(change)
    if (!batch) return
    const { records, now } = batch
    const { waiting } = decisions
    for (const record of formerFirst(allocator, records, now)) {
      const current = record && this.#findCurrent(record)
      if (current && !waiting.join(current.service)) decisions.converge(current, now)
      yield
    }
    let round = 0
    for (let freed; round < MAX_ROUNDS && (freed = allocator.pools.takeFreed()); round++) {
      for (const record of waiting.next(freed, now)) {
        const current = record && this.#findCurrent(record)
        if (current) decisions.converge(current, now)
        yield
      }
    }
    if (isFirst) log.info('initial-reconcile-done', { services: services.byKey.size })
    pools.publish(now, isFirst)
    this.#scheduler.repeatAfter(round < MAX_ROUNDS ? this.#nextDeadline - this.#time.now() : 0)
  }

  /** Takes the changes, up to the first decision. Returns undefined if it cannot decide yet. */
  *#begin(isFirst: boolean): Steps<{ records: readonly ServiceRecord[]; now: number } | undefined> {
    const { allocator, pools, speakers, decisions, homeNodes, unservedClasses } = this.#parts
    if (yield* pools.update()) {
      this.#isAllDirty = true
      homeNodes.checkAll()
    }
    if (!pools.isLoaded || !speakers.isKnown) return undefined
    if (isFirst) yield* this.#restore()
    this.#followDate()
    const now = this.#time.now()
    allocator.retained.expire(now)
    for (const key of decisions.deadlines.takeDue(now)) this.#dirty.add(key)
    const records = this.#takeDirty()
    for (const { service } of records) {
      yield
      this.#setClusterAddresses(service)
      if (decisions.isOurs(service)) homeNodes.setService(service, this.#parts.clock.now())
      unservedClasses.setService(service, now, isFirst)
    }
    this.#reportUnservedClasses(now)
    decisions.checkHolders(this.#parts.clusterAddresses.apply(allocator), now)
    for (const { service } of records)
      if (decisions.isOurs(service) && grantEarly(allocator, service)) yield
    return { records, now }
  }

  /** Leaves out a Service that has arrived before its namespace, if the labels of that decide about the pool. */
  #takeDirty(): readonly ServiceRecord[] {
    const { allocator, services } = this.#parts
    const { byKey, namespaces } = services
    const records = services.inOrder(this.#isAllDirty ? byKey.keys() : this.#dirty)
    this.#isAllDirty = false
    this.#dirty = new Set()
    const known = records.filter(({ service }) => namespaces.has(service.namespace))
    if (known.length === records.length) return records
    const pools = allocator.pools.byName.values()
    return pools.some((it) => it.serviceAllocation?.namespaceSelectors.length) ? known : records
  }

  /**
   * Returns undefined for a Service that has changed during a pause. The next pass takes it, since the pools may have changed before
   * it. A displaced one cannot wait: a later Service of this pass could take its address.
   */
  #findCurrent(record: ServiceRecord): ServiceRecord | undefined {
    const { key } = record.service
    const current = this.#parts.services.byKey.get(key)
    return current === record || this.#parts.decisions.displaced.has(key) ? current : undefined
  }

  #setClusterAddresses(service: Service): void {
    this.#parts.clusterAddresses.setService(service, this.#parts.decisions.isServedByOther(service))
  }

  #reportUnservedClasses(now: number): void {
    const { unservedClasses, services, recordEvent } = this.#parts
    const due = unservedClasses.takeDue(now)
    for (const { object, service } of services.inOrder(due)) {
      const event = unservedClasses.describe(service)
      if (event) recordEvent(object, SERVICES, event)
    }
  }

  get #nextDeadline(): number {
    const { allocator, unservedClasses, decisions, pools } = this.#parts
    const expiresAt = allocator.retained.nextDeadline
    return Math.min(
      expiresAt,
      expiresAt < Infinity ? this.#time.now() + DATE_CHECK_INTERVAL_MS : Infinity,
      unservedClasses.nextDeadline,
      decisions.deadlines.nextDeadline,
      pools.prefixes.nextDeadline,
    )
  }

  /** Assigns all current addresses again, then the retained ones. */
  *#restore(): Steps {
    const { services, decisions, clusterAddresses, allocator, pools } = this.#parts
    // The step before has indexed all pools.
    yield
    this.#restored = true
    this.#time.setToDate()
    const now = this.#time.now()
    const ours: Service[] = []
    for (const { service } of services.inOrder(services.byKey.keys())) {
      if (decisions.isOurs(service)) ours.push(service)
      else this.#setClusterAddresses(service)
    }
    clusterAddresses.apply(allocator)
    for (const service of yield* inRestoreOrder(allocator, ours)) {
      restoreAllocation(allocator, service, now)
      yield
    }
    yield* pools.restore(now)
  }

  /** Writes all stored times again after a step of the wall clock. */
  #followDate(): void {
    const { allocator, pools } = this.#parts
    const offsetMs = this.#time.readDateOffset(allocator.dateOffsetMs)
    if (offsetMs === allocator.dateOffsetMs) return
    allocator.dateOffsetMs = offsetMs
    this.#isAllDirty = true
    pools.markAllChanged()
  }
}
