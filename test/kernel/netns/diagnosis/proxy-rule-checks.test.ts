/** New VIPs are announced when the node forwards them: by nftables rules like those of kube-proxy, which appear later. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { after, afterEach, before, beforeEach, test } from 'node:test'
import { SILENT_MS } from '../../../../src/core/layer2/proxy-rule-checks.ts'
import { ensureLabPackages } from '../../../../tools/host/packages.ts'
import { must } from '../../../../tools/host/processes.ts'
import { until } from '../../../support/lab/timing/until.ts'
import {
  NODE,
  PEER,
  PacketProcess,
  captureAtPeer,
  createNamespaces,
  inNamespace,
  removeNamespaces,
} from '../layer2/packet-namespaces.ts'

const PORT = 8080
/** No process listens there. */
const CLOSED_PORT = 8081
/** `kernelAsks`: filter for packets by which the kernel of the node looks for the VIP, as a neighbor. */
const FAMILIES = [
  {
    name: 'ip',
    vip: '10.77.0.9',
    other: '10.77.0.8',
    backend: `10.77.0.2:${PORT}`,
    closed: `10.77.0.2:${CLOSED_PORT}`,
    kernelAsks: 'src 10.77.0.1 and dst 10.77.0.9',
  },
  {
    name: 'ip6',
    vip: 'fd77::9',
    other: 'fd77::8',
    backend: `[fd77::2]:${PORT}`,
    closed: `[fd77::2]:${CLOSED_PORT}`,
    kernelAsks: 'src fd77::1 and dst ff02::1:ff00:9',
  },
] as const

let thread: PacketProcess
let server: ReturnType<typeof spawn>

before(ensureLabPackages)
beforeEach(async () => {
  await createNamespaces()
  const listen = `require('node:net').createServer().listen(${PORT}, '::', () => console.log('listening'))`
  const [file = '', ...args] = inNamespace(PEER, process.execPath, '-e', listen)
  server = spawn(file, args, { stdio: ['ignore', 'pipe', 'inherit'] })
  assert.ok(server.stdout)
  await once(server.stdout, 'data')
  thread = new PacketProcess()
  await thread.waitFor('interfaces', ({ names }) => names.includes('eth0'))
})
afterEach(async () => {
  await thread.stop()
  server.kill()
})
after(removeNamespaces)

const isAnnounced = (vip: string) =>
  thread.messages.some((message) => message.kind === 'announced' && message.ips.includes(vip))

/** Without rules, the kernel looks for the VIP once a second: the second time is long after the address probes. */
async function staySilent({ vip, other, kernelAsks }: (typeof FAMILIES)[number]): Promise<void> {
  const ips = [other, vip]
  const vips = ips.map((ip) => ({ ip, interfaces: 'all' as const, checkPort: 80 }))
  const captured = await captureAtPeer(2, kernelAsks, () =>
    thread.announce(vips, { probeFirst: ips }),
  )
  assert.match(captured, new RegExp(`who.has ${vip}`))
  assert.deepEqual(ips.filter(isAnnounced), [])
}

for (const family of FAMILIES) {
  const { name, vip, backend, closed } = family
  for (const [what, target] of [
    ['forwards it', backend],
    ['forwards it to a pod that refuses connections', closed],
  ]) {
    test(`netns/proxy-rule-checks: announces ${vip} when the node ${what}`, async () => {
      await staySilent(family)
      const chain = 'chain output { type nat hook output priority -100;'
      const rule = `${name} daddr ${vip} tcp dport 80 dnat to ${target}`
      await must(inNamespace(NODE, 'nft', `table ${name} proxy { ${chain} ${rule}; }; }`))
      await thread.waitFor('announced', ({ ips }) => ips.includes(vip))
    })
  }
}

test('netns/proxy-rule-checks: stays silent while the node itself rejects connections, for lack of endpoints', async () => {
  const [family] = FAMILIES
  const { name, vip } = family
  const chain = 'chain output { type filter hook output priority 0;'
  const rule = `${name} daddr ${vip} tcp dport 80 counter reject`
  await must(inNamespace(NODE, 'nft', `table ${name} proxy { ${chain} ${rule}; }; }`))
  await thread.announce([{ ip: vip, interfaces: 'all', checkPort: 80 }], { probeFirst: [vip] })
  const countRejected = async () => {
    const table = await must(inNamespace(NODE, 'nft', 'list', 'table', name, 'proxy'))
    return Number(/packets (\d+)/.exec(table)?.[1])
  }
  // The checks start before the address probes are over.
  await until('many rejected checks', async () => (await countRejected()) > 50)
  assert.ok(!isAnnounced(vip), JSON.stringify(thread.messages))
})

test('netns/proxy-rule-checks: where no VIP ever answers its own node, each waits for a few seconds only', async () => {
  const ips = ['10.77.0.8', '10.77.0.9']
  for (const [i, ip] of ips.entries()) {
    const vips = ips
      .slice(0, i + 1)
      .map((ip) => ({ ip, interfaces: 'all' as const, checkPort: 80 }))
    await thread.announce(vips, { probeFirst: [ip] })
    assert.ok(!isAnnounced(ip), JSON.stringify(thread.messages))
    await thread.waitFor('announced', ({ ips }) => ips.includes(ip))
  }
})

test('netns/proxy-rule-checks: announces a VIP that never answers when it is no longer new', async () => {
  const [family] = FAMILIES
  await staySilent(family)
  await thread.announce([family.vip], { probeFirst: [family.vip] })
  await thread.waitFor('announced', ({ ips }) => ips.includes(family.vip))
})

test('netns/proxy-rule-checks: a VIP that another node had is checked only while that node may not have announced it', async () => {
  const [{ vip }] = FAMILIES
  const moved = { ip: vip, interfaces: 'all', checkPort: 80 } as const
  await thread.announce([{ ...moved, ageMs: 100 }])
  assert.ok(!isAnnounced(vip), JSON.stringify(thread.messages))
  await thread.announce([])
  await thread.announce([{ ...moved, ageMs: SILENT_MS }])
  await thread.waitFor('announced', ({ ips }) => ips.includes(vip))
})
