/** Rate, order and repetition of announcements, for one VIP and for a thousand. */
import assert from 'node:assert/strict'
import { after, afterEach, before, beforeEach, test } from 'node:test'
import { IDENTIFY_MS } from '../../../../src/core/layer2/address-conflicts.ts'
import { PROBE_DURATION_MS } from '../../../../src/core/layer2/announcement-steps.ts'
import { stopped } from '../../../support/lab/faults/stopped.ts'
import { timeLimit } from '../../../support/lab/timing/time-limit.ts'
import { ensureLabPackages } from '../../../../tools/host/packages.ts'
import { must, run } from '../../../../tools/host/processes.ts'
import { until } from '../../../support/lab/timing/until.ts'
import {
  PEER,
  PacketProcess,
  assertAnswered,
  captureAtPeer,
  createNamespaces,
  inNamespace,
  queuesEmpty,
  readPeerIfindex,
  removeNamespaces,
  script,
} from './packet-namespaces.ts'
import type { ProcessOptions } from './packet-process.ts'

const MANY = Array.from({ length: 1000 }, (_, i) => `10.78.${i >> 8}.${i & 255}`)
const LAST = MANY.at(-1) ?? ''

let thread: PacketProcess

async function start(announce: NonNullable<ProcessOptions['announce']>): Promise<void> {
  thread = new PacketProcess({ announce })
  await thread.waitFor('interfaces', ({ names }) => names.includes('eth0'))
}

before(ensureLabPackages)
beforeEach(createNamespaces)
afterEach(() => thread.stop())
after(removeNamespaces)

/** Counts the gratuitous packets of one VIP or of all. */
const countPackets = async (vip?: string) => {
  const { vips } = await thread.counters()
  return vips
    .filter(({ ip }) => vip === undefined || ip === vip)
    .reduce((sum, { gratuitousSent }) => sum + gratuitousSent, 0)
}

for (const [what, ips, frames] of [
  ['a new VIP', [LAST], 3],
  // Far more packets than are sent before the first announcement.
  ['the first of a thousand new VIPs', MANY, 1500],
] as const) {
  test(`netns/announcer: announces ${what} after its probes`, async (t) => {
    await start({ packetsPerSecond: 5000 })
    const checkTime = timeLimit(t, 'announcement after the first probe', 200)
    let requestedAt = NaN
    const captured = await captureAtPeer(frames, 'arp', () => {
      requestedAt = Date.now()
      return thread.announce(ips, { probeFirst: ips })
    })
    const timeOf = (pattern: RegExp) => {
      const line = captured.split('\n').find((line) => pattern.test(line))
      return Number(line?.split(' ')[0]) * 1000
    }
    const probedAt = timeOf(/tell 0\.0\.0\.0,/)
    const announcedAt = timeOf(/who-has (\S+) .*tell \1,/)
    const state = `requested at ${requestedAt / 1000}\n${captured}`
    assert.ok(announcedAt - probedAt >= IDENTIFY_MS, state)
    assert.ok(announcedAt - requestedAt >= PROBE_DURATION_MS, state)
    checkTime(announcedAt - probedAt)
  })
}

test('netns/announcer: sends the announcements of a thousand VIPs at the configured rate', async () => {
  await start({ packetsPerSecond: 400 })
  const started = performance.now()
  await thread.announce(MANY)
  for (let round = 1; round <= 4; round++) {
    const sent = await until(
      'more packets',
      async () => {
        const sent = await countPackets()
        return sent >= 100 * round && sent
      },
      { everyMs: 20 },
    )
    const maximum = 64 + 2 + ((performance.now() - started) * 400) / 1000
    assert.ok(sent <= maximum, `${sent} packets, maximum ${maximum}`)
  }
})

test('netns/announcer: announces a requested VIP ahead of its turn, then answers', async () => {
  await start({ packetsPerSecond: 20 })
  await thread.announce(MANY)
  await run(inNamespace(PEER, 'arping', '-c', '1', '-w', '1', '-i', 'eth0', LAST))
  // By the configured rate it would take more than a minute.
  await thread.waitFor('announced', ({ ips }) => ips.includes(LAST), 20_000)
  const sent = await countPackets()
  assert.ok(sent < 500, `${sent} packets`)
  await assertAnswered(LAST)
})

test('netns/announcer: announces each of a thousand VIPs without a rate limit', async (t) => {
  await start({})
  await thread.announce(MANY)
  const checkTime = timeLimit(t, 'a thousand announcements', 1000)
  const started = performance.now()
  const isAnnounced = async () => {
    const { vips } = await thread.counters()
    return vips.filter(({ gratuitousSent }) => gratuitousSent >= 2).length === MANY.length
  }
  await until('all announcements', isAnnounced, { everyMs: 10 })
  checkTime(performance.now() - started)
})

test('netns/announcer: repeats the announcement of a VIP for as long as this node owns it', async () => {
  await start({ refreshMs: 1000 })
  await thread.announce([LAST])
  // Five announcements and three refreshes, of two packets each.
  await until('refreshes', async () => (await countPackets()) >= 16, {
    timeoutMs: 30_000,
    everyMs: 50,
  })
  const [other = ''] = MANY
  await thread.announce([other])
  const sent = await countPackets(LAST)
  // Two announcements are further apart than two refreshes.
  await until('two announcements', async () => (await countPackets(other)) >= 4)
  assert.equal(await countPackets(LAST), sent, JSON.stringify(await thread.counters()))
})

test('netns/announcer: counts frames that were dropped because the queue was full', async () => {
  await start({})
  await thread.announce([LAST])
  await thread.waitFor('announced', ({ ips }) => ips.includes(LAST))
  thread.signal('SIGSTOP')
  await stopped(thread.pid)
  const flood = inNamespace(
    PEER,
    process.execPath,
    script('layer2/packet-flood'),
    await readPeerIfindex(),
    '20000',
  )
  await must(flood)
  thread.signal('SIGCONT')
  await queuesEmpty()
  const { drops } = await thread.counters()
  assert.ok((drops['queueFull'] ?? 0) > 1000, JSON.stringify(drops))
  await assertAnswered(LAST)
})
