import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeClock } from '../../../test/fakes/clock.ts'
import { ip } from '../../../test/fakes/services.ts'
import { ReturnPathMonitor } from './return-path-monitor.ts'

const toInterface = (name: string, network: string) => {
  const [first, last] = [ip(`${network}.0`).value, ip(`${network}.255`).value]
  return { name, address: ip(`${network}.1`), subnet: { family: 4, first, last } as const }
}

const LINKS = { names: ['eth0', 'eth1', 'cni0'], podCidrs: ['10.244.0.0/24'] }

function setUp(port: number, address = '10.0.1.9') {
  const open = new Set<string>()
  const syn = { client: ip('10.70.0.9'), address: ip(address), port, id: '' }
  const monitor = new ReturnPathMonitor({
    clock: new FakeClock(),
    isServed: (_, port) => port === 80,
    host: {
      listInterfaceAddresses: () => [
        toInterface('eth0', '10.0.0'),
        toInterface('eth1', '10.0.1'),
        toInterface('cni0', '10.244.0'),
      ],
      readFile: () => 'eth0\t00000000\tFE00000A\t0003\t0\t0\t0\t00000000\t0\t0\t0\n',
      openSynSocket(name) {
        open.add(name)
        return { receive: () => [syn, syn, syn], close: () => void open.delete(name) }
      },
    },
  })
  const update = (address: string) => [
    ...monitor.update([{ parsed: ip(address), interfaces: 'all' }], LINKS),
  ]
  return { open, update, monitor }
}

test('speaker/return-path-monitor: watches only an interface with an address, but without the default route', () => {
  const { open, update } = setUp(80)
  update('10.0.0.9')
  assert.equal(open.size, 0)
  const detour = { client: '10.70.0.0/24', arrives: 'eth1', leaves: 'eth0' }
  assert.deepEqual(update('10.0.1.9'), [['10.0.1.9', detour]])
  assert.deepEqual([...open], ['eth1'])
  assert.deepEqual(update('10.0.0.9'), [])
  assert.equal(open.size, 0)
})

test('speaker/return-path-monitor: a port that no Service has needs no reply', () => {
  assert.deepEqual(setUp(22).update('10.0.1.9'), [])
})

test('speaker/return-path-monitor: an address outside all subnets is watched on each second network', () => {
  const { open, update } = setUp(80, '10.200.0.16')
  const detour = { client: '10.70.0.0/24', arrives: 'eth1', leaves: 'eth0' }
  assert.deepEqual(update('10.200.0.16'), [['10.200.0.16', detour]])
  assert.deepEqual([...open], ['eth1'])
})

test('speaker/return-path-monitor: one address with another subnet or interface counts among many', () => {
  const usual = { parsed: ip('10.0.0.9'), interfaces: ['eth0'] }
  const cases = [
    [
      { ...usual, interfaces: 'all' },
      { parsed: ip('10.0.1.9'), interfaces: 'all' },
    ],
    [usual, { ...usual, interfaces: ['eth1'] }],
  ] as const
  for (const [many, one] of cases) {
    const { open, monitor } = setUp(80)
    monitor.update([many, many, one, many], LINKS)
    assert.deepEqual([...open], ['eth1'])
  }
})

test('speaker/return-path-monitor: the first and the last address of a subnet differ from their neighbors', () => {
  for (const pair of [
    ['10.0.0.255', '10.0.1.0'],
    ['10.0.1.0', '10.0.0.255'],
    ['10.244.1.0', '10.244.0.255'],
    ['10.244.0.255', '10.244.1.0'],
  ]) {
    const addresses = pair.map((it) => ({ parsed: ip(it), interfaces: 'all' as const }))
    const findOpen = (some: typeof addresses) => {
      const { open, monitor } = setUp(80)
      monitor.update(some, LINKS)
      return [...open]
    }
    assert.deepEqual(
      findOpen(addresses),
      addresses.flatMap((it) => findOpen([it])),
      pair.join(),
    )
  }
})
