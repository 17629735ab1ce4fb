/** A client that only waits gets a reset when its connection is lost (core/data-path/rules/tickle-acks.ts). */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { until } from '../../../support/lab/timing/until.ts'
import {
  checkAcknowledgments,
  checkConntrack,
  checkLoss,
  checkRejection,
} from '../../versions/client-firewalls.ts'
import { Clients } from '../../versions/clients.ts'
import {
  countDropped,
  expectAll,
  openAndMove,
  passDeadlines,
  withFirewall,
} from '../../versions/deadlines.ts'
import type { Mode, Scene } from '../../versions/deadlines.ts'
import { FIRST_NETWORK, startProxy } from '../../versions/networks.ts'
import { Speakers } from '../../versions/speakers.ts'
import { checkTickles, sendNotices, sendRound, tickleUntilClosed } from '../../versions/tickles.ts'
import { NODES, PORT, VIPS, exec, podOf } from './forwarding-network.ts'
import {
  filterOf,
  printStateOnFailure,
  removeNodes,
  request,
  restartFilters,
  startNodes,
} from './forwarding-nodes.ts'

const { vips } = FIRST_NETWORK
let clients: Clients | undefined

before(startNodes)
printStateOnFailure()
after(async () => {
  clients?.stop()
  await removeNodes()
})

async function setUp(mode: Mode = 'layer 2'): Promise<Scene> {
  for (const node of NODES) {
    await request(node, 'PUT', null)
    await startProxy(node, 'nftables', 'Local', FIRST_NETWORK)
    await exec(node, 'conntrack', '-F')
  }
  clients ??= new Clients('client', 120_000)
  return { mode, network: FIRST_NETWORK, speakers: new Speakers(FIRST_NETWORK), clients }
}

for (const mode of ['layer 2', 'search'] as const) {
  for (const client of ['sends', 'is idle'] as const) {
    test(`netns/tickle-acks: ${mode}: ACKs end only a lost connection, if the client ${client}`, async () => {
      await checkTickles(await setUp(mode), client)
    })
  }
  for (const router of ['drops invalid packets', 'masquerades'] as const) {
    test(`netns/tickle-acks: ${mode}: idle clients are reset behind a router that ${router}`, async () => {
      await checkConntrack(await setUp(mode), router)
    })
  }
  test(`netns/tickle-acks: ${mode}: receivers are reset behind a firewall that checks acknowledgments`, async () => {
    await checkAcknowledgments(await setUp(mode))
  })
  test(`netns/tickle-acks: ${mode}: a firewall that answers with resets ends no connection`, async () => {
    await checkRejection(await setUp(mode))
  })
  test(`netns/tickle-acks: ${mode}: at 1 % loss, no round ends a connection`, async () => {
    await checkLoss(await setUp(mode))
  })
}

test('netns/tickle-acks: a notice ends no idle connection if the new owner has no rules', async () => {
  const scene = await setUp()
  const ask = await openAndMove(scene)
  await request('a', 'PUT', null)
  await sendNotices(FIRST_NETWORK)
  assert.equal(await exec('a', 'conntrack', '-L', '-p', 'tcp'), '')
  await scene.speakers.setOwner('b')
  await expectAll(ask)
})

test('netns/tickle-acks: two lost ACKs of an idle client start no deadline', async () => {
  const ask = await openAndMove(await setUp())
  await withFirewall(async () => {
    const connections = [...(await filterOf('b').listConnections([VIPS[4]], false))]
    // The client answers each round with at most one packet, as it does a keepalive probe.
    let round = 0
    const areLost = async () => {
      if ((await countDropped()) === 2) return true
      sendRound(connections, round++)
      return false
    }
    await until('two answers', areLost, { everyMs: 600 })
  })
  await passDeadlines('a')
  await expectAll(ask)
})

test('netns/tickle-acks: connections to a dead pod end without forwarding, also if kube-proxy chooses it again', async () => {
  const scene = await setUp()
  await scene.speakers.routeTo('a')
  const ask = scene.clients.open(vips.map((host) => ({ host, protocol: 'tcp' })))
  await expectAll(ask)
  assert.deepEqual([...(await filterOf('a').endConnections([podOf('b', 4)]))], [])
  const pod = [podOf('a', 4), podOf('a', 6)]
  await filterOf('a').setAddresses(pod)
  const connections = [...(await filterOf('a').endConnections(pod))]
  assert.equal(connections.length, 2, JSON.stringify(connections))
  await tickleUntilClosed(FIRST_NETWORK, connections)
  await expectAll(ask, 'ECONNRESET')
  await filterOf('a').setAddresses([])
})

test('netns/tickle-acks: a stray ACK is no established connection', async () => {
  await setUp()
  const entry = `-p tcp -s 10.97.0.9 -d ${VIPS[4]} --sport 9 --dport ${PORT} --state ESTABLISHED -t 300`
  await exec('b', 'conntrack', '-I', ...entry.split(' '))
  assert.deepEqual([...(await filterOf('b').listConnections(vips, false))], [])
})

test('netns/tickle-acks: the samples work without dup, where the mark also chooses the node', async (t) => {
  await restartFilters('dup to')
  t.after(() => restartFilters())
  await checkAcknowledgments(await setUp())
})
