/** Frames of all kinds on a veth pair: each is answered, or dropped with the expected reason. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { BROADCAST_MAC, parseMac } from '../../../../src/core/net/mac.ts'
import { encodeArp, encodeArpAnnouncement, encodeArpProbe } from '../../../../src/core/wire/arp.ts'
import {
  encodeNeighbor,
  encodeDadProbe,
  multicastMac,
  solicitedNodeGroup,
} from '../../../../src/core/wire/ndp.ts'
import { ZERO_MAC, ip, mac } from '../../../fakes/segment.ts'
import { ensureLabPackages } from '../../../../tools/host/packages.ts'
import { must, run } from '../../../../tools/host/processes.ts'
import { until } from '../../../support/lab/timing/until.ts'
import {
  NODE_MAC,
  PEER,
  PacketProcess,
  createNamespaces,
  inNamespace,
  removeNamespaces,
  sendFromPeer,
} from './packet-namespaces.ts'

const V4 = '10.77.0.9'
const V6 = 'fd77::9'
const OWN = parseMac(NODE_MAC) ?? assert.fail()
const CLIENT = mac('99')

let thread: PacketProcess

before(async () => {
  await ensureLabPackages()
  await createNamespaces()
  thread = new PacketProcess()
  await thread.waitFor('interfaces', ({ names }) => names.includes('eth0'))
  await thread.takeOver([V4, V6])
})
after(async () => {
  await thread.stop()
  await removeNamespaces()
})

const arp = (changes: object = {}, to = BROADCAST_MAC) =>
  encodeArp(
    {
      operation: 'request',
      senderMac: CLIENT,
      senderIp: ip('10.77.0.99'),
      targetMac: ZERO_MAC,
      targetIp: ip(V4),
      ...changes,
    },
    to,
  )
const group = multicastMac(solicitedNodeGroup(ip(V6)))
const solicit = (changes: object = {}, to = group) =>
  encodeNeighbor(
    {
      kind: 'solicitation',
      source: ip('fd77::99'),
      destination: solicitedNodeGroup(ip(V6)),
      target: ip(V6),
      linkLayerAddress: CLIENT,
      solicited: false,
      override: false,
      ...changes,
    },
    CLIENT,
    to,
  )
/** Adds an 802.1Q tag. */
const addTag = (frame: Uint8Array, id: number) =>
  Uint8Array.of(...frame.subarray(0, 12), 0x81, 0, id >> 8, id & 255, ...frame.subarray(12))
const pad = (frame: Uint8Array, length: number) =>
  Uint8Array.of(...frame, ...new Uint8Array(length - frame.length))

/** Sends a frame and returns the counters that it increased. */
async function countFrame(frame: Uint8Array): Promise<string> {
  const counts = async () => {
    const { drops, answers } = await thread.counters()
    return { ...drops, ...answers } as Readonly<Record<string, number>>
  }
  const before = await counts()
  await sendFromPeer(frame)
  return until(
    'the frame to be counted',
    async () => {
      const now = await counts()
      const increased = Object.keys(now).filter((key) => (now[key] ?? 0) > (before[key] ?? 0))
      // The kernels of both namespaces send frames, too.
      const own = increased.filter((key) => key !== 'noPendingProbe' && key !== 'ndUnsolicited')
      return own.length > 0 && own.join()
    },
    { everyMs: 10 },
  )
}

for (const [what, frame, expected] of [
  ['a broadcast request', arp(), 'arpRequest'],
  ['a unicast request', arp({}, OWN), 'arpRequest'],
  ['an ARP probe', encodeArpProbe(ip(V4), CLIENT), 'arpProbe'],
  ['a request with padding', pad(arp(), 60), 'arpRequest'],
  ['a request with a priority tag', addTag(arp(), 0), 'arpRequest'],
  ['a multicast solicitation', solicit(), 'solicitation'],
  ['a unicast solicitation', solicit({ destination: ip(V6) }, OWN), 'solicitation'],
  [
    'a solicitation without a link-layer address',
    solicit({ destination: ip(V6), linkLayerAddress: undefined }, OWN),
    'solicitation',
  ],
  ['a DAD probe', encodeDadProbe(ip(V6), CLIENT), 'dadProbe'],
  ['a request of an unknown VLAN', addTag(arp(), 5), 'vlanTagged'],
  ['a solicitation of an unknown VLAN', addTag(solicit(), 5), 'vlanTagged'],
  ['a request to another host', arp({}, CLIENT), 'notForUs'],
  [
    'gratuitous ARP for another address',
    encodeArpAnnouncement('request', ip('10.77.0.99'), CLIENT),
    'arpAnnouncement',
  ],
  ['a broadcast reply', encodeArpAnnouncement('reply', ip('10.77.0.99'), CLIENT), 'arpReply'],
  ['a request for another address', arp({ targetIp: ip('10.77.0.8') }), 'notAnnounced'],
  ['a truncated request', arp().subarray(0, 41), 'arpTruncated'],
  ['an oversized request', pad(arp(), 1000), 'oversized'],
  ['an oversized solicitation', pad(solicit(), 1000), 'oversized'],
  ['a request with longer addresses', arp().with(18, 8), 'arpNotEthernetIpv4'],
  ['a request from a multicast MAC', arp({ senderMac: group }), 'senderMulticast'],
  ['a request from our own MAC', arp({ senderMac: OWN }), 'senderIsSelf'],
  ['a routed solicitation', solicit().with(21, 254), 'ndHopLimit'],
  ['a solicitation with one wrong bit', solicit().with(77, 8), 'ndChecksum'],
  ['a truncated solicitation', solicit().subarray(0, 80), 'ndTruncated'],
] as const) {
  test(`netns/packet-frames: ${what} is counted as ${expected}`, async () => {
    assert.equal(await countFrame(frame), expected)
  })
}

for (const [ip, flag] of [
  [V4, '-4'],
  [V6, '-6'],
] as const) {
  test(`netns/packet-frames: ${ip} stays reachable for the kernel of a neighbor`, async () => {
    const state = () => must(['ip', '-n', PEER, flag, 'neigh', 'show', ip])
    for (let round = 0; round < 3; round++) {
      const entry = [ip, 'lladdr', NODE_MAC, 'dev', 'eth0', 'nud', 'probe']
      await must(['ip', '-n', PEER, flag, 'neigh', 'replace', ...entry])
      // The kernel sends multicast solicitations only after three unicast ones, 1 s apart.
      await until('REACHABLE', async () => (await state()).includes('REACHABLE'), {
        timeoutMs: 2500,
        everyMs: 20,
      })
    }
  })
}

test('netns/packet-frames: ndisc6 resolves the VIP by multicast', async () => {
  const { stdout } = await run(inNamespace(PEER, 'ndisc6', '-1', '-w', '5000', V6, 'eth0'))
  assert.match(stdout, new RegExp(NODE_MAC, 'i'))
})
