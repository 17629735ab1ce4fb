/** The table, the path of a Service and `status` name the same nodes for each address. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { healthy, pool, service, slice } from '../../../test/fakes/snapshot.ts'
import type { Parts } from '../../../test/fakes/snapshot.ts'
import { formatNodes } from '../snapshot/addresses.ts'
import { SnapshotIndex } from '../snapshot/snapshot-index.ts'
import { reportStatus } from '../status.ts'
import { reportDashboard } from './dashboard-report.ts'
import { findPath } from './service-path.ts'

const IPS = ['10.0.0.1', 'fd00::1']
const four = slice('web', [{ node: 'w1' }])
const ofWeb = { serviceName: 'web', serviceNamespace: 'default' }

const l2Status = (node: string, ...ips: string[]) => ({
  metadata: { name: node },
  status: { node, ...ofWeb, addresses: ips.map((ip) => ({ ip, homeNode: node })) },
})
const advertise = (...ipAddressPools: string[]) => [
  { metadata: { name: 'some' }, spec: { ipAddressPools } },
]

const DUAL_STACK: Parts = {
  services: [service('web', { clusterIPs: ['10.96.0.1', 'fd00:96::1'] }, { ips: IPS })],
  endpointSlices: [four, { ...four, addressType: 'IPv6' }],
  pools: [pool('four', ['10.0.0.0/24']), pool('six', ['fd00::/124'])],
  l2Advertisements: advertise(),
  l2Statuses: [l2Status('w1')],
}
const PEER = { myASN: 1, peerASN: 2, peerAddress: '10.9.0.1', dualStackAddressFamily: true }
const BGP: Parts = {
  bgpPeers: [{ metadata: { name: 'router' }, spec: PEER }],
  bgpAdvertisements: advertise(),
  bgpStatuses: [{ metadata: { name: 'w2' }, status: { node: 'w2', ...ofWeb, peers: ['router'] } }],
}

const CASES: Readonly<Record<string, readonly [Parts, readonly string[]]>> = {
  'both on one node': [{}, ['w1', 'w1']],
  'each on its node': [
    { l2Statuses: [l2Status('w2', '10.0.0.1'), l2Status('w1', 'fd00::1')] },
    ['w2', 'w1'],
  ],
  'no endpoint for IPv6': [{ endpointSlices: [four] }, ['w1', '']],
  'the owner announces only IPv6': [{ l2Statuses: [l2Status('w1', 'fd00::1')] }, ['', 'w1']],
  'BGP, and no endpoint for IPv6': [
    { ...BGP, endpointSlices: [four], l2Advertisements: [], l2Statuses: [] },
    ['BGP from w2', ''],
  ],
  'layer 2 for IPv4, BGP for IPv6': [
    { ...BGP, l2Advertisements: advertise('four'), bgpAdvertisements: advertise('six') },
    ['w1', 'BGP from w2'],
  ],
}

for (const [name, [parts, expected]] of Object.entries(CASES)) {
  test(`dashboard: each address has the nodes that status names: ${name}`, () => {
    const snapshot = healthy({ ...DUAL_STACK, ...parts })
    const index = new SnapshotIndex(snapshot)
    const rows = reportDashboard(index, new Map(), (all) => all).services
    const inTable = IPS.map((ip) => rows.find(({ addresses }) => addresses.includes(ip)))
    assert.deepEqual(
      {
        status: reportStatus(snapshot).addresses.map((it) => formatNodes(it.node, it.bgpNodes)),
        table: inTable.map((row) => row?.owner?.node ?? row?.bgp ?? ''),
        path: findPath(index, 'default/web')?.addresses.map((it) => it.isAnnounced),
      },
      { status: expected, table: expected, path: expected.map((it) => it !== '') },
    )
  })
}
