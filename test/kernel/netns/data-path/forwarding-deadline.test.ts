/** A moved connection survives or ends, in both modes (core/data-path/rules/deadline.ts). */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { closeConnections } from '../../../bench/open-connections-run.ts'
import { timeLimit } from '../../../support/lab/timing/time-limit.ts'
import { until } from '../../../support/lab/timing/until.ts'
import { Clients } from '../../versions/clients.ts'
import {
  checkDeadline,
  countDropped,
  countElements,
  expectAll,
  openAndMove,
  passDeadlines,
  readCounters,
  withFirewall,
} from '../../versions/deadlines.ts'
import type { Mode, Scene } from '../../versions/deadlines.ts'
import { FIRST_NETWORK, addVlan, startProxy } from '../../versions/networks.ts'
import { Speakers } from '../../versions/speakers.ts'
import { NODES, addressesOf, exec } from './forwarding-network.ts'
import {
  SEGMENT,
  filters,
  move,
  openConnections,
  printStateOnFailure,
  removeNodes,
  request,
  reset,
  restartFilters,
  startFilter,
  startNodes,
} from './forwarding-nodes.ts'

let clients: Clients

before(async () => {
  await startNodes()
  await addVlan('cables')
  clients = new Clients('client', 120_000)
})
printStateOnFailure()
after(async () => {
  clients.stop()
  await removeNodes()
})

async function setUp(mode: Mode): Promise<Scene> {
  for (const node of NODES) {
    await request(node, 'PUT', null)
    await startProxy(node, 'nftables', 'Local', FIRST_NETWORK)
  }
  return { mode, network: FIRST_NETWORK, speakers: new Speakers(FIRST_NETWORK), clients }
}

for (const mode of ['layer 2', 'search'] as const) {
  test(`netns/forwarding-deadline: ${mode}: a firewall before our rules makes no connection hang`, async () => {
    await checkDeadline(await setUp(mode))
  })

  test(`netns/forwarding-deadline: ${mode}: a connection survives if its pod was unreachable for a moment`, async () => {
    const ask = await openAndMove(await setUp(mode))
    let answers = Promise.resolve()
    await withFirewall(async () => {
      answers = expectAll(ask)
      // The last repetitions come more than a second after the first confirmation.
      await until('the repetitions', async () => (await countDropped()) >= 8, { everyMs: 50 })
    }, 'forward priority filter')
    await answers
    await passDeadlines('a')
    await expectAll(ask)
  })
}

test('netns/forwarding-deadline: the kernel alone resets a connection, and not before 8 s', async (t) => {
  const ask = await openAndMove(await setUp('layer 2'))
  await filters.get('a')?.stop('SIGKILL')
  await withFirewall(async () => {
    const checkTime = timeLimit(t, 'the reset', 15_000)
    const startedAt = performance.now()
    await expectAll(ask, 'ECONNRESET')
    const ms = performance.now() - startedAt
    assert.ok(ms > 8000, `${ms}`)
    // TCP repeats a packet after 6.4 s and after 13 s.
    checkTime(ms)
  })
  filters.set('a', await startFilter('a'))
})

test('netns/forwarding-deadline: a packet that was lost in a stall starts no deadline for later ones', async () => {
  const scene = await setUp('layer 2')
  const ask = await openAndMove(scene)
  const routes = FIRST_NETWORK.vips.map((ip) => ({ ip, nodes: [], udp: 0 }))
  await request('a', 'PUT', {
    ...SEGMENT,
    routes,
    allNodes: [],
    dropsUnknown: true,
    hasDeadline: true,
  })
  const answers = expectAll(ask)
  await until('the deadlines', async () => (await countElements('a', 'awaited')) === 2, {
    everyMs: 50,
  })
  // The stalled node is back, and gets the repetitions itself.
  await scene.speakers.setOwner('b')
  await answers
  await scene.speakers.setOwner('a')
  await passDeadlines('a')
  await expectAll(ask)
})

test('netns/forwarding-deadline: a new table starts no deadline in the pause after a confirmation', async () => {
  const { speakers } = await setUp('layer 2')
  await speakers.setOwner('a')
  await exec(
    'a',
    'nft',
    'add element ip bellwether in-time { 192.0.2.1 . 1 . 192.0.2.2 . 80 timeout 600s }',
  )
  await request('a', 'PUT', { ...SEGMENT, routes: [], allNodes: [] })
  await speakers.setOwner('a')
  assert.equal(await countElements('a', 'in-time'), 1, await exec('a', 'nft', 'list sets'))
})

test('netns/forwarding-deadline: a connection that no node knows leaves no deadline behind', async () => {
  for (const mode of ['layer 2', 'search'] as const) {
    const ask = await openAndMove(await setUp(mode))
    await exec('b', 'conntrack', '-F')
    await expectAll(ask, 'ECONNRESET')
    await until('no deadline', async () => (await countElements('a', 'awaited')) === 0, {
      everyMs: 50,
    })
    assert.equal((await readCounters('a')).overdue, 0)
  }
})

// It needs many tables to meet a question on its way, and a busy machine can hold one up for longer than the rules allow.
if (process.env['BELLWETHER_SOAK'] === '1') {
  test('netns/forwarding-deadline: no connection breaks when a silent node gets its place in the list back', async () => {
    await reset('b')
    const client = await openConnections(300, 100)
    await move('a')
    for (let i = 0; i < 200; i++) {
      const dropsUnknown = i % 2 === 0
      const order = dropsUnknown ? (['c', 'b'] as const) : (['b', 'c'] as const)
      const routes = FIRST_NETWORK.vips.map((ip, family) => ({
        ip,
        nodes: order.map((node) => addressesOf(node)[family]),
        udp: 0,
      }))
      await request('a', 'PUT', {
        ...SEGMENT,
        routes,
        allNodes: [],
        dropsUnknown,
        hasDeadline: true,
      })
    }
    assert.deepEqual((await closeConnections(client)).broken, {})
  })
}

// The last one: the filters stay without `dup`.
test('netns/forwarding-deadline: without dup, no connection hangs', async () => {
  await restartFilters('dup to')
  await checkDeadline(await setUp('layer 2'))
  await checkDeadline(await setUp('likely'))
})
