/** From the results of checks to what the node publishes: one namespace decides nothing about another. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeClock } from '../../../test/fakes/clock.ts'
import { searchOwners } from '../../../test/fakes/owner-views.ts'
import { DUAL, PODS, service } from '../../../test/fakes/services.ts'
import type { Service } from '../../core/config/model.ts'
import type { ProxyRuleResult } from '../../core/diagnosis/proxy-rule-monitor.ts'
import { formatIp } from '../../core/net/ip.ts'
import type { OwnerView } from '../messages/messages.ts'
import { AddressMonitor } from './address-monitor.ts'
import { createServingReporter } from './serving-reporter.ts'

interface Tenant extends Partial<Service> {
  readonly ingress: readonly string[]
  readonly result: ProxyRuleResult
  /** Default: this node. */
  readonly owner?: string
}

const ipv4 = (from: number, length: number) =>
  Array.from({ length }, (_, i) => `10.0.0.${from + i}`)
const ipv6 = (from: number, length: number) => Array.from({ length }, (_, i) => `fd00::${from + i}`)

/** `tenants`: one Service in each namespace. Tests can change them. */
async function run(tenants: Record<string, Tenant>) {
  const clock = new FakeClock()
  const state = { wasBroken: false, isBroken: false, unforwarded: [] as string[], checks: 0 }
  const owners = () =>
    Object.entries(tenants).flatMap(([service, { ingress, owner = 'w1' }]) =>
      ingress.map((ip): OwnerView => ({ service, ip, owner, state: 'owned', why: '' })),
    )
  const { onAddress } = searchOwners(owners)
  /** Another node forwards each address that it is asked to check. */
  let missing: readonly string[] = []
  const report = createServingReporter(
    'w1',
    (message) => {
      if (message.kind === 'checks') missing = message.checks.missing
      if (message.kind !== 'serving') return
      state.isBroken = message.problem === 'kubeProxy'
      state.wasBroken ||= state.isBroken
      state.unforwarded = message.unforwarded.map(formatIp)
    },
    { setProblem: () => undefined },
  )
  const resultOf = (ip: string) => tenants[onAddress(ip)[0]?.service ?? '']?.result ?? 'unknown'
  const monitor: AddressMonitor = new AddressMonitor({
    clock,
    self: 'w1',
    owners: searchOwners(owners),
    table: {
      homedHere: new Set(),
      keys: () => Object.keys(tenants),
      find: (namespace) =>
        tenants[namespace] && {
          service: service('web', { ...DUAL, ...tenants[namespace], namespace }),
          endpoints: PODS,
        },
    },
    check(vips) {
      state.checks += vips.length
      monitor.setResults(vips.map(({ ip }) => [ip, resultOf(ip)]))
    },
    evidence: {
      requested: () => [],
      isMissingElsewhere: () => false,
      answersOwner: () => false,
      canMove: () => true,
      isForwardedElsewhere: (ip) => missing.includes(ip),
    },
    onForwarded: () => undefined,
    isProxied: () => true,
    onChange: (lost) => report({ lost }),
  })
  monitor.start()
  const wait = (ms = 180_000) => clock.advance(ms)
  await wait()
  return { state, wait }
}

const RED: Tenant = { ingress: [...ipv4(100, 16), ...ipv6(100, 16)], result: 'missing' }
const BLUE: Tenant = { ingress: ['10.0.0.200'], result: 'forwarded' }

test('speaker/serving-reporter: Services that kube-proxy ignores are not checked', async () => {
  for (const name of ['service-proxy-name', 'headless']) {
    const { state } = await run({
      red: { ...RED, labels: { [`service.kubernetes.io/${name}`]: '' } },
    })
    assert.partialDeepStrictEqual(state, { wasBroken: false, checks: 0 })
  }
})

test('speaker/serving-reporter: failed checks of one namespace never count against the node', async () => {
  const others: Tenant[] = [
    BLUE,
    { ...BLUE, owner: 'w2' },
    { ...BLUE, result: 'unanswered' },
    { ...BLUE, ports: [{ protocol: 'UDP', port: 53 }] },
  ]
  for (const blue of others) {
    const { state } = await run({ red: RED, blue })
    assert.equal(state.wasBroken, false)
    assert.deepEqual(state.unforwarded, [...ipv4(100, 12), ...ipv6(100, 4)])
  }
})

test('speaker/serving-reporter: a node that forwards an address is not broken', async () => {
  const { state } = await run({
    red: { ingress: ipv4(100, 16), result: 'missing' },
    green: { ingress: ipv4(150, 1), result: 'missing' },
    blue: BLUE,
  })
  assert.equal(state.wasBroken, false)
  assert.ok(state.unforwarded.includes('10.0.0.150'), 'one namespace fills the list')
})

test('speaker/serving-reporter: a node that has lost all rules of a family is broken until they are back', async () => {
  const clusters: Record<string, readonly string[]>[] = [
    { red: ipv4(100, 16) },
    { red: ipv4(100, 40), green: ipv4(150, 40) },
    { red: ipv6(100, 4), green: ipv6(150, 1) },
  ]
  for (const cluster of clusters) {
    const tenants: Record<string, Tenant> = 'green' in cluster ? { blue: BLUE } : {}
    const set = (result: ProxyRuleResult) => {
      for (const [name, ingress] of Object.entries(cluster)) tenants[name] = { ingress, result }
      if (tenants['blue'] && cluster['red']?.[0]?.includes('.'))
        tenants['blue'] = { ...BLUE, result }
    }
    set('forwarded')
    const { state, wait } = await run(tenants)
    set('missing')
    await wait(60_000)
    assert.equal(state.isBroken, true)
    set('forwarded')
    await wait()
    assert.deepEqual([state.isBroken, state.unforwarded], [false, []])
  }
})

test('speaker/serving-reporter: results end with their Service, its port, or its check', async () => {
  const red: Tenant = { ...BLUE, result: 'missing' }
  const changes: Record<string, Tenant>[] = [
    {},
    { blue: { ...BLUE, result: 'unknown' } },
    { red: { ...red, ports: [{ protocol: 'TCP', port: 81 }] } },
    { red: { ...red, labels: { 'service.kubernetes.io/service-proxy-name': 'other' } } },
  ]
  for (const change of changes) {
    const tenants: Record<string, Tenant> = { red }
    const { state, wait } = await run(tenants)
    assert.deepEqual(state.unforwarded, BLUE.ingress)
    delete tenants['red']
    Object.assign(tenants, change)
    await wait(11_000)
    assert.deepEqual(state.unforwarded, [])
  }
})
