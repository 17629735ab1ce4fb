/**
 * The Services of events.test.ts, and what their clients see: both policies and families in layer 2 and behind a BGP router,
 * all-nodes, a second network, and a pod that sends from its address. The switch inspects ARP, so nothing here uses `arping`.
 */
import assert from 'node:assert/strict'
import { after } from 'node:test'
import type { TestContext } from 'node:test'
import { startProber } from '../../bench/compare-traffic.ts'
import type { ClientKind } from '../../bench/open-connections-client.ts'
import { closeConnections, createServices, openKinds } from '../../bench/open-connections-run.ts'
import { inspectArp } from '../../support/lab/network/arp-inspection.ts'
import { backendContainer } from '../../support/lab/clients/backend.ts'
import { forgetConnections } from '../../support/lab/clients/connection-paths.ts'
import { Ecmp } from '../../support/lab/network/ecmp.ts'
import {
  externalIp,
  l2Status,
  requestHome,
  storedHome,
} from '../../support/lab/product/services.ts'
import { CLIENT, ipv4 } from '../../support/lab/network/topology.ts'
import { until } from '../../support/lab/timing/until.ts'
import { forwardedToPods, neighbors } from '../../support/lab/clients/vip.ts'
import { debugView, fixture, lab, stage } from './harness.ts'

export const vips = fixture(
  'events',
  ['172.18.27.10-172.18.27.20', 'fd00:18::27:10-fd00:18::27:20', '172.19.27.10/31'],
  0,
)
export const ecmp = new Ecmp(lab, vips.namespace)
after(() => ecmp.remove())

/** It never fails: it has the pod with egress, and the control plane reaches the Services through it. */
const CALM_NODE = 'w1'
/** Has the only pod of the Service `single`. */
export const LAST_NODE = 'w3'

const ALL_NODES = '172.18.27.20'
/** On eth1, whose addresses the Node objects do not have: of all nodes, and of one. */
const SECOND_NETWORK = ['172.19.27.10', '172.19.27.11'] as const
/** The Services whose owner each event hits. */
const HIT = ['open-cluster', 'open-local', 'all-nodes']

/** Their addresses: policy Cluster, then Local, each in both families, and then all-nodes. */
export const hit: string[] = []
/** All addresses with HTTP. */
const allIps = (): string[] => [...hit, ...SECOND_NETWORK, ...ecmp.ips]

const EGRESS_PORT = 8082
/** Each datagram is a new flow, and has a number: the client may drop those from the address of a pod. */
const SENDER = `let n = 0; setInterval(() => { const s = dgram.createSocket('udp4'); s.send(String(n++), ${EGRESS_PORT}, '${ipv4(CLIENT)}', () => s.close()) }, 100)`
const RECEIVER = `dgram.createSocket('udp4').on('message', (n, { address }) => console.log(n + ' ' + address)).bind(${EGRESS_PORT})`

const createPod = (name: string, nodeName: string, container: object) =>
  lab.apply({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { namespace: vips.namespace, name, labels: { app: name } },
    spec: { nodeName, containers: [container], terminationGracePeriodSeconds: 0 },
  })

async function exposeAt(name: string, loadBalancerIP: string, isAllNodes: boolean): Promise<void> {
  await vips.createService(name, {
    annotations: isAllNodes ? { 'bellwether.io/all-nodes': 'true' } : {},
    spec: {
      selector: { app: 'open' },
      loadBalancerIP,
      externalTrafficPolicy: isAllNodes ? 'Local' : 'Cluster',
    },
  })
}

vips.before(async () => {
  hit.push(...(await createServices(lab, vips.namespace)), ALL_NODES)
  await Promise.all([
    exposeAt('all-nodes', ALL_NODES, true),
    exposeAt('second-all', SECOND_NETWORK[0], true),
    exposeAt('second-one', SECOND_NETWORK[1], false),
    ecmp.start({ Cluster: 'open', Local: 'open' }, 'mediumHoldTime'),
    createPod('mail', CALM_NODE, { ...backendContainer(), command: ['node', '--eval', SENDER] }),
    createPod('single', LAST_NODE, { name: 'nginx', image: 'nginx:1.27' }),
  ])
  await vips.createService('single', { spec: { type: 'ClusterIP', selector: { app: 'single' } } })
  await vips.createService('mail', {
    annotations: { 'bellwether.io/egress': 'true' },
    spec: {
      selector: { app: 'mail' },
      externalTrafficPolicy: 'Local',
      ports: [{ port: 80, protocol: 'UDP' }],
    },
  })
  // The clients do not repeat a refused connection.
  for (const ip of allIps()) await forwardedToPods(lab, ip)
})

