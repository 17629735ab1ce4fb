/** Handover between speakers that learn of a new owner at different times. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import type { HandoverMessage } from '../../wire/handover.ts'
import { RELEASE_TIMEOUT_MS, REQUEST_TIMEOUT_MS } from './address-handover.ts'
import type { PeerKind } from './handover-context.ts'
import { Handover } from './handover.ts'

const TAGS = { receiver: 0, sender: 0 }

const VIP = '172.18.0.10'

/** Speakers, and the messages in flight between them. */
class Speakers {
  readonly peers = new Map<string, PeerKind>()
  readonly all: ReadonlyMap<string, Handover>
  now = 0
  #inFlight: { to: string; message: HandoverMessage }[] = []

  constructor(...names: string[]) {
    for (const name of names) this.peers.set(name, 'bellwether')
    this.all = new Map(
      names.map((name) => [name, new Handover(name, (peer) => this.peers.get(peer) ?? 'gone', 0)]),
    )
  }

  get(name: string): Handover {
    const speaker = this.all.get(name)
    assert.ok(speaker)
    return speaker
  }

  /** These speakers, or all, elect `owner`. */
  elect(owner: string | undefined, names: Iterable<string> = this.all.keys()): void {
    for (const name of names) this.get(name).update(new Map([[VIP, owner]]), this.now)
    this.collect()
  }

  collect(): void {
    for (const speaker of this.all.values()) this.#inFlight.push(...speaker.takeEffects().send)
  }

  get inFlight(): string[] {
    return this.#inFlight.map(({ to, message }) => `${message.from} ${message.kind} ${to}`)
  }

  deliver(index = 0): void {
    const [sent] = this.#inFlight.splice(index, 1)
    if (sent) this.get(sent.to).receive({ ...sent.message, tags: TAGS }, this.now)
    this.collect()
  }

  lose(index: number): void {
    this.#inFlight.splice(index, 1)
  }

  /** The packet thread of one announces the address, and those of the others receive that. */
  announce(name: string): void {
    const speaker = this.get(name)
    if (speaker.state(VIP) !== 'owned') return
    speaker.onAnnounced([VIP], this.now)
    for (const other of this.all.values()) if (other !== speaker) other.onClaimed([VIP], this.now)
    this.collect()
  }

  tick(ms: number): void {
    this.now += ms
    for (const speaker of this.all.values()) speaker.tick(this.now)
    this.collect()
  }

