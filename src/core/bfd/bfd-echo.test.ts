import assert from 'node:assert/strict'
import { test } from 'node:test'
import { BfdEcho } from './bfd-echo.ts'
import type { SeenEchoes } from './bfd-echo.ts'
import { BfdSession } from './bfd-session.ts'
import { toBfdSettings } from './bfd-settings.ts'
import { DIAGNOSTIC, decodeBfd, encodeBfd } from '../wire/bfd.ts'

const NOTHING: SeenEchoes = { arrived: 0, returned: 0, own: 0 }

/** Runs an echo from time 0 on; `seen` says what is on the link at each look. */
function run(echo: BfdEcho, peerMs: number, endMs: number, seen: (now: number) => object) {
  const actions: (readonly [action: string, at: number])[] = []
  let now = 0
  while (now <= endMs) {
    const action = echo.tick({ ...NOTHING, ...seen(now) }, peerMs, now)
    if (action) actions.push([action, now])
    if (action === 'lost') break
    now += echo.nextDelay(peerMs)
  }
  return actions
}

for (const [what, seen, offerMs, problem] of [
  ['none is seen', () => ({}), 50, undefined],
  ['they return', (now: number) => (now === 500 ? { arrived: 1, returned: 1 } : {}), 50, undefined],
  ['they return a moment later', returnsLater, 50, undefined],
  ['they do not return', () => ({ arrived: 1 }), 0, /node does not return/],
] as const) {
  test(`bfd/echo: offers ${offerMs} ms for packets of the peer if ${what}`, () => {
    const echo = new BfdEcho(toBfdSettings({}, false), 0)
    assert.equal(echo.offerMs, 1000, 'slow until it is certain')
    assert.deepEqual(run(echo, 50, 10_000, seen), [])
    assert.equal(echo.offerMs, offerMs)
    assert.equal(echo.nextDelay(50), Infinity, 'nothing more to look at')
    if (problem) assert.match(echo.problem ?? '', problem)
    else assert.equal(echo.problem, undefined)
  })
}

function returnsLater(now: number) {
  return now === 500 ? { arrived: 1 } : now === 750 ? { returned: 1 } : {}
}

const sending = () => new BfdEcho(toBfdSettings({ echoMode: true, echoInterval: 100 }, false), 0)

test('bfd/echo: sends own packets in the slower interval of both sides, while the peer returns them', () => {
  for (const [peerMs, intervalMs] of [
    [50, 100],
    [200, 200],
  ] as const) {
    const actions = run(sending(), peerMs, 1000, () => ({ own: 1 }))
    assert.deepEqual(
      actions,
      Array.from({ length: 1 + 1000 / intervalMs }, (_, i) => ['send', i * intervalMs]),
    )
  }
  assert.deepEqual(
    run(sending(), 0, 1000, () => ({})),
    [],
    'the peer offers nothing',
  )
})

test('bfd/echo: the session fails only if the peer has returned packets before', () => {
  const lost = run(sending(), 50, 10_000, (now) => (now <= 1000 ? { own: 1 } : {}))
  assert.deepEqual(lost.at(-1), ['lost', 1300])
  const echo = sending()
  const last = run(echo, 50, 10_000, () => ({})).at(-1)
  assert.deepEqual(last, ['send', 2900])
  assert.match(echo.problem ?? '', /peer does not return/)
})

test('bfd/echo: the peer must send none any more after it had none back', () => {
  const session = new BfdSession(toBfdSettings({}, false), () => 0)
  session.offerEcho(50)
  const offerAfter = (diagnostic: number) => {
    const flags = { isPoll: true, isFinal: false, isDemand: false, detectMultiplier: 3 }
    const intervals = { transmitMs: 300, receiveMs: 300, echoMs: 50 }
    const discriminators = { discriminator: 1, yourDiscriminator: 0 }
    const packet = { diagnostic, state: 'down', ...flags, ...discriminators, ...intervals } as const
    session.received(encodeBfd(packet), 0)
    const sent = session
      .takeEffects(0)
      .flatMap((effect) => (effect.kind === 'send' ? [decodeBfd(effect.bytes)] : []))
    return sent.map((it) => it.ok && it.value.echoMs)
  }
  assert.deepEqual(offerAfter(DIAGNOSTIC.none), [50])
  assert.deepEqual(offerAfter(DIAGNOSTIC.echoFailed), [0])
})
