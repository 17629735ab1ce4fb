import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeClock } from '../../../test/fakes/clock.ts'
import { searchOwners } from '../../../test/fakes/owner-views.ts'
import { service } from '../../../test/fakes/services.ts'
import type { Endpoint, Service } from '../../core/config/model.ts'
import type { ProxyRuleResult } from '../../core/diagnosis/proxy-rule-monitor.ts'
import { formatIp } from '../../core/net/ip.ts'
import type { OwnerView } from '../messages/messages.ts'
import { AddressMonitor } from './address-monitor.ts'

const IPS = ['10.0.0.1', '10.0.0.2']
const POD: Endpoint = { nodeName: 'w2', family: 4, ready: true, serving: true, terminating: false }

/** Each address has a Service of the same name. `owner`: of all addresses. */
function setUp(owner: string | undefined, resultOf: (ip: string) => ProxyRuleResult) {
  const clock = new FakeClock()
  const checked: string[] = []
  const lost: string[][] = []
  const owners = IPS.map((ip): OwnerView => {
    return { service: ip, ip, owner, state: 'owned', why: '', takeover: undefined }
  })
  const services = new Map(
    IPS.map((ip) => [ip, { service: service(ip, { ingress: [ip] }), endpoints: [POD] }]),
  )
  const monitor: AddressMonitor = new AddressMonitor({
    clock,
    self: 'w1',
    owners: searchOwners(() => owners),
    table: {
      keys: () => IPS,
      find: (key) => services.get(key),
      homedHere: new Set(),
    },
    check(vips) {
      checked.push(...vips.map(({ ip, checkPort }) => `${ip}:${checkPort}`))
      monitor.setResults(vips.map(({ ip }) => [ip, resultOf(ip)]))
    },
    evidence: {
      requested: () => [],
      canMove: () => true,
      isForwardedElsewhere: () => true,
      isMissingElsewhere: () => false,
      answersOwner: () => false,
    },
    onForwarded: () => undefined,
    isProxied: () => true,
    onChange: ({ unforwarded }) => lost.push(unforwarded.map(formatIp)),
  })
  monitor.start()
  return { clock, checked, lost, monitor, services }
}

test('speaker/address-monitor: checks the addresses of this node again and again', async () => {
  let isLost = false
  const { clock, checked, lost, monitor } = setUp('w1', (ip) =>
    ip !== IPS[1] ? 'refused' : isLost ? 'missing' : 'forwarded',
  )
  await clock.advance(1)
  assert.deepEqual(checked, ['10.0.0.1:80', '10.0.0.2:80'])
  assert.deepEqual(monitor.refusedPorts, { '10.0.0.1': 80 })
  isLost = true
  await clock.advance(30_000)
  assert.deepEqual(lost, [['10.0.0.2']])
})

test('speaker/address-monitor: does not check an address with a pod on a dead node', async () => {
  const { clock, lost, monitor } = setUp('w1', () => 'missing')
  const node = {
    node: 'w2',
    state: 'silent',
    cause: 'nodeGone',
    silentSince: 0,
    monitored: true,
  } as const
  monitor.setDeadNodes({ nodes: [node], aliveSpeakers: 2, allSpeakers: 3 })
  await clock.advance(60_000)
  assert.deepEqual(lost, [])
  monitor.setDeadNodes({ nodes: [], aliveSpeakers: 3, allSpeakers: 3 })
  await clock.advance(60_000)
  assert.deepEqual(lost, [IPS])
})

test('speaker/address-monitor: names the Services whose pods do not answer for a while, and moves no address', async () => {
  let result: ProxyRuleResult = 'unanswered'
  const { clock, lost, monitor } = setUp('w1', (ip) => (ip === IPS[0] ? result : 'forwarded'))
  const after = async (ms: number, next: ProxyRuleResult) => {
    result = next
    await clock.advance(ms)
    return [...monitor.unanswered.keys()]
  }
  assert.deepEqual(await after(15_000, 'unanswered'), [])
  assert.deepEqual(await after(10_000, 'forwarded'), [])
  assert.deepEqual(await after(20_000, 'unanswered'), [], 'short faults do not add up')
  assert.deepEqual(await after(10_000, 'unanswered'), [IPS[0]])
  assert.deepEqual(await after(10_000, 'forwarded'), [IPS[0]], 'one of several pods may answer')
  assert.deepEqual(await after(10_000, 'forwarded'), [])
  assert.deepEqual(lost, [])
})

test('speaker/address-monitor: forgets a lost address when its port changes, not with each new version', async () => {
  const [ip = ''] = IPS
  type Found = { service: Service; endpoints: Endpoint[] }
  const changes: [change: (it: Found) => Found, isKept: boolean][] = [
    [(it) => it, true],
    [(it) => structuredClone(it), true],
    [(it) => ({ ...it, endpoints: [] }), false],
    [
      (it) => ({ ...it, service: { ...it.service, ports: [{ port: 81, protocol: 'TCP' }] } }),
      false,
    ],
  ]
  for (const [change, isKept] of changes) {
    const { clock, lost, services } = setUp('w1', (it) => (it === ip ? 'missing' : 'forwarded'))
    await clock.advance(60_000)
    services.set(ip, change(services.get(ip) ?? assert.fail()))
    await clock.advance(20_000)
    assert.deepEqual(lost, isKept ? [[ip]] : [[ip], []])
  }
})
