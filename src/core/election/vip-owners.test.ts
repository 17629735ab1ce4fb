/** Addresses that speakers answer for, given the messages between them. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { addressCandidates, setAllCandidates } from '../../../test/fakes/address-candidates.ts'
import { liveMember } from '../../../test/fakes/members.ts'
import type { Member } from '../memberlist/members.ts'
import type { HandoverMessage } from '../wire/handover.ts'
import type { AnsweredVip } from './reply/answered-vips.ts'
import type { AddressCandidates } from './candidates/eligibility.ts'
import { finish } from '../steps.ts'
import { VipOwners } from './vip-owners.ts'

const TAGS = { receiver: 0, sender: 0 }

const VIP = { ip: '172.18.0.10', interfaces: ['eth0'] }

const stable = (...names: string[]) => ({ usable: new Set(names), stable: new Set(names) })

const IPS = Array.from({ length: 9 }, (_, i) => `10.0.0.${i + 1}`)

const answeredBy = (speaker: VipOwners) =>
  [VIP.ip, ...IPS].flatMap((ip) => speaker.answeredVip(ip) ?? [])

/** The addresses that the packet thread answers for. */
function tableOf(speaker: VipOwners) {
  const answered = answeredBy(speaker)
  const ipsIf = (flag: 'releasing' | 'probeFirst') =>
    answered.flatMap((vip) => (vip[flag] ? [vip.ip] : []))
  const vips = answered.map(({ ip, interfaces }) => ({ ip, interfaces }))
  return { vips, releasing: ipsIf('releasing'), probeFirst: ipsIf('probeFirst') }
}

const setUnannounced = (speaker: VipOwners, value: boolean) =>
  speaker.setCandidates({ changed: [], removed: [], unannounced: new Map([[VIP.ip, value]]) })

/** Two speakers, `a` and `b`. */
function setUp() {
  const dead = new Set<string>()
  const memberNow = (name: string): Member => {
    return { ...liveMember(name), state: dead.has(name) ? 'dead' : 'alive' }
  }
  const a = new VipOwners({ self: 'a', seq: 0, member: memberNow })
  const b = new VipOwners({ self: 'b', seq: 0, member: memberNow })
  return {
    a,
    b,
    dead,
    /** One speaker learns the candidates, best first, from the API. */
    setCandidates: (speaker: VipOwners, ...nodes: string[]) => {
      setAllCandidates(speaker, [{ service: 'default/web', nodes, ...VIP }])
      speaker.update(stable('a', 'b'), 0)
    },
    deliverAll: () => {
      for (let i = 0; i < 5; i++) {
        for (const { to, message } of [a, b].flatMap((speaker) => speaker.takeEffects().send)) {
          ;(to === 'a' ? a : b).receive({ ...message, tags: TAGS }, 0)
        }
      }
    },
    vips: () => [tableOf(a).vips, tableOf(b).vips],
    releasing: () => [tableOf(a).releasing, tableOf(b).releasing],
  }
}

test('election/vip-owners: a requested address is in the table when it is released', () => {
  const { a, b, setCandidates, deliverAll, vips, releasing } = setUp()
  setCandidates(a, 'a', 'b')
  setCandidates(b, 'a', 'b')
  deliverAll()
  assert.deepEqual(vips(), [[VIP], []])
  setCandidates(b, 'b', 'a')
  assert.deepEqual(tableOf(b).vips, [], 'a has not released it yet')
  deliverAll()
  assert.deepEqual(vips(), [[VIP], [VIP]])
  assert.deepEqual(releasing(), [[VIP.ip], []])
  b.onAnnounced([VIP.ip], 0)
  a.onClaimed([VIP.ip], 0)
  assert.deepEqual(vips(), [[], [VIP]])
})

