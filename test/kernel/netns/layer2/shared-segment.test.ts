/** A node with eth0 and eth1 on one segment, which is a bridge of the peer. */
import assert from 'node:assert/strict'
import { after, afterEach, before, test } from 'node:test'
import type { AnnouncedVip } from '../../../../src/core/layer2/vip-table.ts'
import { ensureLabPackages } from '../../../../tools/host/packages.ts'
import { must, run } from '../../../../tools/host/processes.ts'
import { until } from '../../../support/lab/timing/until.ts'
import {
  NODE,
  NODE_MAC,
  PEER,
  PacketProcess,
  addCable,
  createNamespaces,
  inNamespace,
  removeNamespaces,
} from './packet-namespaces.ts'

const VIP = '10.77.0.9'
const SECOND_MAC = '02:00:00:00:77:11'
const STRICT = 'sysctl -qw net.ipv4.conf.all.rp_filter=1'
const LOOSE = 'sysctl -qw net.ipv4.conf.all.rp_filter=2'
const OTHER_SUBNET = 'ip addr add 10.78.0.1/24 dev eth1'

let thread: PacketProcess

before(ensureLabPackages)
afterEach(() => thread.stop())
after(removeNamespaces)

const shell = (namespace: string, ...lines: readonly string[]) =>
  must(inNamespace(namespace, 'sh', '-ec', lines.join('\n')))

interface Setup {
  readonly node: readonly string[]
  readonly peer?: readonly string[]
  readonly interfaces?: AnnouncedVip['interfaces']
}

/** Announces another address first, from which the node learns its segments. */
async function start({ node, peer = [], interfaces = 'all' }: Setup): Promise<void> {
  await createNamespaces()
  await addCable('eth1', SECOND_MAC)
  await shell(
    PEER,
    'ip addr flush dev eth0',
    'ip link add br0 up type bridge',
    'ip link set eth0 master br0',
    'ip link set eth1 master br0',
    'ip addr add 10.77.0.2/24 dev br0',
    ...peer,
  )
  await until(
    'a bridge that forwards',
    async () => !(await shell(PEER, 'bridge link')).includes('disabled'),
  )
  await shell(
    NODE,
    'sysctl -qw net.ipv4.conf.all.arp_ignore=1 net.ipv4.conf.all.rp_filter=0 net.ipv4.conf.eth1.rp_filter=0',
    // As with kube-proxy in mode IPVS: the kernel takes the packets, but does not answer ARP.
    'ip link set lo up',
    `ip route add local ${VIP} dev lo`,
    'sysctl -qw net.ipv4.conf.all.arp_announce=2',
    ...node,
  )
  thread = new PacketProcess()
  await thread.waitFor('ready')
  await thread.announcesOn('eth0', 'eth1')
  for (const vip of [{ ip: '10.77.0.8', interfaces: 'all' } as const, { ip: VIP, interfaces }]) {
    await thread.announce([vip])
    await thread.waitFor('announced', ({ ips }) => ips.includes(vip.ip))
  }
}

async function findAnswering(sender = '10.77.0.2'): Promise<string[]> {
  const argv = ['arping', '-c', '2', '-W', '0.1', '-S', sender, '-i', 'br0', VIP]
  const { stdout } = await run(inNamespace(PEER, ...argv))
  return [...new Set(stdout.match(/(?<=from )[0-9a-f:]{17}/g))]
}

/** Returns the output, and then the neighbors of the peer. */
const ping = (seconds: number) => shell(PEER, `ping -c 1 -W ${seconds} ${VIP} || true`, 'ip neigh')

const setNeighbor = (mac: string, state: string) =>
  `ip neigh replace ${VIP} lladdr ${mac} dev br0 nud ${state}`

for (const [name, node] of [
  ['in another subnet', [STRICT, OTHER_SUBNET]],
  ['in the same subnet', [STRICT, 'ip addr add 10.77.0.11/24 dev eth1']],
  ['without an address, in loose mode', [LOOSE]],
] as const) {
  test(`netns/shared-segment: clients get through beside an interface ${name}`, async () => {
    await start({ node, peer: [setNeighbor('02:00:00:00:77:99', 'stale')] })
    assert.match(await shell(PEER, `ip neigh show ${VIP}`), new RegExp(NODE_MAC))
    const macs = await until('a reply', async () => {
      const macs = await findAnswering()
      return macs.length > 0 && macs
    })
    assert.deepEqual(macs, [NODE_MAC])
    await shell(PEER, 'ip neigh flush dev br0')
    assert.match(await ping(30), / 1 received/)
    await shell(PEER, setNeighbor(SECOND_MAC, 'permanent'))
    // The kernel drops packets on the silent interface.
    assert.match(await ping(0.1), / 0 received/)
  })
}

const waitForSecond = (sender?: string) =>
  until('a reply of eth1', async () => (await findAnswering(sender)).includes(SECOND_MAC))

for (const [name, setup] of Object.entries<Setup>({
  'without the filter': { node: [] },
  'in loose mode with an address': { node: [LOOSE, OTHER_SUBNET] },
  'with the default route': { node: [STRICT, OTHER_SUBNET, 'ip route add default via 10.78.0.2'] },
  'if only it is listed': { node: [STRICT], interfaces: ['eth1'] },
  'on another segment': { node: [STRICT], peer: ['ip link set eth0 nomaster'] },
})) {
  test(`netns/shared-segment: the second interface answers ${name}`, async () => {
    await start(setup)
    await waitForSecond()
  })
}

test('netns/shared-segment: the second interface answers its own subnet, and all when the first has no carrier', async () => {
  await start({ node: [STRICT, OTHER_SUBNET] })
  await waitForSecond('10.78.0.2')
  await shell(PEER, 'ip link set eth0 down')
  await waitForSecond()
})
