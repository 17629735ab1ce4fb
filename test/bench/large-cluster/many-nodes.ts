/** The scenarios with 500 nodes. */
import { EXCLUDE_LABEL } from '../../../src/core/election/candidates/eligibility.ts'
import * as kinds from '../../../src/ports/resources.ts'
import { addressAt, range } from './bench-cluster.ts'
import { LIMITS } from './limits.ts'
import { nodeName } from './nodes.ts'
import { OTHER_TENANT } from './programs.ts'
import type { Context } from './programs.ts'
import { measureReports } from './reports.ts'
import { measureReviews } from './reviews.ts'

const LIMIT_MS = LIMITS.editWith500Nodes
const NODES = 500
const BGP_SERVICES = 100
const NODES_IN_RACK = 20
/** Name of the namespace, the pool and the advertisement. */
const ROUTED = 'routed'

export async function bgpNodes(context: Context): Promise<void> {
  const { size, cluster, programs } = context
  const rackOf = (node: number) => Math.floor(node / NODES_IN_RACK)
  const peerOf = (i: number) => ({
    myASN: 64500,
    peerASN: 64501,
    peerAddress: addressAt(172, i + 1),
    nodeSelectors: [{ matchLabels: { rack: `rack-${i >> 1}` } }],
  })
  const setSessions = (node: number, established: boolean) =>
    cluster.objects.write(kinds.CONFIGURATION_STATES, `speaker-${nodeName(node)}`, {
      status: {
        bgpSessions: range(2).map((i) => ({
          peer: `router-${2 * rackOf(node) + i}`,
          established,
          since: '2026-01-01T00:00:00Z',
        })),
      },
    })
  const addService = () => cluster.addService(ROUTED, { externalTrafficPolicy: 'Local' })
  await cluster.addNodes(size)
  await cluster.setNamespace(ROUTED)
  await cluster.configure(kinds.IP_ADDRESS_POOLS, ROUTED, { addresses: ['10.128.0.0/16'] })
  await cluster.configure(kinds.BGP_ADVERTISEMENTS, ROUTED, { ipAddressPools: [ROUTED] })
  for (const node of range(size)) {
    await cluster.setNode(node, { labels: { rack: `rack-${rackOf(node)}` } })
    await setSessions(node, true)
  }
  for (const i of range(2 * rackOf(size - 1) + 2)) {
    await cluster.configure(kinds.BGP_PEERS, `router-${i}`, peerOf(i))
  }
  for (let i = 0; i < BGP_SERVICES; i++) await addService()
  await programs.start(BGP_SERVICES)
  await programs.measureService('one more Service', addService)
  await programs.measure('a node joins', LIMIT_MS, () => cluster.addNodes(1))
  await programs.measure('all sessions go down or up', LIMIT_MS, (i) =>
    Promise.all(range(size).map((node) => setSessions(node, i % 2 === 1))),
  )
  await programs.measureService('sessions down, one more Service', addService)
  await measureReviews(cluster, [{ resource: kinds.BGP_PEERS, specOf: (i) => peerOf(1000 + i) }])
  await measureReports(context, `${ROUTED}/service-0`)
}

/** Only the Services grow: the election ranks the nodes for each address, a product by design. */
export async function allOptions(context: Context): Promise<void> {
  const { size, cluster, programs } = context
  const [{ objects }, { loop }] = [cluster, programs]
  const once = (title: string, change: () => unknown) =>
    programs.measure(title, LIMIT_MS, change, 1)
  const selectZones = (count: number) =>
    cluster.configure(kinds.L2_ADVERTISEMENTS, 'usual', {
      nodeSelectors: [0, 1 + (count % 2)].map((i) => ({ matchLabels: { zone: `zone-${i}` } })),
    })
  await cluster.addNodes(NODES)
  await objects.create(NODES, size)
  await programs.start(size)
  const { controller, speaker } = programs.running
  await programs.measureService('one more Service', () => cluster.addService(OTHER_TENANT))
  await once('view and metrics are read', () => {
    speaker.main.send('get', '/debug/view')
    speaker.main.send('get', '/metrics')
  })
  await once('a node joins', async () => {
    await cluster.addNodes(1)
    await loop.advance(1000)
    speaker.gossip.send('members', range(NODES + 1))
  })
  await once('a node dies', async () => {
    speaker.gossip.send('dead', { node: NODES, speakers: NODES + 1 })
    speaker.gossip.send('members', range(NODES))
    await loop.advance(1000)
    await objects.failNode(NODES)
  })
  await once('a node is excluded', () => cluster.setNode(3, { labels: { [EXCLUDE_LABEL]: '' } }))
  await once('edited pool', () =>
    cluster.configure(kinds.IP_ADDRESS_POOLS, 'main', {
      addresses: ['10.1.0.0/16', '10.7.0.0/16'],
    }),
  )
  await once('edited advertisement', () => selectZones(1))
  await programs.measureWaits('edited advertisement', LIMIT_MS, selectZones)
  await once('all kinds are listed again', () => {
    controller.send('relist', undefined)
    speaker.main.send('relist', undefined)
  })
  await measureReports(context, 'team-0/service-0')
}
