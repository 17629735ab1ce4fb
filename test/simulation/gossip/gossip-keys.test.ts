/** Speakers with both keys of a secret beside those with only one (src/core/memberlist/peer-keys.ts). */
import assert from 'node:assert/strict'
import { aesGcm, randomNonce } from '../../../src/adapters/sockets/aes-gcm.ts'
import { STEADY } from '../../../src/core/failure-detector/detector-profiles.ts'
import { LAN } from '../../../src/core/memberlist/memberlist-profiles.ts'
import { EMPTY } from '../../../src/core/wire/bytes.ts'
import { deriveKeys, hashedKey, legacyKey } from '../../../src/core/wire/memberlist/keyring.ts'
import { encodeMessage } from '../../../src/core/wire/memberlist/messages.ts'
import type { Message } from '../../../src/core/wire/memberlist/messages.ts'
import { encodePacket } from '../../../src/core/wire/memberlist/packet.ts'
import type { Security } from '../../../src/core/wire/memberlist/security.ts'
import { allAlive, describeDisagreement, othersSee, simulate } from './cluster.ts'
import { Network } from './network.ts'

const SECRET = Buffer.from('abcdefghijklmnopqrstuv')
const CIPHER = { cipher: aesGcm, nonce: randomNonce }
const LEGACY_ONLY: Security = { ...CIPHER, keys: [legacyKey(SECRET)] }
const BOTH_KEYS: Security = { ...CIPHER, ...deriveKeys([SECRET]) }

const PROGRAMS = {
  bellwether: { detector: STEADY, security: BOTH_KEYS },
  /** With `--failure-detection=memberlist`: it has no metadata, so others cannot recognize it. */
  plainBellwether: { detector: undefined, security: BOTH_KEYS },
  releasedBellwether: { detector: STEADY, security: LEGACY_ONLY },
  oldMetallb: { detector: undefined, security: LEGACY_ONLY },
  newMetallb: { detector: undefined, security: { ...CIPHER, keys: [hashedKey(SECRET)] } },
}
type Program = keyof typeof PROGRAMS

/** Hosts w1, w2, … that have joined w1: they know each other only by gossip. */
function start(seed: number, first: readonly Program[]) {
  const programs = new Map(first.map((program, i) => [`w${i + 1}`, program]))
  const programOf = (name: string) => PROGRAMS[programs.get(name) ?? assert.fail(name)]
  const detectorOf = (name: string) => programOf(name).detector
  const network = new Network(
    seed,
    first.length,
    LAN,
    detectorOf,
    0,
    (name) => programOf(name).security,
  )
  for (const { name } of network.hosts.slice(1)) network.join(name, 'w1')
  agree(network)
  /** Starts another program at the same address. It joins one member. */
  const restart = (name: string, program: Program, joins: string) => {
    programs.set(name, program)
    network.restart(name)
    network.join(name, joins)
  }
  return { network, restart }
}

function agree(network: Network): void {
  assert.notEqual(
    network.run(5000, () => allAlive(network)),
    undefined,
    describeDisagreement(network),
  )
}

const counters = (network: Network, name: string) => network.host(name).node.stats.counters

const undecrypted = (network: Network) =>
  network.hosts.map(({ name }) => counters(network, name).dropped.cannotDecrypt ?? 0)

const failures = (network: Network, fromLine: number) =>
  network.journal.slice(fromLine).filter((line) => /"to":"(suspect|dead)"|udp-blocked/.test(line))

/** Checks that no probe fails, and that after two rounds of probes each datagram has the right key. */
function assertCalm(network: Network): void {
  const fromLine = network.journal.length
  network.run(2 * network.hosts.length * LAN.probeIntervalMs)
  const before = undecrypted(network)
  network.run(10_000)
  assert.deepEqual(undecrypted(network), before)
  assert.deepEqual(failures(network, fromLine), [])
  assert.ok(allAlive(network), describeDisagreement(network))
}

for (const metallb of ['oldMetallb', 'newMetallb'] as const) {
  simulate(`keys: migration from ${metallb} and back, node by node`, (seed) => {
    const { network, restart } = start(seed, [metallb, metallb, metallb, metallb])
    for (const program of ['bellwether', metallb] as const) {
      for (const { name, node } of network.hosts) {
        node.leave(network.now)
        network.run(1000)
        restart(name, program, name === 'w4' ? 'w1' : 'w4')
        agree(network)
        assertCalm(network)
      }
    }
    assert.deepEqual(failures(network, 0), [])
  })
}

