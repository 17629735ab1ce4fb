/** Compares the indexes of shared and requested addresses with a look at each Service. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { ip, service as plainService } from '../../../../test/fakes/services.ts'
import { ALLOW_SHARED_IP } from '../../config/annotations.ts'
import type { Service } from '../../config/model.ts'
import { includesIp } from '../../net/ip.ts'
import type { Ip } from '../../net/ip.ts'
import { renewGrant } from './grants.ts'
import { PoolTable } from '../pools/pool-table.ts'
import { Ledger } from './ledger.ts'
import type { Allocation } from './ledger.ts'
import type { Sharer } from './sharers.ts'
import { claimantOf, describeConflict } from './sharing-conflicts.ts'

const newPools = () => new PoolTable(new Map())

class PlainLedger extends Ledger {
  override rivals(ip: Ip, { service }: Sharer): readonly Allocation[] {
    return this.otherGroups(ip, service)
  }

  override otherGroups(ip: Ip, service: string): readonly Allocation[] {
    return [...this.holders(ip)].filter((it) => it.service !== service)
  }
}

const [SHARED, OTHER] = [ip('10.0.0.1'), ip('10.0.0.2')]
const mostly = <T>(usual: T, ...others: T[]) =>
  fc.oneof({ weight: 3, arbitrary: fc.constant(usual) }, fc.constantFrom(...others))

/** A version of one of eight Services, and what the ledger records of it. */
const version = fc.record({
  number: fc.nat(7),
  key: fc.constantFrom('k', 'k', 'k', 'l', 'l', ''),
  /** Undefined: a port of its own. */
  port: mostly(undefined, 80, 81),
  isLocal: mostly(false, true),
  ips: mostly([SHARED], [SHARED, OTHER], [SHARED, SHARED], [OTHER], []),
  hasKey: fc.boolean(),
  hasPorts: mostly(true, false),
  end: mostly(undefined, 'finalizer', 'deleted'),
  /** Empty: any address of the pool. */
  requested: fc.constantFrom(undefined, [], [SHARED], [SHARED, OTHER]),
})
type Version = typeof version extends fc.Arbitrary<infer T> ? T : never
const history = fc.array(version, { minLength: 5, maxLength: 20, size: 'max' })

function toService({ number, key, port, isLocal }: Version): Service {
  const namespace = number < 2 ? 'b' : 'a'
  return {
    ...plainService(`s${number}`, { annotations: key === '' ? {} : { [ALLOW_SHARED_IP]: key } }),
    key: `${namespace}/s${number}`,
    namespace,
    ports: [{ protocol: 'TCP', port: port ?? 1000 + number }],
    ...(isLocal && { externalTrafficPolicy: 'Local', selector: { app: 'a' } }),
  }
}

function put(ledger: Ledger, it: Version): void {
  const service = toService(it)
  const { sharing } = claimantOf(service)
  const grant = { hasKey: it.hasKey, ports: it.hasPorts ? sharing.ports : [] }
  const request = { families: [], oneFamilySuffices: false, pool: 'p' }
  ledger.put({
    service: service.key,
    pool: 'p',
    sharing,
    holds: it.ips.map((ip) => ({ ip, state: { name: 'valid' }, grant })),
    ...(it.end === 'finalizer' && { pendingFinalizers: ['example.com/wait'] }),
    ...(it.end === 'deleted' && { retainedUntil: 1 }),
    ...(it.requested && { move: { service, request: { ...request, ips: it.requested } } }),
  })
}

/** Returns what the rules say to each Service. `planned`: it is about to leave the address. */
const judge = (ledger: Ledger, all: readonly Version[], planned: Version) =>
  all.map((it) => {
    const service = toService(it)
    const claimant = claimantOf(service)
    const plans = [{ ...claimantOf(toService(planned)), ips: [] }]
    return [
      renewGrant(ledger, SHARED, service, { hasKey: it.hasKey, ports: [] }),
      describeConflict(ledger, SHARED, claimant, 'any'),
      describeConflict(ledger, SHARED, { ...claimant, plans }, 'requested'),
    ]
  })

test('ipam/sharers: the first holder of each group leads to the same grants and conflicts as all holders', async () => {
  await fc.assert(
    fc.property(history, (versions) => {
      const [indexed, plain] = [new Ledger(newPools()), new PlainLedger(newPools())]
      for (const it of versions) {
        for (const ledger of [indexed, plain]) put(ledger, it)
        assert.deepEqual(judge(indexed, versions, it), judge(plain, versions, it))
      }
    }),
    { numRuns: 300 },
  )
})

test('ipam/sharers: the index of moving Services has those that request an address or its pool', async () => {
  await fc.assert(
    fc.property(history, (versions) => {
      const ledger = new Ledger(newPools())
      for (const it of versions) put(ledger, it)
      for (const address of [SHARED, OTHER]) {
        const expected = ledger.allocations.filter(
          ({ move }) =>
            move?.request.ips.length === 0 || includesIp(move?.request.ips ?? [], address),
        )
        assert.deepEqual(
          [...ledger.moving.requesting(address, 'p', new Set())].sort(),
          expected.map(({ service }) => service).sort(),
        )
      }
    }),
    { numRuns: 300 },
  )
})