test('election/vip-owners: a speaker that joins others requests its addresses from them', () => {
  const { a, b, setCandidates, deliverAll, vips } = setUp()
  setAllCandidates(a, [{ service: 'default/web', nodes: ['b', 'a'], ...VIP }])
  a.update(stable('a'), 0)
  assert.deepEqual(tableOf(a).vips, [VIP])
  setCandidates(b, 'b', 'a')
  assert.deepEqual(tableOf(b).vips, [])
  deliverAll()
  assert.deepEqual(vips(), [[VIP], [VIP]])
})

test('election/vip-owners: after a process pause a speaker requests its addresses from the others', () => {
  const { a, b, dead, setCandidates, deliverAll, vips, releasing } = setUp()
  setCandidates(a, 'a', 'b')
  setCandidates(b, 'a', 'b')
  deliverAll()
  a.onAnnounced([VIP.ip], 0)
  deliverAll()
  // b declares a dead, and a does not know.
  dead.add('a')
  b.update(stable('b'), 0)
  assert.deepEqual(tableOf(b).vips, [VIP])
  dead.clear()
  a.onPause()
  setCandidates(a, 'a', 'b')
  assert.deepEqual(tableOf(a).vips, [], 'b has not released it yet')
  deliverAll()
  assert.deepEqual(vips(), [[VIP], [VIP]])
  assert.deepEqual(releasing(), [[], [VIP.ip]])
})

for (const [what, order] of [
  ['another node', ['b', 'a']],
  ['this node', ['a', 'b']],
] as const) {
  test(`election/vip-owners: a node that was cut off stops answering at once, also if the owner is ${what}`, () => {
    const { a, b, deliverAll, vips } = setUp()
    for (const [speaker, name] of [
      [a, 'a'],
      [b, 'b'],
    ] as const) {
      setAllCandidates(speaker, [{ service: 'default/web', nodes: order, ...VIP }])
      speaker.update(stable(name), 0, { isAlone: true })
    }
    a.onAnnounced([VIP.ip], 0)
    assert.deepEqual(vips(), [[VIP], [VIP]])
    a.update(stable('a', 'b'), 0)
    assert.deepEqual(vips(), [[], [VIP]])
    assert.deepEqual(tableOf(a).releasing, [])
    if (order[0] === 'a') {
      b.update(stable('a', 'b'), 0)
      deliverAll()
      assert.deepEqual(tableOf(a).vips, [VIP], 'b has released it')
    }
  })
}

test('election/vip-owners: a node that lost all others keeps its addresses when one starts again', () => {
  const { a } = setUp()
  setAllCandidates(a, [{ service: 'default/web', nodes: ['a', 'b'], ...VIP }])
  a.update(stable('a'), 0, { isAlone: true })
  assert.deepEqual(tableOf(a).vips, [VIP])
  assert.equal(a.takeEffects().vips?.othersMayAnswer, true)
  a.update({ usable: new Set(['a', 'b']), stable: new Set(['a']) }, 0)
  assert.deepEqual(tableOf(a).vips, [VIP])
})

test('election/vip-owners: a process pause without a change of owner is no takeover', () => {
  const { a, b, setCandidates, deliverAll, vips } = setUp()
  setCandidates(a, 'a', 'b')
  setCandidates(b, 'a', 'b')
  deliverAll()
  a.onAnnounced([VIP.ip], 0)
  assert.equal(a.reports.takeCompletedTakeovers(0, 0).length, 1)
  a.onPause()
  setCandidates(a, 'a', 'b')
  deliverAll()
  a.onAnnounced([VIP.ip], 0)
  assert.deepEqual(vips(), [[VIP], []])
  assert.deepEqual(a.reports.takeCompletedTakeovers(0, 0), [])
})

test('election/vip-owners: a new address is taken without a request', () => {
  const { b, setCandidates } = setUp()
  setCandidates(b)
  setCandidates(b, 'b', 'a')
  assert.deepEqual(tableOf(b).vips, [VIP])
})

