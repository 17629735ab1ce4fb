/** Allocator with the state that the API server stores. Compares each decision with that of a naive allocator. */
import assert from 'node:assert/strict'
import { ALLOCATED_FROM_POOL, PREVIOUS_ADDRESSES } from '../../src/core/config/annotations.ts'
import type { Labels } from '../../src/core/config/label-selector.ts'
import type { Service } from '../../src/core/config/model.ts'
import { parsePoolOptions } from '../../src/core/config/parse/pool-annotations.ts'
import { formatRequest } from '../../src/core/ipam/address-request.ts'
import { Allocator } from '../../src/core/ipam/allocator.ts'
import { converge } from '../../src/core/ipam/decision/converge.ts'
import { EXCHANGED } from '../../src/core/ipam/decision/exchange.ts'
import { formerFirst } from '../../src/core/ipam/decision/decision-order.ts'
import { catchUp } from '../../src/core/ipam/history/former-addresses.ts'
import { AGAIN, giveBack } from '../../src/core/ipam/decision/give-back.ts'
import { recordOf } from '../../src/core/ipam/stored/stored-addresses.ts'
import { holdOf } from '../../src/core/ipam/ledger/ledger.ts'
import { inRestoreOrder, restoreAllocation } from '../../src/core/ipam/stored/restore.ts'
import { formatGrants } from '../../src/core/ipam/stored/stored-grants.ts'
import { SpecialAddresses } from '../../src/core/ipam/pools/special-addresses.ts'
import type { AddressUse } from '../../src/core/ipam/pools/special-addresses.ts'
import { formatIp } from '../../src/core/net/ip.ts'
import type { Ip } from '../../src/core/net/ip.ts'
import { rangeContains } from '../../src/core/net/ip-range.ts'
import { expectedIps, mayBeginToShare } from './allocation-oracle.ts'
import type { AllocationState } from './allocation-oracle.ts'
import { finish } from '../../src/core/steps.ts'
import { RESERVED, SEPARATED, poolsOf } from './allocation-steps.ts'
import type { Step } from './allocation-steps.ts'
import { RetainedModel } from './retained-model.ts'
import { ip, service as serviceOf, withAddresses } from './services.ts'
import { countUsage } from '../../src/core/ipam/usage.ts'

/** Much longer than the time in which a Service keeps invalid addresses or gets previous ones back. */
const RETAIN_MS = 7 * 86_400_000

/** Returns the annotations that the user or the controller wrote. */
const pickAnnotations = ({ annotations = {} }: Partial<Service>, author: 'user' | 'controller') =>
  Object.fromEntries(
    Object.entries(annotations).filter(
      ([key]) =>
        [ALLOCATED_FROM_POOL, PREVIOUS_ADDRESSES].includes(key) === (author === 'controller'),
    ),
  )

export class SimulatedCluster {
  readonly services = new Map<string, Service>()
  readonly retained = new RetainedModel()
  pools = poolsOf(['one', 'two', 'chosen'])
  /** Both namespaces have the same labels. */
  readonly #namespaces = new Map<string, Labels>()
  #retain = false
  #now = 0
  #uses: readonly AddressUse[] = []
  #allocator = new Allocator(this.#namespaces)
  #usage: ReturnType<typeof countUsage> = new Map()
  /** Services that get other addresses when they can. */
  readonly waiting = new Set<string>()
  /** When to converge a Service again. */
  readonly #deadlines = new Map<string, number>()

  constructor() {
    this.#setPools()
  }

  /** Applies the change and waits until it has had all its effects. */
  apply(it: Step): void {
    const before = new Map(this.services)
    const waited = new Set(this.waiting)
    this.change(it)
    this.wait(Infinity)
    for (const service of this.services.values()) {
      const expected = this.#expected(service)
      assert.deepEqual(
        service.ingress,
        expected,
        `${service.key} waits for an address that it could get`,
      )
      if (it.kind === 'pools' || it.kind === 'namespace' || it.kind === 'uses') continue
      if (('key' in it && it.key === service.key) || waited.has(service.key)) continue
      const previous = before.get(service.key)?.ingress ?? []
      if (previous.length < service.clusterIPs.length) continue
      assert.deepEqual(service.ingress, previous, `${service.key} was moved without a reason`)
    }
  }

