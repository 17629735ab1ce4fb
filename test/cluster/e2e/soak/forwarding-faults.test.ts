/** Networks in which connection forwarding cannot deliver a connection, with the full manifest: none hangs, and the cause is named. */
import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { EXCLUDE_LABEL } from '../../../../src/core/election/candidates/eligibility.ts'
import { must } from '../../../../tools/host/processes.ts'
import {
  closeConnections,
  createBackends,
  createServices,
  openConnections,
} from '../../../bench/open-connections-run.ts'
import { NAMESPACE, allStable, installFull } from '../../../support/lab/product/bellwether.ts'
import { Ecmp, networkTested, peerObject } from '../../../support/lab/network/ecmp.ts'
import { GATEWAY } from '../../../support/lab/network/gateway-router.ts'
import type { Running } from '../../../support/lab/clients/running.ts'
import { passes } from '../../../support/lab/timing/until.ts'
import { owner } from '../../../support/lab/clients/vip.ts'
import { fixture, lab, plugin } from '../harness.ts'

const vips = fixture(
  'forwarding-faults',
  ['172.18.42.1/32', '172.18.42.2/32', 'fd00:18::42:1-fd00:18::42:2'],
  0,
  () => installFull(lab),
)
const ecmp = new Ecmp(lab, vips.namespace)
after(async () => {
  await ecmp.remove()
  // The next file gets a new lab: this one has other routes and settings.
  await lab.down()
})

/** The first repetition after the deadline comes after 13 s. */
const SILENCE_MS = 20_000

const sh = (host: string, command: string) => must(lab.commandIn(host, command))
const open = (ips: readonly string[]) => openConnections(lab, ips, 250, 30 * ips.length, SILENCE_MS)
const explain = async () => (await plugin('explain', vips.key('ecmp-local'))).out

/** Returns the connections that broke, and fails if one hangs or none broke. */
async function expectResets(client: Running) {
  const { broken, each } = await closeConnections(client)
  assert.deepEqual(Object.keys(broken), ['ECONNRESET'], JSON.stringify(broken))
  return each.filter(({ reason }) => reason)
}

/** Waits for up to a minute. */
const eventWith = (text: RegExp) =>
  passes(`an event with ${text}`, async () => {
    const selector = '--field-selector=reason=ConnectionForwardingInactive'
    assert.match(await lab.kubectl('-n', NAMESPACE, 'get', 'events', selector), text)
  })

/** The node drops what other nodes pass to the port of the Services. It returns the test packets. */
async function withFirewall(node: string, work: () => Promise<void>): Promise<void> {
  const others = lab.nodes.filter((it) => it !== node)
  const links = await Promise.all(others.map((it) => sh(it, 'ip -br link show eth0')))
  const macs = links.flatMap((it) => /(\w\w:){5}\w\w/.exec(it)?.[0] ?? []).join(', ')
  const toServices = ['ip daddr != 10.244.0.0/16', 'ip6 daddr != fd00:244::/48']
  const rules = toServices.map((it) => `ether saddr { ${macs} } ${it} tcp dport 80 drop;`).join(' ')
  await sh(
    node,
    `nft 'table inet wall { chain c { type filter hook prerouting priority -400; ${rules} }; }'`,
  )
  await work().finally(() => sh(node, 'nft delete table inet wall'))
}

async function whileDrained<T>(node: string, work: () => Promise<T>): Promise<T> {
  await lab.kubectl('label', 'node', node, `${EXCLUDE_LABEL}=`)
  return work().finally(() => lab.kubectl('label', 'node', node, `${EXCLUDE_LABEL}-`))
}

async function moveAway(node: string, client: Running) {
  const broken = await whileDrained(node, async () => {
    await ecmp.nextHops(lab.nodes.length - 1)
    return expectResets(client)
  })
  await ecmp.nextHops()
  return broken
}