  /** Delivers everything and announces until nothing changes. */
  settle(): void {
    for (let i = 0; i < 10; i++) {
      for (const name of this.all.keys()) this.announce(name)
      while (this.#inFlight.length > 0) this.deliver()
    }
  }

  /** Lets time pass, deadline by deadline. */
  advance(ms: number): void {
    const end = this.now + ms
    for (;;) {
      const deadlines = [...this.all.values()].map((speaker) => speaker.nextDeadline)
      const next = Math.min(...deadlines)
      if (next > end) break
      this.tick(Math.max(0, next - this.now))
      this.settle()
    }
    this.now = end
  }

  get answering(): string[] {
    return [...this.all].flatMap(([name, it]) => (it.isAnswered(VIP) ? [name] : []))
  }
}

/** `a` owns the address, and all know. */
function setUp(): Speakers {
  const speakers = new Speakers('a', 'b', 'c')
  speakers.elect('a')
  speakers.settle()
  assert.deepEqual(speakers.answering, ['a'])
  return speakers
}

test('election/handover: the old owner answers until the new one has announced the address', () => {
  const speakers = setUp()
  speakers.elect('b', ['a'])
  assert.deepEqual(speakers.inFlight, ['a release b'])
  speakers.deliver()
  assert.deepEqual(speakers.answering, ['a'], 'b has not elected itself yet')
  speakers.elect('b', ['b'])
  assert.deepEqual(speakers.answering, ['a', 'b'])
  assert.deepEqual(speakers.inFlight, [], 'b has not announced it yet')
  speakers.announce('b')
  assert.deepEqual(speakers.answering, ['b'], 'a has received the announcement')
  assert.deepEqual(speakers.inFlight, ['b taken a'])
})

test('election/handover: an old owner that misses the announcement stops at the message `taken`', () => {
  const speakers = setUp()
  speakers.elect('b', ['a'])
  speakers.deliver()
  speakers.elect('b', ['b'])
  speakers.get('b').onAnnounced([VIP], speakers.now)
  speakers.collect()
  assert.deepEqual(speakers.answering, ['a', 'b'])
  assert.deepEqual(speakers.inFlight, ['b taken a'])
  speakers.deliver()
  assert.deepEqual(speakers.answering, ['b'])
})

test('election/handover: an owner that has not released the address ignores announcements of others', () => {
  const speakers = setUp()
  speakers.get('a').onClaimed([VIP], 0)
  assert.deepEqual(speakers.answering, ['a'])
})

test('election/handover: a new owner that learns of the change first requests the address', () => {
  const speakers = setUp()
  speakers.elect('b', ['b', 'c'])
  assert.deepEqual(speakers.inFlight, ['b request a'])
  assert.deepEqual(speakers.answering, ['a'])
  speakers.deliver()
  assert.deepEqual(speakers.inFlight, ['a release b'])
  speakers.elect('a', ['a'])
  assert.equal(speakers.get('a').state(VIP), 'releasing', 'although a still elects itself')
  speakers.deliver()
  speakers.announce('b')
  assert.deepEqual(speakers.answering, ['b'])
  assert.equal(speakers.get('a').state(VIP), 'yielded')
  speakers.elect('b', ['a'])
  assert.equal(speakers.get('a').state(VIP), 'none')
})

test('election/handover: a request without a reply times out, and the address is taken', () => {
  const speakers = setUp()
  speakers.elect('b', ['b'])
  while (speakers.now < REQUEST_TIMEOUT_MS) {
    speakers.lose(0)
    speakers.tick(10)
  }
  assert.deepEqual(speakers.answering, ['a', 'b'])
  speakers.announce('b')
  while (speakers.inFlight.length > 0) speakers.deliver()
  assert.deepEqual(speakers.answering, ['b'])
})

test('election/handover: the owner keeps an address that was requested but not taken', () => {
  const speakers = setUp()
  speakers.elect('b', ['b'])
  speakers.deliver()
  speakers.lose(0)
  speakers.elect('a', ['b'])
  for (let i = 0; i < 100; i++) {
    speakers.tick(RELEASE_TIMEOUT_MS / 50)
    speakers.lose(0)
  }
  assert.equal(speakers.get('a').state(VIP), 'owned')
})

for (const when of ['before', 'after']) {
  test(`election/handover: a request that is cancelled ${when} its reply ends the handover at once`, () => {
    const speakers = setUp()
    speakers.elect('b', ['b'])
    speakers.deliver()
    if (when === 'after') speakers.deliver()
    speakers.elect('a', ['b'])
    speakers.settle()
    assert.equal(speakers.get('a').state(VIP), 'owned')
    assert.deepEqual(speakers.answering, ['a'])
  })
}

test('election/handover: if two request the address from each other, one gets it', () => {
  const speakers = setUp()
  // Both have once elected the other, while a owned it.
  speakers.get('a').update(new Map([[VIP, 'a']]), 0)
  speakers.elect('c', ['b'])
  speakers.elect('b', ['c'])
  speakers.elect('b', ['b'])
  speakers.elect('c', ['c'])
  assert.deepEqual(speakers.inFlight, ['b request c', 'c request b'])
  speakers.settle()
  assert.equal(speakers.get('b').state(VIP), 'yielded')
  assert.equal(speakers.get('c').state(VIP), 'owned')
})

test('election/handover: an owner that returns the address soon answers until its late messages have arrived', () => {
  const speakers = setUp()
  speakers.elect('b', ['b'])
  speakers.tick(REQUEST_TIMEOUT_MS)
  speakers.announce('b')
  speakers.elect('a', ['b'])
  speakers.announce('a')
  assert.deepEqual(speakers.inFlight, ['b request a', 'b taken a', 'b release a'])
  while (speakers.inFlight.length > 0) {
    speakers.deliver()
    assert.notEqual(speakers.answering.length, 0, 'no speaker answers')
  }
  speakers.settle()
  assert.deepEqual(speakers.answering, ['a'])
})

test('election/handover: a speaker that has yielded takes the address back when the new owner dies', () => {
  const speakers = setUp()
  speakers.elect('b', ['b'])
  speakers.settle()
  speakers.peers.set('b', 'gone')
  speakers.elect('a', ['a'])
  assert.ok(speakers.answering.includes('a'))
})

test('election/handover: a speaker that has yielded takes the address back when it is released', () => {
  const speakers = setUp()
  speakers.elect('b', ['b'])
  speakers.settle()
  speakers.elect('a', ['b'])
  speakers.settle()
  assert.deepEqual(speakers.answering, ['a'])
})

for (const [what, kind] of [
  ['dead', 'gone'],
  ['not Bellwether', 'foreign'],
] as const) {
  test(`election/handover: the address of a member that is ${what} is taken at once`, () => {
    const speakers = setUp()
    speakers.peers.set('a', kind)
    speakers.elect('b', ['b'])
    speakers.peers.set('b', kind)
    speakers.elect('b', ['a'])
    speakers.settle()
    assert.deepEqual(speakers.answering, ['b'])
  })
}

test('election/handover: the old owner answers on while no other takes the address', () => {
  const speakers = setUp()
  speakers.elect('b', ['a'])
  const a = speakers.get('a')
  let sent = 1
  const tickUntil = (end: number) => {
    for (let next = a.nextDeadline; next <= end; next = a.nextDeadline) {
      assert.ok(next > speakers.now)
      speakers.now = next
      a.tick(next)
      sent += a.takeEffects().send.length
    }
  }
  tickUntil(RELEASE_TIMEOUT_MS)
  assert.ok(sent > 4 && sent < 10, `${sent} times`)
  const before = sent
  tickUntil(11 * RELEASE_TIMEOUT_MS)
  assert.equal(sent, before + 10)
  assert.equal(a.isAnswered(VIP), true)
  a.onClaimed([VIP], speakers.now)
  assert.equal(a.isAnswered(VIP), false)
})

test('election/handover: a leaving speaker releases its addresses and takes none', () => {
  const speakers = setUp()
  speakers.get('a').leave()
  speakers.peers.set('a', 'left')
  speakers.elect('b')
  speakers.settle()
  assert.deepEqual(speakers.answering, ['b'])
  speakers.elect('a', ['a'])
  assert.deepEqual(speakers.answering, ['b'])
})

test('election/handover: after a reset a speaker answers only what it is elected for again', () => {
  const speakers = setUp()
  speakers.get('a').reset()
  assert.deepEqual(speakers.answering, [])
  speakers.elect('a', ['a'])
  assert.deepEqual(speakers.answering, ['a'])
})

test('election/handover: messages about addresses that are not in the API are ignored', () => {
  const a = new Handover('a', () => 'bellwether', 0)
  for (const kind of ['release', 'taken'] as const) {
    a.receive({ kind, from: 'b', seq: 1, tags: TAGS, ips: [VIP] }, 0)
  }
  assert.equal(a.isAnswered(VIP), false)
  assert.deepEqual(a.takeEffects(), { send: [], changed: new Set(), doubted: [] })
})

const step = fc.oneof(
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('announce'), speaker: fc.nat(2) }) },
  { weight: 3, arbitrary: fc.record({ kind: fc.constant('deliver'), index: fc.nat(5) }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('lose'), index: fc.nat(5) }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('tick'), ms: fc.nat(100) }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('elect'), speaker: fc.nat(2) }) },
)
const change = fc.record({ owner: fc.nat(2), steps: fc.array(step, { maxLength: 25 }) })