  /** Converges the Services whose deadline is reached within this time. */
  wait(ms: number): void {
    const end = this.#now + ms
    for (;;) {
      const next = Math.min(...this.#deadlines.values())
      if (next > end || next === Infinity) break
      this.#now = next
      this.#convergeFrom([...this.#deadlines].flatMap(([key, at]) => (at <= next ? [key] : [])))
    }
    if (end < Infinity) this.#now = end
  }

  change(it: Step): void {
    switch (it.kind) {
      case 'service':
        this.services.set(it.key, this.#service(it.key, it.spec))
        return this.#convergeFrom([it.key])
      case 'tweak': {
        const service = this.services.get(it.key)
        if (!service) return
        this.services.set(it.key, this.#service(it.key, { ...service, ...it.spec }))
        return this.#convergeFrom([it.key])
      }
      case 'delete': {
        const service = this.services.get(it.key)
        this.services.delete(it.key)
        this.#deadlines.delete(it.key)
        this.waiting.delete(it.key)
        this.#allocator.forgetService(it.key, this.#now)
        if (service && this.#retain && service.ingress.length > 0) {
          const retained = { ...service, ...withAddresses(this.#findReturnable(service)) }
          this.retained.add(retained, [...this.services.values()], this.#now + RETAIN_MS)
        }
        return this.#convergeFrom(this.services.keys())
      }
      case 'pools':
        this.pools = poolsOf(it.names)
        this.#retain = it.retain
        this.#setPools()
        this.#dropLostRetained()
        return this.#convergeFrom(this.services.keys())
      case 'namespace':
        for (const name of ['d', 'e']) this.#namespaces.set(name, it.labels)
        return this.#convergeFrom(this.services.keys())
      case 'uses':
        this.#uses = [
          ...it.nodes.map((text) => ({ text, by: 'node' as const })),
          ...it.externalIps.map((text) => ({ text, by: 'externalIp' as const })),
          ...it.others.map((text) => ({ text, by: 'otherLoadBalancer' as const })),
        ].map(({ text, by }) => ({ ip: ip(text), description: 'used', by }))
        this.#allocator.pools.setSpecial(new SpecialAddresses(this.#uses))
        return this.#convergeFrom(this.services.keys())
      case 'time':
        this.#now += 0.7 * RETAIN_MS
        this.#allocator.retained.expire(this.#now)
        this.retained.filter(({ until }) => until > this.#now)
        return this.#convergeFrom(this.services.keys())
      case 'restart':
        this.#restart()
        return this.#convergeFrom(this.services.keys())
    }
  }

  /** Returns true if the Service keeps an address that it may not have, until it gets another one. */
  isIntruder(key: string): boolean {
    return (
      this.#allocator.ledger.allocation(key)?.holds.some((it) => it.state.name !== 'valid') ?? false
    )
  }

  #holdOf(key: string, text: string) {
    return holdOf(this.#allocator.ledger.allocation(key), ip(text))
  }

  /** Returns false if the Service has addresses that it would not get as a new one, and only keeps them. */
  couldGetAgain(service: Service): boolean {
    const { key } = service
    const canReturn = this.#findReturnable(service).length === service.ingress.length
    const isUsed = service.ips.some((it) => this.#allocator.pools.special.isAnswered(it))
    return !this.waiting.has(key) && !this.isIntruder(key) && canReturn && !isUsed
  }

  /** Returns the usage by pool, calculated only for the pools that have changed since the last call. */
  usage(): ReturnType<typeof countUsage> {
    const changed = this.#allocator.pools.takeChanged()
    const unchanged = [...this.#usage].filter(([name]) => this.pools.has(name))
    this.#usage = new Map([...unchanged, ...countUsage(this.#allocator.ledger, changed)])
    assert.deepEqual(this.#usage, countUsage(this.#allocator.ledger))
    return this.#usage
  }

  #setPools(): void {
    const options = [...this.pools].map(([name, { ranges }]) => {
      const annotations = {
        'bellwether.io/reserved-addresses': RESERVED,
        'bellwether.io/share-within-namespace': `${SEPARATED.includes(name)}`,
        ...(this.#retain && { 'bellwether.io/retain-addresses': `${RETAIN_MS}ms` }),
      }
      return [name, parsePoolOptions(name, annotations, ranges).options] as const
    })
    this.#allocator.setPools(this.pools, new Map(options))
  }

  /** Restores current addresses first, then retained ones. */
  #restart(): void {
    const { retained } = this.#allocator
    const stored = [...this.pools.keys()].flatMap((pool) => retained.list(pool))
    const limits = [...this.pools.keys()].flatMap((pool) => retained.listLimits(pool))
    this.#allocator = new Allocator(this.#namespaces)
    this.#allocator.pools.setSpecial(new SpecialAddresses(this.#uses))
    this.#setPools()
    for (const service of finish(inRestoreOrder(this.#allocator, [...this.services.values()]))) {
      restoreAllocation(this.#allocator, service, this.#now)
    }
    for (const { retainedUntil, ...holding } of stored) {
      this.#allocator.retained.restore(holding, this.#now, retainedUntil)
    }
    for (const it of limits) this.#allocator.retained.setLimit(it.namespace, it.services)
    // All Services converge next in any case.
    this.#allocator.pools.takeFreed()
  }

  /** Retained addresses are free if their pool is gone or retains nothing, or if the Service cannot get them. */
  #dropLostRetained(): void {
    this.retained.keepAddresses((service) =>
      this.#findReturnable(service).filter((text) => this.#retain && this.#poolOf(text)),
    )
  }

  #findReturnable(service: Service): readonly string[] {
    return service.ingress.filter((text) =>
      [...this.services.values(), ...this.retained.services].every(
        (it) =>
          it.key === service.key ||
          !it.ingress.includes(text) ||
          mayBeginToShare(it, service, SEPARATED.includes(this.#poolOf(text) ?? '')),
      ),
    )
  }

  #poolOf(text: string): string | undefined {
    const pool = [...this.pools.values()].find(({ ranges }) =>
      ranges.some((range) => rangeContains(range, ip(text))),
    )
    return pool?.name
  }

  #service(key: string, spec: Partial<Service>): Service {
    const previous = this.services.get(key)
    const [namespace = '', name = ''] = key.split('/')
    return {
      ...serviceOf(name),
      key,
      namespace,
      ...withAddresses(previous?.ingress ?? []),
      ...spec,
      annotations: {
        ...pickAnnotations(spec, 'user'),
        ...pickAnnotations(previous ?? {}, 'controller'),
      },
    }
  }

  /** Converges the waiting Services again whenever an address was freed, as the controller does. */
  #convergeFrom(keys: Iterable<string>): void {
    let rounds = 0
    for (let next = [...keys]; next.length > 0;) {
      assert.ok(rounds++ < 100, 'the Services never settle')
      const items = next.map((key) => ({ service: this.services.get(key) ?? assert.fail(key) }))
      for (const item of formerFirst(this.#allocator, items, this.#now)) {
        if (item) this.#convergeOne(item.service.key)
      }
      next = this.#allocator.pools.takeFreed()
        ? [...this.services.keys()].filter((key) => this.waiting.has(key))
        : []
    }
  }

  #convergeOne(key: string): void {
    const service = this.services.get(key)
    assert.ok(service)
    const expectedAlone = this.#expected(service)
    const result = converge(this.#allocator, service, this.#now)
    // The naive allocator knows no exchange: it judges each of the two Services after the other one has moved.
    const hasPartner = [...this.services.keys()].some((it) => this.#takeExchanged(it))
    const expected = hasPartner ? this.#expected(service) : expectedAlone
    if (hasPartner) assert.notDeepEqual(result.ips, expectedAlone, `${key} needs no exchange`)
    const { ips, pool, record } = result
    // The controller sees its own write, and judges the Service again.
    const isRenamed = pool !== (service.annotations[ALLOCATED_FROM_POOL] ?? pool)
    const isJudgedAgain = isRenamed && ips.length > 1 && ips.join() === service.ingress.join()
    const deadline = result.deadline === Infinity && isJudgedAgain ? this.#now : result.deadline
    if (result.waiting) this.waiting.add(key)
    else this.waiting.delete(key)
    const hadDeadlines = this.#deadlines.size > 0
    if (deadline === Infinity) this.#deadlines.delete(key)
    else this.#deadlines.set(key, deadline)
    // While a Service has a deadline, it and others can have addresses that are invalid or were lost.
    if (this.#allocator.pools.seen.size === 0)
      assert.deepEqual(ips, service.ingress, `${key} waits for a pool`)
    else if (!hadDeadlines && deadline === Infinity) {
      // An exchange orders the addresses by family, not as requested. So does a Service that gets one of two back.
      const isBack = service.ingress.length === 0 && result.events[0]?.message.endsWith(AGAIN)
      const ordered = (texts: readonly string[]) =>
        hasPartner || isBack ? texts.toSorted() : texts
      assert.deepEqual(ordered(ips), ordered(expected), `${key}: ${JSON.stringify(result.events)}`)
    }
    const annotations = {
      ...pickAnnotations(service, 'user'),
      ...(pool !== undefined && { [ALLOCATED_FROM_POOL]: pool }),
      ...(record !== undefined && { [PREVIOUS_ADDRESSES]: record }),
    }
    const storedGrants = { message: formatGrants(this.#allocator.ledger, service) ?? '', since: '' }
    this.services.set(key, { ...service, ...withAddresses(ips), annotations, storedGrants })
    this.retained.delete(key)
    const isBeside = (it: Service) =>
      it.ingress.some((text) => this.#holdOf(key, text)?.state.name === 'valid')
    this.retained.keepAddresses((it) => (isBeside(it) ? this.#findReturnable(it) : it.ingress))
  }

  /** Gives the Service the addresses that it has just got in an exchange. Returns whether there are any. */
  #takeExchanged(key: string): boolean {
    const service = this.services.get(key)
    const { ips = [], unreported } = this.#allocator.ledger.allocation(key) ?? {}
    const texts = ips.map(formatIp)
    if (!service || unreported !== EXCHANGED || texts.join() === service.ingress.join())
      return false
    assert.ok(this.waiting.has(key), `${key} did not wait for other addresses`)
    this.services.set(key, { ...service, ...withAddresses(texts) })
    return true
  }

  #expected(service: Service): readonly string[] {
    const others = [...this.services.values()].filter(({ key }) => key !== service.key)
    const usedBy = (by: AddressUse['by']) =>
      this.#uses.flatMap((use) => (use.by === by ? [formatIp(use.ip)] : []))
    const situation: AllocationState = {
      pools: [...this.pools.values()],
      reserved: new Set([...RESERVED.split(','), ...usedBy('otherLoadBalancer')]),
      externalIps: new Set(usedBy('externalIp')),
      nodes: new Set(usedBy('node')).difference(new Set(usedBy('otherLoadBalancer'))),
      answered: new Set([...usedBy('node'), ...usedBy('otherLoadBalancer')]),
      remembered: this.#listRemembered(),
      separated: SEPARATED,
      holders: others,
      grantOf: (key, text) => this.#holdOf(key, text)?.grant,
      deleted: this.retained.services.filter(({ key }) => key !== service.key),
      namespaceLabels: this.#namespaces.get('d') ?? {},
    }
    const retained = this.retained.get(service.key)?.ingress ?? []
    // The naive allocator has no memory: it takes the record, and the own addresses that return, from the real one.
    const allocator = this.#allocator
    const current = allocator.ledger.allocation(service.key)
    const record = catchUp(
      recordOf(allocator, service, this.#now),
      current?.ips ?? [],
      formatRequest(service),
      this.#now,
    )
    const returned = giveBack(allocator, service, record, current)?.ips.map(formatIp)
    return expectedIps(
      situation,
      { ...service, ...(returned && withAddresses(returned)) },
      retained,
      {
        own: record.own.map(formatIp),
        former: record.former.map(formatIp),
      },
    )
  }

  #listRemembered(): readonly string[] {
    const { addresses } = this.#allocator.pools
    const ips: Ip[] = []
    for (const pool of this.pools.values()) {
      for (const family of [4, 6] as const) {
        const next = () => addresses.oldestRemembered(pool, family, ips)
        for (let it = next(); it; it = next()) ips.push(it)
      }
    }
    return ips.map(formatIp)
  }
}