/** Moves the addresses of `hit` to one node, and waits until all nodes serve those with all-nodes. */
async function gatherAt(node: string): Promise<void> {
  const keys = HIT.map((name) => vips.key(name))
  await Promise.all(keys.map((key) => requestHome(lab, key, node)))
  await until(`${node} to own the addresses, and all nodes to serve theirs`, async () => {
    const views = await Promise.all(lab.nodes.map(debugView))
    const owners = views.flatMap((it) => it.owners).filter((it) => keys.includes(it.service))
    const isShared = (ip: string) =>
      views.some(({ allNodes }) => {
        const shares = allNodes?.find((it) => it.ip === ip)?.shares ?? {}
        return Object.keys(shares).length === lab.nodes.length
      })
    const known = await neighbors(lab, hit)
    const statuses = await Promise.all(keys.map((key) => l2Status(lab, key)))
    return (
      owners.every(({ owner }) => owner === node) &&
      known.every((it) => (it ?? node) === node) &&
      statuses.every((it) => it?.node === node) &&
      [ALL_NODES, SECOND_NETWORK[0]].every(isShared)
    )
  })
  for (const key of keys) await storedHome(lab, key, node)
}

/** Waits until the client sends no packet for the addresses of `hit` to this node. */
export const movedFrom = (node: string): Promise<boolean> =>
  until(`the addresses to leave ${node}`, async () =>
    (await neighbors(lab, hit)).every((it) => it !== undefined && it !== node),
  )

const MAX_LISTED = 20

function assertNone(what: string, failures: readonly object[]): void {
  const lines = failures.slice(0, MAX_LISTED).map((it) => JSON.stringify(it))
  assert.ok(
    failures.length === 0,
    `expected no ${what}, got ${failures.length}:\n${lines.join('\n')}`,
  )
}

/** Opens connections to all addresses, by default of all kinds. Returns a check that each of them still gets an answer. */
export async function holdConnections(kinds?: readonly ClientKind[]): Promise<() => Promise<void>> {
  const client = await openKinds(lab, allIps(), 10, kinds)
  return async () => {
    const { each } = await closeConnections(client)
    assertNone(
      'broken connection',
      each.filter(({ reason }) => reason),
    )
  }
}

/** Shorter than the second after which the kernel repeats a lost SYN. */
const CONNECT_TIMEOUT_MS = 800

/** Opens new connections to all addresses. Returns a check that none of them has failed. */
export async function keepConnecting(): Promise<() => Promise<void>> {
  const stop = await startProber(lab, 'tcp', allIps(), CONNECT_TIMEOUT_MS)
  return async () => {
    const probes = await stop()
    assert.deepEqual(new Set(probes.map(({ host }) => host)), new Set(allIps()))
    assertNone(
      'failed connection',
      probes.filter(({ ok }) => !ok),
    )
  }
}

/** Receives the datagrams of the pod with egress. Returns a check that all of them have come, from its address. */
async function watchEgress(): Promise<() => Promise<void>> {
  const ip = await externalIp(lab, vips.key('mail'))
  const receiver = lab.spawn('client', [process.execPath, '-e', RECEIVER])
  const received = () => receiver.stdout.split('\n').slice(0, -1)
  await until('the address as source', () => received().at(-1)?.endsWith(` ${ip}`))
  const start = received().length - 1
  return async () => {
    const { length } = received()
    await until('another datagram', () => received().length > length)
    await receiver.stop()
    const lines = received().slice(start)
    const first = Number.parseInt(lines[0] ?? '')
    assert.deepEqual(new Set(lines), new Set(lines.map((_, i) => `${first + i} ${ip}`)))
  }
}

/** Stages an event that hits this node. It must disable no port of the switch, and must not disturb the egress of another node. */
export function stageAt(
  t: TestContext,
  node: string,
  event: () => Promise<void>,
  { isFrozen = false } = {},
): Promise<void> {
  const watched = async () => {
    await ecmp.nextHops()
    const inspection = await inspectArp(lab)
    try {
      await Promise.all([gatherAt(node), forgetConnections(lab)])
      const assertEgress = await watchEgress()
      await event()
      await assertEgress()
    } finally {
      await inspection.stop()
      inspection.assertNoneDisabled()
    }
    const hasSeenFrames = lab.nodes.some((it) => inspection.timesOf(it).length > 0)
    assert.ok(hasSeenFrames, 'the switch has seen no frame')
  }
  return stage(t, watched, isFrozen ? node : undefined)
}