test('election/handover: in any order of events there is always an answer, and one owner in the end', async () => {
  await fc.assert(
    fc.property(fc.array(change, { minLength: 1, maxLength: 4 }), (changes) => {
      const speakers = setUp()
      const names = [...speakers.all.keys()]
      for (const { owner, steps } of changes) {
        const elected = names[owner] ?? ''
        for (const step of steps) {
          if (step.kind === 'deliver') speakers.deliver(step.index)
          else if (step.kind === 'lose') speakers.lose(step.index)
          else if (step.kind === 'tick') speakers.tick(step.ms)
          else if (step.kind === 'elect') speakers.elect(elected, [names[step.speaker] ?? ''])
          else speakers.announce(names[step.speaker] ?? '')
          assert.notEqual(speakers.answering.length, 0, 'no speaker answers')
        }
      }
      const last = names[changes.at(-1)?.owner ?? 0] ?? ''
      speakers.elect(last)
      speakers.settle()
      for (let i = 0; i < 3; i++) speakers.advance(RELEASE_TIMEOUT_MS)
      assert.deepEqual(speakers.answering, [last])
    }),
    { numRuns: 3000 },
  )
})

test('election/handover: an owner announces again when it learns that another node has answered, too', () => {
  const owner = setUp().get('a')
  const release = (seq: number, now: number) => {
    owner.receive({ kind: 'release', from: 'b', seq, tags: TAGS, ips: [VIP] }, now)
    return owner.takeEffects().doubted
  }
  assert.deepEqual(release(102, 60_000), [VIP])
  assert.deepEqual(release(102, 60_050), [], 'a replay')
})
