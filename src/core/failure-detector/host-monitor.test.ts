/** One monitor that has lost a member. Whole clusters: test/simulation/gossip/dead-nodes.test.ts. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Timers } from '../timers.ts'
import { STEADY } from './detector-profiles.ts'
import { HostMonitor } from './host-monitor.ts'
import type { Link } from './host-monitor.ts'
import type { Member } from '../memberlist/members.ts'
import type { MonitoredMember } from './monitored-member.ts'

const IP = Uint8Array.of(10, 0, 0, 2)
const LOST_AT = 1000

const memberOf = (member: object) => ({ name: 'w3', addr: IP, port: 7946, ...member }) as Member

class Monitor {
  now = LOST_AT
  probes = 0
  hostAnswers = true
  dropsTcp = false
  hasBudget = true
  arpProbes = 0
  link: Link = 'connected'
  readonly #timers = new Timers()
  readonly hosts: HostMonitor = new HostMonitor(STEADY, {
    timers: this.#timers,
    link: () => this.link,
    onHostChange: () => undefined,
    members: { self: 'w1', get: () => undefined, usable: () => [] },
    outbox: {
      sendToEach: () => undefined,
      emit: (effect) => {
        if (effect.kind !== 'probeHost') return
        this.probes++
        if (effect.byArp && !this.hasBudget) return this.hosts.hostProbeSkipped(IP, this.now)
        if (effect.byArp) this.arpProbes++
        if (!this.hostAnswers || (this.dropsTcp && !effect.byArp)) return
        const method = this.dropsTcp ? 'arp' : 'tcp'
        this.#timers.set(this.now + 1, (at) => this.hosts.hostAlive(IP, at, method))
      },
    },
  })

  lose(member: { state: string; deathCause?: string }, answersProbes = true): this {
    const monitored = {
      lastAckAt: LOST_AT - 100,
      hostAliveAt: LOST_AT - 100,
      arp: { isNeeded: false },
      answersHostProbes: () => answersProbes,
    }
    this.hosts.memberLost(memberOf(member), monitored as unknown as MonitoredMember, LOST_AT)
    return this
  }

  /** Lets `ms` pass. `lateMs`: all timers fire that much later, as after a process pause. */
  run(ms: number, lateMs = 0): this {
    const end = this.now + ms
    for (let next = this.#timers.nextDeadline; next <= end;) {
      this.now = Math.max(this.now, next + lateMs)
      this.#timers.run(this.now)
      next = this.#timers.nextDeadline
    }
    this.now = Math.max(this.now, end)
    return this
  }

  get dead(): string {
    return this.hosts.dead.map(({ node, cause }) => `${node} ${cause}`).join()
  }
}

test('failure-detector/host-monitor: a node that failed as a whole is dead at once', () => {
  const monitor = new Monitor().lose({ state: 'dead', deathCause: 'nodeGone' })
  assert.deepEqual(monitor.hosts.dead, [
    { node: 'w3', cause: 'nodeGone', silentSince: LOST_AT - 100, monitored: true },
  ])
})

test('failure-detector/host-monitor: a node without its speaker lives, and is forgotten after 10 min', () => {
  const monitor = new Monitor().lose({ state: 'left' }).run(500_000)
  assert.equal(monitor.dead, '')
  const { probes } = monitor.run(200_000)
  assert.equal(monitor.run(200_000).probes, probes)
})

for (const member of [{ state: 'left' }, { state: 'dead', deathCause: 'speakerGone' }]) {
  const title = `${member.state} ${member.deathCause ?? ''}`.trim()
  test(`failure-detector/host-monitor: a kernel that falls silent later means shutdown: ${title}`, () => {
    const monitor = new Monitor().lose(member).run(5000)
    monitor.hostAnswers = false
    assert.equal(monitor.run(500).dead, '')
    assert.equal(monitor.run(400).dead, 'w3 shutdown')
  })
}

test('failure-detector/host-monitor: a death that others declared first is confirmed by own probes', () => {
  const monitor = new Monitor()
  monitor.hostAnswers = false
  monitor.lose({ state: 'dead', deathCause: 'reported by w1' })
  assert.equal(monitor.run(400).dead, '')
  assert.equal(monitor.run(400).dead, 'w3 nodeGone')
})

test('failure-detector/host-monitor: silence of a host behind a firewall has no meaning', () => {
  const monitor = new Monitor().lose({ state: 'left' }, false)
  monitor.hostAnswers = false
  assert.equal(monitor.run(10_000).dead, '')
})

