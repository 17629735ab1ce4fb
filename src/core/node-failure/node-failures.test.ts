/** One controller and the reports of all speakers. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { GONE_MS } from './dead-nodes.ts'
import { NodeFailures } from './node-failures.ts'
import type { ClusterState, LifeSign } from './node-failures.ts'

const slice = {
  service: 'd/s',
  addressType: 'IPv4',
  isManaged: true,
  endpoints: ['w1', 'w2', 'w3', 'w4', 'w5'].map((node) => {
    return { node, ready: true, pod: { namespace: 'd', name: node, uid: node } }
  }),
}
const STATE: ClusterState = {
  allNodes: 5,
  readyMs: 1e9,
  kubeletsAlive: true,
  slices: [slice],
}

class Controller {
  readonly failures = new NodeFailures()
  now = 10_000
  /** In the next reports. */
  silentMs = 700
  /** A node that is off for days. */
  longDead = ''
  #sequence = 0

  constructor() {
    this.failures.reports.apiAnswered(this.now)
  }

  /** The API server answers each second. */
  wait(ms: number): this {
    for (let left = ms; left > 0; left -= 1000) {
      this.now += Math.min(1000, left)
      this.failures.reports.apiAnswered(this.now)
    }
    return this
  }

  report(speaker: string, ...dead: readonly string[]): this {
    const { reports } = this.failures
    const nodes = dead.map((node) => {
      const silentMs = node === this.longDead ? 1e9 : this.silentMs
      return { node, cause: 'nodeGone' as const, silentMs }
    })
    const counts = { aliveSpeakers: 4, allSpeakers: 5 }
    if (dead.length === 0) reports.remove(speaker)
    else reports.set(speaker, { sequence: ++this.#sequence, nodes, ...counts }, this.now)
    return this
  }

  falseAlarm(node: string, sign: LifeSign = 'speaker'): boolean {
    return this.failures.falseAlarm(node, sign, this.now)
  }

  /** Acts if it may. Returns the nodes, and the reasons for the others. */
  act(): string {
    const decisions = this.failures.update(this.now).map((node) => {
      const { reason } = this.failures.assess(node, STATE, this.now)
      if (reason === undefined) this.failures.handled(node)
      return `${node} ${reason ?? 'removed'}`
    })
    return decisions.join()
  }
}

test('node-failure/node-failures: acts once, as soon as two speakers report the node', () => {
  const controller = new Controller().report('w1', 'w3')
  assert.equal(controller.act(), 'w3 notConfirmed')
  controller.wait(20).report('w2', 'w3')
  assert.equal(controller.failures.assess('w3', STATE, controller.now).silentMs, 720)
  assert.equal(controller.act(), 'w3 removed')
  assert.equal(controller.wait(1000).report('w1', 'w3').report('w2', 'w3').act(), '')
  // It returned, and fails again.
  assert.equal(controller.report('w1').report('w2').act(), '')
  assert.equal(controller.report('w1', 'w3').report('w2', 'w3').act(), 'w3 removed')
})

test('node-failure/node-failures: a node that is off for days does not prevent an action on another one', () => {
  const controller = new Controller()
  controller.longDead = 'w5'
  assert.match(controller.report('w1', 'w5', 'w3').report('w2', 'w5', 'w3').act(), /w3 removed/)
})

test('node-failure/node-failures: a report that is not repeated becomes old', () => {
  const controller = new Controller().report('w1', 'w3')
  controller.act()
  assert.equal(controller.wait(2001).report('w2', 'w3').act(), 'w3 notConfirmed')
  assert.equal(controller.report('w1', 'w3').act(), 'w3 removed')
})

test('node-failure/node-failures: a node returns and fails again, while a speaker that reported it is dead', () => {
  const controller = new Controller().report('w1', 'w3').report('w2', 'w3').report('w4', 'w3')
  assert.equal(controller.act(), 'w3 removed')
  // The report of w4 stays.
  assert.equal(controller.wait(3_600_000).report('w1').report('w2').act(), '')
  assert.equal(controller.report('w1', 'w3').report('w2', 'w3').act(), 'w3 removed')
  assert.equal(controller.act(), '')
})

test('node-failure/node-failures: the node itself does not count as a speaker', () => {
  const controller = new Controller().report('w1', 'w3').report('w3', 'w3')
  assert.equal(controller.act(), 'w3 notConfirmed')
})

test('node-failure/node-failures: reports from before an outage of the API server are old', () => {
  const controller = new Controller()
  controller.now += 3000
  // The API server still processes them when it answers again.
  controller.report('w1', 'w3').report('w2', 'w3')
  assert.equal(controller.act(), '')
  controller.failures.reports.apiAnswered(controller.now)
  assert.equal(controller.act(), '')
  assert.equal(controller.wait(500).report('w1', 'w3').report('w2', 'w3').act(), 'w3 removed')
})

test('node-failure/node-failures: a second node within a minute', () => {
  const controller = new Controller().report('w1', 'w3').report('w2', 'w3')
  assert.equal(controller.act(), 'w3 removed')
  controller.wait(30_000).report('w1', 'w3', 'w4').report('w2', 'w3', 'w4')
  assert.equal(controller.act(), 'w4 tooManyNodes')
  // Not later either: otherwise the nodes of a rack would lose their endpoints together after a minute.
  controller.silentMs = 30_701
  controller.wait(30_001).report('w1', 'w3', 'w4').report('w2', 'w3', 'w4')
  assert.equal(controller.act(), 'w4 tooManyNodes')
  controller.silentMs = 700
  controller.wait(31_000).report('w1', 'w5').report('w2', 'w5')
  assert.equal(controller.act(), 'w5 removed')
})

test('node-failure/node-failures: a live kubelet excludes its node for ten minutes, a stall does not', () => {
  const stalled = new Controller()
  assert.equal(stalled.falseAlarm('w3'), false)
  assert.equal(stalled.report('w1', 'w3').report('w2', 'w3').act(), 'w3 removed')
  const controller = new Controller()
  assert.equal(controller.falseAlarm('w3', 'kubelet'), false)
  assert.equal(controller.report('w1', 'w3').report('w2', 'w3').act(), 'w3 restoredByKubelet')
  controller.wait(600_001).report('w1', 'w3').report('w2', 'w3')
  assert.equal(controller.act(), 'w3 removed')
})

test('node-failure/node-failures: for an hour after two false alarms, a node must be gone', () => {
  const controller = new Controller()
  controller.falseAlarm('w3')
  assert.equal(controller.wait(3_000_000).falseAlarm('w5'), true)
  const reportAfter = (ms: number, node: string) =>
    controller.wait(ms).report('w1', node).report('w2', node).act()
  assert.equal(reportAfter(3_000_000, 'w4'), 'w4 falseAlarms')
  assert.equal(reportAfter(5299, 'w4'), 'w4 falseAlarms')
  assert.equal(reportAfter(1, 'w4'), 'w4 removed')
  assert.equal(reportAfter(600_000, 'w3'), 'w3 removed')
})

test('node-failure/node-failures: false alarms more than an hour apart', () => {
  const controller = new Controller()
  assert.equal(controller.falseAlarm('w3'), false)
  assert.equal(controller.wait(3_600_001).falseAlarm('w4'), false)
})

test('node-failure/node-failures: a suppressed action is reported once, after 2 s', () => {
  const controller = new Controller().report('w1', 'w3')
  controller.act()
  const suppressed = () => controller.failures.suppressed('w3', 'notConfirmed', controller.now)
  assert.equal(suppressed(), false)
  controller.wait(2000)
  assert.deepEqual([suppressed(), suppressed()], [true, false])
  assert.equal(controller.failures.suppressed('w3', 'nodeNotReady', controller.now), true)
})

const NODES = ['w1', 'w2', 'w3', 'w4', 'w5']
const step = fc.oneof(
  fc.record({ speaker: fc.constantFrom(...NODES), dead: fc.subarray(NODES) }),
  fc.record({ waitMs: fc.nat(40_000) }),
  fc.record({ falseAlarm: fc.constantFrom(...NODES) }),
)

test('node-failure/node-failures: at most one of five nodes in a minute, no silent one after false alarms', async () => {
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
      const controller = new Controller()
      const removed: { node: string; at: number }[] = []
      let waitsForGone = false
      for (const it of steps) {
        if ('waitMs' in it) controller.wait(it.waitMs)
        else if ('speaker' in it) controller.report(it.speaker, ...it.dead)
        else waitsForGone = controller.falseAlarm(it.falseAlarm)
        for (const decision of controller.act().split(',')) {
          const [node = '', result] = decision.split(' ')
          if (result === 'removed') removed.push({ node, at: controller.now })
          const { silentMs } = controller.failures.assess(node, STATE, controller.now)
          assert.ok(result !== 'removed' || !waitsForGone || silentMs >= GONE_MS)
        }
      }
      for (const { at } of removed) {
        const others = removed.filter((it) => it.at >= at && it.at - at <= 60_000)
        assert.ok(new Set(others.map(({ node }) => node)).size <= 1, JSON.stringify(removed))
      }
    }),
  )
})