test('election/vip-owners: an address that Services share is announced on the interfaces of all', () => {
  for (const [lists, expected] of [
    [
      [['eth1'], ['eth0']],
      ['eth0', 'eth1'],
    ],
    [['all', ['eth0']], 'all'],
  ] as const) {
    const { a } = setUp()
    const candidates = lists.map((interfaces, i) => ({
      service: `default/s${i}`,
      ip: VIP.ip,
      nodes: ['a'],
      interfaces,
    }))
    setAllCandidates(a, candidates)
    a.update(stable('a'), 0)
    assert.deepEqual(tableOf(a).vips, [{ ip: VIP.ip, interfaces: expected }])
  }
})

test('election/vip-owners: effects have addresses only if they have changed', () => {
  const { a, setCandidates } = setUp()
  assert.ok(a.isIdle)
  setCandidates(a, 'a')
  assert.partialDeepStrictEqual(a.takeEffects().vips, { changed: [VIP], removed: [] })
  assert.ok(!a.isIdle)
  a.update(stable('a', 'b'), 0)
  assert.equal(a.takeEffects().vips, undefined)
  setCandidates(a, 'a', 'b')
  const { changed, doubted } = a.takeEffects().vips ?? {}
  assert.deepEqual([changed, doubted], [[], [VIP.ip]])
  setAllCandidates(a, [])
  a.update(stable('a', 'b'), 0)
  assert.partialDeepStrictEqual(a.takeEffects().vips, { changed: [], removed: [VIP.ip] })
  assert.ok(a.isIdle)
})

const NODES = ['w1', 'w2', 'w3']

const toRows = (vips: Iterable<AnsweredVip>) =>
  Array.from(vips, ({ ip, interfaces, releasing }) => [ip, interfaces, releasing]).sort()

/** One speaker learns which Services exist and which nodes have an interface; then some messages arrive. */
const step = fc.record({
  speaker: fc.nat(NODES.length - 1),
  ips: fc.subarray(IPS),
  up: fc.subarray(NODES),
  delivered: fc.nat(8),
  ms: fc.nat(500),
})

test('election/vip-owners: in any order of events, each address has one owner in the end', async () => {
  await fc.assert(
    fc.property(fc.array(step, { minLength: 1, maxLength: 12 }), (steps) => {
      const speakers = NODES.map((self) => new VipOwners({ self, seq: 0, member: liveMember }))
      const inFlight: { to: string; message: HandoverMessage }[] = []
      /** State of the packet threads. */
      const tables = NODES.map(() => new Map<string, AnsweredVip>())
      let now = 0
      const collect = () => {
        for (const [i, speaker] of speakers.entries()) {
          const { vips, send } = speaker.takeEffects()
          inFlight.push(...send)
          for (const ip of vips?.removed ?? []) tables[i]?.delete(ip)
          for (const vip of vips?.changed ?? []) tables[i]?.set(vip.ip, vip)
          assert.deepEqual(toRows(tables[i]?.values() ?? []), toRows(answeredBy(speaker)))
        }
      }
      const deliver = (count: number) => {
        for (const { to, message } of inFlight.splice(0, count)) {
          speakers[NODES.indexOf(to)]?.receive({ ...message, tags: TAGS }, now)
        }
        collect()
      }
      const learn = (speaker: VipOwners | undefined, { ips, up }: (typeof steps)[number]) => {
        const down = NODES.filter((name) => !up.includes(name))
        const interfaceStates = new Map(
          down.map((name) => [name, new Map([['*', 'down']] as const)]),
        )
        if (!speaker) return
        setAllCandidates(speaker, addressCandidates(ips, NODES))
        speaker.update({ ...stable(...NODES), interfaceStates }, now)
        collect()
      }
      const advance = (ms: number) => {
        now += ms
        for (const speaker of speakers) {
          speaker.tick(now)
          speaker.onAnnounced(
            tableOf(speaker).vips.map(({ ip }) => ip),
            now,
          )
        }
        collect()
      }
      for (const step of steps) {
        learn(speakers[step.speaker], step)
        deliver(step.delivered)
        advance(step.ms)
      }
      const last = steps.at(-1)
      assert.ok(last)
      for (const speaker of speakers) learn(speaker, last)
      for (let i = 0; i < 20; i++) {
        deliver(1000)
        advance(1000)
      }
      const answered = speakers.map((speaker) => answeredBy(speaker).map(({ ip }) => ip))
      for (const ip of last.ips) {
        const answering = NODES.filter((_, i) => answered[i]?.includes(ip))
        const owner = finish((speakers[0] ?? assert.fail()).reports.currentOwners(now)).find(
          (it) => it.ip === ip,
        )?.owner
        assert.deepEqual(answering, [owner], ip)
      }
      assert.equal(answered.flat().length, last.ips.length)
    }),
  )
})

