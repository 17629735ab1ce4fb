import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseIps } from '../../net/ip.ts'
import { parseRange } from '../../net/ip-range.ts'
import { filtersQuestions } from './search-interface.ts'

/** The address of the Node object is on eth0. */
const subnets = Object.entries({ eth0: '10.0.0.0/24', eth1: '10.1.0.0/24' }).map(([name, text]) => {
  const subnet = parseRange(text)
  return subnet.ok ? { name, subnet: subnet.value } : assert.fail()
})

/** 10.9.0.0/16 is behind a router on eth1. */
const routesWith = (defaultInterface: string) =>
  `${defaultInterface}\t00000000\t0100000A\t0003\t0\t0\t0\t00000000\t0\t0\t0\n` +
  'eth1\t0000090A\t0100010A\t0003\t0\t0\t0\t0000FFFF\t0\t0\t0\n'

interface Case {
  readonly router: string
  readonly unnumbered?: string
  readonly filters: Readonly<Record<string, number>>
  readonly defaultInterface?: string
}

const CASES: readonly (readonly [string, Case, boolean])[] = [
  ['a router behind another interface', { router: '10.9.0.1', filters: { all: 1 } }, true],
  [
    'an unnumbered session there',
    { router: 'fe80::1', unnumbered: 'eth1', filters: { all: 1 } },
    true,
  ],
  ['a loose filter', { router: '10.9.0.1', filters: { all: 1, eth0: 2 } }, false],
  ['no filter', { router: '10.9.0.1', filters: {} }, false],
  ['a router that is a neighbor', { router: '10.1.0.1', filters: { all: 1 } }, false],
  ['a router behind the same interface', { router: '10.8.0.1', filters: { all: 1 } }, false],
  ['replies that leave by the default route', { router: '10.9.0.1', filters: { eth0: 1 } }, false],
  [
    'a default route beside the clients',
    { router: '10.9.0.1', filters: { eth0: 1 }, defaultInterface: 'eth1' },
    true,
  ],
]

for (const [what, { router, unnumbered, filters, defaultInterface = 'eth0' }, expected] of CASES) {
  test(`search-interface: ${what} ${expected ? 'drops' : 'keeps'} forwarded packets`, () => {
    const peers = parseIps([router]).map((address) => ({
      address,
      ...(unnumbered && { interface: unnumbered }),
    }))
    const readFile = (path: string) =>
      path.endsWith('/rp_filter')
        ? `${filters[path.split('/').at(-2) ?? ''] ?? 0}\n`
        : routesWith(defaultInterface)
    const ownAddresses = parseIps(['10.0.0.5'])
    assert.equal(filtersQuestions({ peers, subnets, ownAddresses, readFile }), expected)
  })
}
