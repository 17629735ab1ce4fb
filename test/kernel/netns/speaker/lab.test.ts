/** Network and faults of the lab, without Kubernetes. */
import assert from 'node:assert/strict'
import { existsSync, globSync, mkdirSync } from 'node:fs'
import { after, before, beforeEach, test } from 'node:test'
import { cutCable, healCable, macOf, setLoss } from '../../../support/lab/faults/faults.ts'
import { lockOneOf } from '../../../../tools/host/cache.ts'
import { ensureLabPackages } from '../../../../tools/host/packages.ts'
import { must, run } from '../../../../tools/host/processes.ts'
import { tearDown } from '../../../support/lab/cluster/teardown.ts'
import {
  CLIENT,
  createTopology,
  inHost,
  ipv4,
  ipv4Second,
  ipv6,
  namespacesOf,
  workers,
} from '../../../support/lab/network/topology.ts'
import { Lab } from '../../../support/lab/lab.ts'
import { startGatewayRouter } from '../../../support/lab/network/gateway-router.ts'
import { until } from '../../../support/lab/timing/until.ts'

const PREFIX = 'bwnet'
const STATE = '/var/lib/bellwether-lab/bwnet'
const [w1, w2] = workers(2)
assert.ok(w1 && w2)

before(async () => {
  await ensureLabPackages()
  // Another run of the tests may have these namespaces.
  await lockOneOf([PREFIX])
  await tearDown(PREFIX, STATE)
  await createTopology(PREFIX, [CLIENT, w1, w2])
})

after(() => tearDown(PREFIX, STATE))

/** Output of the pings in this test. */
let pings = ''
beforeEach(() => void (pings = ''))

/** Pings from the client and returns the number of replies. */
async function ping(address: string, count = 3): Promise<number> {
  const argv = ['ping', '-c', `${count}`, '-i', '0.02', '-W', '2', address]
  const { stdout, stderr } = await run(inHost(PREFIX, CLIENT.name, argv))
  pings += stdout + stderr
  return Number(/(\d+) received/.exec(stdout)?.[1])
}

for (const [what, address] of [
  ['IPv4', ipv4(w1)],
  ['IPv6', ipv6(w1)],
  ['IPv4 on the second segment', ipv4Second(w1)],
] as const) {
  test(`netns/lab: the client reaches a node by ${what}`, async () => {
    assert.equal(await ping(address), 3, pings)
  })
}

test('netns/lab: cutCable disconnects one node from one segment, healCable reconnects it', async () => {
  await cutCable(PREFIX, w1.name)
  assert.deepEqual([await ping(ipv4(w1)), await ping(ipv4(w2))], [0, 3], pings)
  assert.equal(await ping(ipv4Second(w1)), 3, `the second segment still works\n${pings}`)
  await healCable(PREFIX, w1.name)
  await until('the node to reply', async () => (await ping(ipv4(w1))) === 3)
})

test('netns/lab: setLoss drops the given percentage in both directions', async () => {
  assert.equal(
    await ping(ipv4(w2)),
    3,
    `the neighbors are known before ARP frames are lost\n${pings}`,
  )
  await setLoss(PREFIX, 20)
  const received = await ping(ipv4(w2), 200)
  await setLoss(PREFIX, 0)
  // Expected are 128 ± 6.8: five standard deviations fail once in a million runs.
  assert.ok(received > 93 && received < 163, `${received} of 200 answered`)
  assert.equal(await ping(ipv4(w2), 20), 20, pings)
})

test('netns/lab: macOf returns the MAC that answers ARP', async () => {
  const arping = ['arping', '-c', '1', '-I', 'eth0', ipv4(w1)]
  const output = await must(inHost(PREFIX, CLIENT.name, arping))
  assert.ok(output.includes(await macOf(PREFIX, w1.name, 'eth0')), output)
})

test('netns/lab: tearDown leaves no namespace, and no configuration of a running router', async () => {
  mkdirSync(STATE, { recursive: true })
  await startGatewayRouter(new Lab({ prefix: PREFIX }))
  assert.equal(globSync(`${STATE}/bellwether-router-*/config`).length, 1)
  await tearDown(PREFIX, STATE)
  assert.equal(existsSync(STATE), false)
  assert.deepEqual(await namespacesOf(PREFIX), [])
})