test('election/vip-owners: each owner probes an address until it is in service', () => {
  const { a, b, setCandidates, deliverAll } = setUp()
  for (const it of [a, b]) setUnannounced(it, true)
  for (const owner of ['a', 'b']) for (const it of [a, b]) setCandidates(it, owner)
  deliverAll()
  assert.deepEqual(tableOf(b).probeFirst, [VIP.ip])
  setUnannounced(b, false)
  assert.partialDeepStrictEqual(b.takeEffects().vips?.changed, [{ probeFirst: false }])
  a.onAnnounced([VIP.ip], 0)
  assert.deepEqual([tableOf(a).vips, tableOf(a).probeFirst], [[VIP], []])
})

test('election/vip-owners: a shared address is checked only while it is new for all Services', () => {
  const { a } = setUp()
  const web = { service: 'default/web', ip: VIP.ip, nodes: ['a'], interfaces: 'all' } as const
  const dns = { ...web, service: 'default/dns' }
  const checkPort = (...candidates: readonly AddressCandidates[]) => {
    setAllCandidates(a, candidates)
    a.update(stable('a'), 0)
    return answeredBy(a).map((vip) => vip.checkPort)
  }
  assert.deepEqual(checkPort({ ...web, checkPort: 80 }), [80])
  assert.deepEqual(checkPort({ ...web, checkPort: 80 }, { ...dns, checkPort: 53 }), [80])
  assert.deepEqual(checkPort(web, { ...dns, checkPort: 53 }), [undefined])
})

test('election/vip-owners: the packet thread learns when an address is no longer new, also after a move', () => {
  for (const between of [[], ['b'], ['b', 'a']]) {
    const { a } = setUp()
    const elect = (node: string, checkPort?: number) => {
      const row = { service: 'default/web', nodes: [node], ...VIP }
      setAllCandidates(a, [checkPort === undefined ? row : { ...row, checkPort }])
      a.update(stable('a', 'b'), 0)
    }
    elect('a', 80)
    a.takeEffects()
    for (const node of between) elect(node, 80)
    a.takeEffects()
    elect('a')
    const [vip] = a.takeEffects().vips?.changed ?? []
    assert.deepEqual([vip?.ip, vip?.checkPort], [VIP.ip, undefined], between.join())
  }
})

test('election/vip-owners: a new address is reported as taken when it is announced', () => {
  const { a, setCandidates } = setUp()
  setCandidates(a)
  setUnannounced(a, true)
  setCandidates(a, 'a', 'b')
  a.reports.takeCompletedTakeovers(0, 1000)
  assert.deepEqual(
    [tableOf(a).vips, finish(a.reports.currentOwners(0))[0]?.takeover],
    [[VIP], undefined],
  )
  a.onAnnounced([VIP.ip], 150)
  assert.deepEqual(finish(a.reports.currentOwners(0))[0]?.takeover, { cause: 'first', since: 1000 })
})

test('election/vip-owners: no address is new to a speaker that joins others', () => {
  const { a, setCandidates } = setUp()
  setCandidates(a, 'a', 'b')
  assert.deepEqual(tableOf(a).probeFirst, [], 'b may have owned it')
})

test('election/vip-owners: a process pause before the first election changes nothing', () => {
  const { a, setCandidates } = setUp()
  a.onPause()
  setCandidates(a, 'a', 'b')
  assert.deepEqual(tableOf(a).probeFirst, [], 'b may have owned it')
})