test('failure-detector/host-monitor: a host gets no ARP request while it answers by TCP, and one when it stops', () => {
  const monitor = new Monitor().lose({ state: 'left' }).run(10_000)
  assert.equal(monitor.arpProbes, 0)
  monitor.hostAnswers = false
  assert.equal(monitor.run(60_000).arpProbes, 1)
})

test('failure-detector/host-monitor: a host that hides its closed port lives, also while no ARP request can be sent', () => {
  const monitor = Object.assign(new Monitor(), { dropsTcp: true, hasBudget: false })
  monitor.lose({ state: 'left' }).run(2000).hasBudget = true
  assert.equal(monitor.run(10_000).dead, '')
  // Its replies to three monitors count on its port.
  assert.ok(3 * monitor.arpProbes <= 10 * 12, `${monitor.arpProbes} requests`)
  monitor.hostAnswers = false
  assert.equal(monitor.run(900).dead, 'w3 shutdown')
})

test('failure-detector/host-monitor: a node without a carrier judges no host', () => {
  const monitor = new Monitor().lose({ state: 'left' }).run(5000)
  Object.assign(monitor, { hostAnswers: false, link: 'down' })
  assert.equal(monitor.run(10_000).dead, '')
  monitor.link = 'alone'
  assert.equal(monitor.run(1000).dead, '')
  Object.assign(monitor, { hostAnswers: true, link: 'connected' })
  assert.equal(monitor.run(10_000).dead, '')
})

test('failure-detector/host-monitor: a node that reaches no member waits 6 s, reports nothing, and believes the first answer', () => {
  const monitor = new Monitor().lose({ state: 'left' }).run(5000)
  Object.assign(monitor, { hostAnswers: false, link: 'alone' })
  assert.equal(monitor.run(5500).dead, '')
  assert.equal(monitor.run(1000).hosts.dead[0]?.monitored, false)
  Object.assign(monitor, { hostAnswers: true, link: 'connected' })
  assert.equal(monitor.run(300).dead, '')
})

test('failure-detector/host-monitor: a host that stays silent is reported when other members answer again', () => {
  const monitor = Object.assign(new Monitor(), { hostAnswers: false, link: 'alone' })
  monitor.lose({ state: 'dead', deathCause: 'nodeGone' }).run(10_000)
  monitor.link = 'connected'
  assert.equal(monitor.run(1000).hosts.dead[0]?.monitored, true)
})

test('failure-detector/host-monitor: the host of another monitor is adopted only if some host answers probes', () => {
  const monitor = new Monitor()
  monitor.hostAnswers = false
  monitor.hosts.memberLost(memberOf({ state: 'dead' }), undefined, monitor.now)
  monitor.hosts.adoptHosts(monitor.now)
  assert.equal(monitor.run(10_000).dead, '')
  monitor.hosts.hostAlive(Uint8Array.of(10, 0, 0, 9), monitor.now, 'tcp')
  monitor.hosts.adoptHosts(monitor.now)
  assert.equal(monitor.run(500).dead, '')
  assert.equal(monitor.run(200).dead, 'w3 nodeGone')
})

test('failure-detector/host-monitor: after a process pause the host has the whole timeout again', () => {
  // No answer is on its way.
  const monitor = new Monitor().lose({ state: 'left' }).run(5050)
  assert.equal(monitor.run(200, 2000).run(10_000).dead, '')
})

test('failure-detector/host-monitor: a node that was removed is forgotten after 10 min', () => {
  const monitor = new Monitor()
  monitor.hostAnswers = false
  monitor.lose({ state: 'dead', deathCause: 'nodeGone' }).run(500_000)
  monitor.hosts.keepOnly(() => false)
  assert.equal(monitor.run(50_000).dead, 'w3 nodeGone')
  assert.equal(monitor.run(60_000).dead, '')
})

test('failure-detector/host-monitor: a node that was not removed stays dead', () => {
  const monitor = new Monitor()
  monitor.hostAnswers = false
  monitor.lose({ state: 'dead', deathCause: 'nodeGone' })
  monitor.hosts.keepOnly(() => true)
  assert.equal(monitor.run(700_000).dead, 'w3 nodeGone')
})

test('failure-detector/host-monitor: a dead node lives again with its speaker, or after a minute', () => {
  const monitor = new Monitor()
  monitor.hostAnswers = false
  monitor.lose({ state: 'dead', deathCause: 'nodeGone' }).run(10_000)
  monitor.hostAnswers = true
  assert.equal(monitor.run(50_000).dead, 'w3 nodeGone', 'it may still boot')
  assert.equal(monitor.run(20_000).dead, '')

  monitor.hostAnswers = false
  monitor.lose({ state: 'dead', deathCause: 'nodeGone' })
  monitor.hosts.memberReturned('w3', monitor.now)
  assert.equal(monitor.dead, '')
})