test('e2e/forwarding-faults: with BGP, a node that swallows questions is named and left out', async (t) => {
  await createBackends(lab, vips.namespace)
  await ecmp.start({ Cluster: 'open', Local: 'open' })
  await withFirewall('w1', async () => {
    const client = await open(ecmp.ips)
    const startedAt = performance.now()
    const first = await moveAway('w2', client)
    await eventWith(/passes to w1 do not come back/)
    t.diagnostic(
      `${first.length} reset; named after ${Math.round(performance.now() - startedAt)} ms`,
    )
    await passes('the report', async () => assert.match(await explain(), /connections +can break/))
    // Node w3 would still ask w1 before w2.
    await whileDrained('w1', async () => {
      await ecmp.nextHops(2)
      const later = await open(ecmp.ips)
      await whileDrained('w2', async () => {
        await ecmp.nextHops(1)
        assert.deepEqual((await closeConnections(later)).broken, {})
      })
    })
  })
  await networkTested(lab)
})

test('e2e/forwarding-faults: in layer 2, a previous owner that swallows packets makes no connection hang', async () => {
  const [ip = ''] = await createServices(lab, vips.namespace)
  await allStable(lab)
  const node = await owner(lab, ip)
  const client = await open([ip])
  await withFirewall(node, () =>
    whileDrained(node, async () => {
      await owner(lab, ip, node)
      const reset = await expectResets(client)
      assert.equal(reset.length, 30, `${reset.length} were reset: ${JSON.stringify(reset)}`)
      await eventWith(new RegExp(`passes to ${node} do not come back`))
    }),
  )
  await networkTested(lab)
})

/** Clients and a router that is no neighbor come through eth1. The addresses of the Node objects are on eth0. */
async function useSecondSegment(): Promise<void> {
  await sh(GATEWAY, 'ip addr add 172.19.0.1/16 dev br1; ip addr add 10.99.0.1/32 dev lo')
  await sh(GATEWAY, 'ip route add 10.99.1.1 via 172.19.0.100')
  await sh(
    'client',
    'ip addr add 10.99.1.1/32 dev lo; ip route add 172.30.0.0/24 via 172.19.0.1 src 10.99.1.1',
  )
  const listen = 'bgp listen range 172.19.0.0/16 peer-group nodes'
  await ecmp.configureRouter('router bgp 65000', listen, 'neighbor nodes ebgp-multihop')
  for (const node of lab.nodes) await sh(node, 'ip route add 10.99.0.0/16 via 172.19.0.1')
  await lab.kubectl('-n', NAMESPACE, 'delete', 'bgppeers', 'ecmp-ipv6')
  await lab.apply(peerObject('IPv4', { peerAddress: '10.99.0.1', ebgpMultiHop: true }))
}

test('e2e/forwarding-faults: if questions use another network than clients, connections survive, or rp_filter is named', async () => {
  const setFilters = (value: number) =>
    Promise.all(lab.nodes.map((it) => sh(it, `sysctl -qw net.ipv4.conf.all.rp_filter=${value}`)))
  // From here on, only IPv4 is announced.
  ecmp.addresses.splice(0, Infinity, ...ecmp.addresses.filter(({ ip }) => ip.includes('.')))
  await setFilters(2)
  await useSecondSegment()
  await passes('routes through eth1', async () => {
    for (const ip of ecmp.ips) {
      assert.equal((await sh(GATEWAY, `ip route show ${ip}`)).match(/via 172\.19\./g)?.length, 3)
    }
  })
  const client = await open(ecmp.ips)
  await whileDrained('w2', async () => {
    await ecmp.nextHops(2)
    assert.deepEqual((await closeConnections(client)).broken, {})
  })
  await ecmp.nextHops()

  // A speaker reads the setting with its next table, which is due within a minute. Until then, the deadline ends the connections.
  await setFilters(1)
  await moveAway('w2', await open(ecmp.ips))
  await eventWith(/rp_filter=1 on w\d, w\d/)
  await passes('the cause', async () =>
    assert.match(await explain(), /can break[^]*rp_filter=1\s+on\s+w\d/),
  )
  await moveAway('w2', await open(ecmp.ips))
})