test('election/vip-owners: the new owner knows the previous owner, the cause and the next owner', () => {
  const { a, b, setCandidates, deliverAll } = setUp()
  setCandidates(a, 'a', 'b')
  setCandidates(b, 'a', 'b')
  deliverAll()
  const takeovers = () => [a, b].map((speaker) => speaker.reports.takeCompletedTakeovers(0, 1000))
  assert.deepEqual(takeovers()[0]?.[0]?.from, 'b', 'a joined b, which may have owned it')
  setCandidates(b, 'b', 'a')
  takeovers()
  deliverAll()
  b.onAnnounced([VIP.ip], 20)
  assert.deepEqual(takeovers()[1], [
    { cause: 'handover', from: 'a', outageMs: 0, since: 1000, why: 'at its load limit' },
  ])
  const [current] = finish(b.reports.currentOwners(700))
  assert.deepEqual([current?.owner, current?.next, current?.ownedMs], ['b', 'a', 700])
  assert.equal(current?.takeover?.cause, 'handover')
  setCandidates(a, 'b', 'a')
  a.onClaimed([VIP.ip], 0)
  takeovers()
  assert.equal(finish(a.reports.currentOwners(0))[0]?.takeover, undefined)
})

test('election/vip-owners: after a failure the new owner knows the length of the outage', () => {
  let isDead = false
  const b = new VipOwners({
    self: 'b',
    seq: 0,
    member: (name) =>
      isDead && name === 'a'
        ? { ...liveMember(name), state: 'dead', deathCause: 'nodeGone' }
        : liveMember(name),
    lastSeenAt: () => 300,
  })
  setAllCandidates(b, [{ service: 'default/web', nodes: ['a', 'b'], ...VIP }])
  b.update(stable('a', 'b'), 0)
  b.reports.takeCompletedTakeovers(0, 0)
  isDead = true
  b.update(stable('b'), 1000)
  assert.deepEqual(b.reports.takeCompletedTakeovers(1000, 5000), [], 'not announced yet')
  assert.equal(finish(b.reports.currentOwners(0))[0]?.takeover, undefined)
  b.onAnnounced([VIP.ip], 1010)
  const takeover = { cause: 'nodeGone', from: 'a', outageMs: 710, since: 5000 }
  assert.deepEqual(b.reports.takeCompletedTakeovers(1010, 5010), [takeover])
  assert.deepEqual(finish(b.reports.currentOwners(0))[0]?.takeover, takeover)
  assert.match(
    finish(b.reports.currentOwners(0))[0]?.why ?? '',
    /^2nd of 2 candidates, after a \(node or its link down\)$/,
  )
})

test('election/vip-owners: a node that was cut off knows of no outage', () => {
  const dead = (name: string): Member => ({ ...liveMember(name), state: 'dead' })
  const b = new VipOwners({ self: 'b', seq: 0, member: dead, isCutOff: () => true })
  setAllCandidates(b, [{ service: 'default/web', nodes: ['a', 'b'], ...VIP }])
  b.update(stable('a', 'b'), 0)
  b.reports.takeCompletedTakeovers(0, 0)
  b.update(stable('b'), 6000)
  assert.deepEqual(b.reports.takeCompletedTakeovers(6000, 9000), [
    { cause: 'unknown', wasCutOff: true, since: 9000 },
  ])
})

test('election/vip-owners: an owner that waits for `taken` announces the address no more', () => {
  const { a, b, setCandidates, deliverAll } = setUp()
  for (const speaker of [a, b]) setCandidates(speaker, 'a', 'b')
  deliverAll()
  for (const speaker of [a, b]) setCandidates(speaker, 'b', 'a')
  deliverAll()
  b.onAnnounced([VIP.ip], 0)
  deliverAll()
  setCandidates(b, 'a', 'b')
  assert.partialDeepStrictEqual(answeredBy(b), [{ releasing: true, waitsForTaken: true }])
})