for (const [from, to] of [
  ['oldMetallb', 'newMetallb'],
  ['newMetallb', 'oldMetallb'],
  ['bellwether', 'newMetallb'],
  ['newMetallb', 'releasedBellwether'],
] as const) {
  // After 60 s, the others have removed the dead member.
  for (const downMs of [0, 5000, 60_000]) {
    simulate(`keys: ${from} crashes, and ${to} has its address ${downMs} ms later`, (seed) => {
      const { network, restart } = start(seed, ['bellwether', 'bellwether', 'bellwether', from])
      assertCalm(network)
      network.crash('w4')
      network.run(downMs)
      restart('w4', to, 'w1')
      network.run(5000)
      agree(network)
      assertCalm(network)
    })
  }
}

simulate('keys: indirect pings are relayed between members with different keys', (seed) => {
  const { network } = start(seed, ['plainBellwether', 'oldMetallb', 'newMetallb'])
  network.partition(['w2'], ['w3'])
  network.run(60_000)
  assert.deepEqual(failures(network, 0), [])
})

simulate('keys: members of an earlier release get only the legacy key', (seed) => {
  const { network, restart } = start(seed, [
    'releasedBellwether',
    'bellwether',
    'releasedBellwether',
    'bellwether',
  ])
  network.partition(['w1', 'w2'], ['w3', 'w4'])
  network.run(10_000)
  network.heal()
  // Probes that began during the partition still fail.
  network.run(LAN.awarenessMaxMultiplier * LAN.probeIntervalMs)
  agree(network)
  assert.deepEqual(undecrypted(network), [0, 0, 0, 0])
  // Until it knows the members, it relays pings with both keys.
  restart('w2', 'bellwether', 'w3')
  agree(network)
  assertCalm(network)
  for (const { node } of network.hosts) assert.deepEqual(node.faults(network.now), [])
})

simulate('keys: the second key costs Bellwether no datagram and no time', (seed) => {
  const detect = (program: Program) => {
    const { network } = start(seed, [program, program, program, program])
    network.run(10_000)
    network.powerOff('w4')
    const ms = network.run(5000, () => othersSee(network, 'dead', 'w4')) ?? assert.fail()
    network.run(10_000)
    return { ms, sent: network.hosts.map(({ name }) => counters(network, name).datagrams.sent) }
  }
  assert.deepEqual(detect('bellwether'), detect('releasedBellwether'))
})

simulate('keys: members with both keys and no metadata stop sending copies', (seed) => {
  const sent = (program: Program) => {
    const { network } = start(seed, [program, program])
    network.run(10_000)
    const before = counters(network, 'w1').datagrams.sent
    network.run(10_000)
    return counters(network, 'w1').datagrams.sent - before
  }
  // Copies of the pings would be half as many again.
  assert.ok(sent('plainBellwether') < 1.25 * sent('oldMetallb'))
})

simulate('keys: the failure of a member with the hashed key is detected fast', (seed) => {
  const { network } = start(seed, ['bellwether', 'bellwether', 'bellwether', 'newMetallb'])
  network.run(1000)
  network.powerOff('w4')
  const limitMs = STEADY.pingIntervalMs + STEADY.nodeTimeoutMs + 2 * STEADY.fastProbeIntervalMs
  assert.notEqual(
    network.run(limitMs, () => othersSee(network, 'dead', 'w4')),
    undefined,
  )
})

simulate(
  'keys: replayed packets of its former program do not change the key of a member',
  (seed) => {
    const { network, restart } = start(seed, ['bellwether', 'bellwether', 'oldMetallb'])
    const { address, node: former } = network.host('w3')
    const { addr, port, meta, vsn, incarnation } = former.members.get('w3') ?? assert.fail()
    const recorded: Message[] = [
      { kind: 'ping', node: '', seqNo: 1, sourceAddr: addr, sourceNode: 'w3', sourcePort: port },
      { kind: 'ackResp', seqNo: 1, payload: EMPTY },
      { kind: 'alive', node: 'w3', addr, port, meta, vsn, incarnation },
    ]
    const form = { compression: false, crc: false }
    const datagrams = recorded.map((it) => encodePacket(encodeMessage(it), form, LEGACY_ONLY))
    const request = { kind: 'pushPull', join: true, nodes: [], userState: EMPTY } as const
    former.leave(network.now)
    network.run(1000)
    restart('w3', 'newMetallb', 'w1')
    for (let i = 0; i < 400; i++) {
      for (const { node } of network.hosts.slice(0, 2)) {
        node.handleRequest(request, network.now, { ...address, derivation: 'legacy' })
        for (const datagram of datagrams) node.receiveDatagram(datagram, address, network.now)
      }
      network.run(50)
    }
    assert.deepEqual(failures(network, 0), [])
    assertCalm(network)
  },
)
