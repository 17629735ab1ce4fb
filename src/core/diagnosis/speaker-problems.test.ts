import assert from 'node:assert/strict'
import { test } from 'node:test'
import { formatProblems } from './problem-texts.ts'
import { findSpeakerProblems } from './speaker-problems.ts'
import type { ProblemReason } from './problem-texts.ts'
import type { Observations, TcpPortStatus } from './speaker-problems.ts'

const speaker = (n: number, ready = true) => ({
  name: `speaker-${n}`,
  node: `w${n}`,
  address: `10.0.0.${n}`,
  ready,
})

/** Port state of w2. */
const tcpPort = (state: string, durationMs: number): ReadonlyMap<string, TcpPortStatus> =>
  new Map([['10.0.0.2', { state, durationMs }]])

const observe = (changes: Partial<Observations> = {}): Observations => ({
  node: 'w1',
  speakers: [speaker(2), speaker(3)],
  tcpPorts: tcpPort('open', 60_000),
  lastMemberMs: () => 0,
  gossipFaults: [],
  secretEmpty: false,
  ...changes,
})

const never = () => undefined

for (const [name, changes, message] of [
  ['none in a healthy cluster', {}, ''],
  ['none without data', { speakers: [], tcpPorts: new Map() }, ''],
  [
    'port without an answer for 10 s',
    { tcpPorts: tcpPort('silent', 10_000), lastMemberMs: never },
    'cannot connect to TCP port 7946 of w2 (10.0.0.2): no answer. Allow TCP and UDP 7946 between the nodes',
  ],
  [
    'closed port of a member that others reach',
    { tcpPorts: tcpPort('ECONNREFUSED', 10_000) },
    'cannot connect to TCP port 7946 of w2 (10.0.0.2): connection refused. Check that the speaker listens on this address; if it does, allow TCP and UDP 7946 between the nodes',
  ],
  [
    'none for a port without an answer for less than 10 s',
    { tcpPorts: tcpPort('silent', 9_999), lastMemberMs: never },
    '',
  ],
  [
    'none for a pod that is not ready',
    { tcpPorts: tcpPort('silent', 60_000), lastMemberMs: never, speakers: [speaker(2, false)] },
    '',
  ],
  [
    'none for a member that failed recently',
    { tcpPorts: tcpPort('silent', 20_000), lastMemberMs: () => 20_000 },
    '',
  ],
  [
    'member that failed a minute ago while its pod is still ready',
    { tcpPorts: tcpPort('silent', 60_000), lastMemberMs: () => 60_000 },
    'cannot connect to TCP port 7946 of w2 (10.0.0.2): no answer. Allow TCP and UDP 7946 between the nodes',
  ],
  [
    'member that accepts no new flows',
    { tcpPorts: tcpPort('silent', 10_000) },
    'cannot connect to TCP port 7946 of w2 (10.0.0.2): new connections get no answer, but it is still a member. Check whether other ports accept new connections: if not, look for a full conntrack table or link at both ends; if so, for a firewall rule on this port',
  ],
  [
    'member that answers neither TCP nor UDP',
    {
      tcpPorts: tcpPort('silent', 10_000),
      gossipFaults: [{ kind: 'unanswered', address: '10.0.0.2' }],
    },
    'cannot connect to TCP port 7946 of w2 (10.0.0.2): no answer. Allow TCP and UDP 7946 between the nodes',
  ],
  [
    'none for a port behind packet loss',
    {
      tcpPorts: tcpPort('silent', 10_000),
      gossipFaults: [{ kind: 'packetLoss', address: '10.0.0.2', place: 'unknown' }],
    },
    '',
  ],
  [
    'silent port that was open',
    {
      tcpPorts: new Map([['10.0.0.2', { state: 'silent', durationMs: 60_000, wasOpen: true }]]),
      lastMemberMs: () => 60_000,
    },
    'cannot connect to TCP port 7946 of w2 (10.0.0.2): no answer. Check the link and the route to these nodes, and that they still have these addresses; if ping works, allow TCP and UDP 7946 between the nodes',
  ],
  [
    'none for UDP just after a change of the own address',
    {
      gossipFaults: [{ kind: 'udpBlocked', address: '10.0.0.3' }],
      active: [{ reason: 'NodeAddressChanged' }],
    },
    '',
  ],
  [
    'UDP blocked',
    { gossipFaults: [{ kind: 'udpBlocked', address: '10.0.0.3' }] },
    'gossip works over TCP but not over UDP with w3 (10.0.0.3). Allow UDP 7946 between the nodes, in both directions',
  ],
  [
    'speaker with another secret',
    { gossipFaults: [{ kind: 'keyMismatch', address: '10.0.0.3', reason: 'cannotDecrypt' }] },
    'cannot decrypt gossip from w3 (10.0.0.3): cannotDecrypt. It uses another gossip key, or none. Wait 2 min, in which speakers load a changed Secret "memberlist"; if this event stays, restart the speaker with the old key',
  ],
  [
    'none for undecryptable gossip from other hosts',
    { gossipFaults: [{ kind: 'keyMismatch', address: '10.0.0.9', reason: 'cannotDecrypt' }] },
    '',
  ],
  [
    'node name used by two addresses',
    { gossipFaults: [{ kind: 'nameConflict', name: 'w1', addresses: ['10.0.0.1', '10.0.0.9'] }] },
    'two addresses use one node name: w1: 10.0.0.1 and 10.0.0.9. Typical causes are two clusters, or a Docker swarm, on the same segment. Give each cluster its own memberlist secret',
  ],
  [
    'a filter without connection tracking',
    { gossipFaults: [{ kind: 'answersBlocked', address: '10.0.0.3' }] },
    'fast failure detection does not work with w3 (10.0.0.3): the answers to its pings are lost. Allow UDP from port 7946 to all ports between the nodes, too, or filter with connection tracking',
  ],
  [
    'MTU too small',
    { gossipFaults: [{ kind: 'mtuTooSmall', address: '10.0.0.3', bytes: 1400 }] },
    'datagrams of 1400 bytes are lost on the way to w3 (10.0.0.3), small ones are not. Raise the MTU of the network between the nodes, or lower UDPBufferSize in the memberlist config',
  ],
  [
    'empty secret',
    { secretEmpty: true },
    'gossip is not encrypted: Secret "memberlist" is empty. Write a key into it, then restart the speakers (docs/operate.md#enable-encryption)',
  ],
] as const satisfies readonly [string, Partial<Observations>, string][]) {
  test(`diagnosis/problems: ${name}`, () => {
    assert.equal(formatProblems(findSpeakerProblems(observe(changes)), 7946), message)
  })
}

test('diagnosis/problems: simultaneous problems keep their own reasons', () => {
  const problems = findSpeakerProblems(
    observe({
      tcpPorts: tcpPort('silent', 60_000),
      lastMemberMs: never,
      secretEmpty: true,
      gossipFaults: [{ kind: 'udpBlocked', address: '10.0.0.3' }],
    }),
  )
  const expected: ProblemReason[] = ['GossipPortBlocked', 'GossipUDPBlocked', 'GossipNotEncrypted']
  assert.deepEqual(
    problems.map(({ reason }) => reason),
    expected,
  )
})

test('diagnosis/problems: one message names five of a hundred peers', () => {
  const gossipFaults = Array.from({ length: 100 }, (_, i) => {
    return { kind: 'udpBlocked', address: `10.0.1.${i}` } as const
  })
  const message = formatProblems(findSpeakerProblems(observe({ gossipFaults })), 7946)
  assert.match(message, /with 10\.0\.1\.0, 10\.0\.1\.1, .*10\.0\.1\.4 and 95 more\. Allow/)
})
