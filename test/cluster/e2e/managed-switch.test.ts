/** The tutorial with the plain manifest, behind a switch that disables a port above 15 ARP frames a second. No `arping` here: its replies would count. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import type { TestContext } from 'node:test'
import { findPeak } from '../../fakes/frame-rate.ts'
import { inspectArp } from '../../support/lab/network/arp-inspection.ts'
import { allStable, speakerOn } from '../../support/lab/product/bellwether.ts'
import { externalIp } from '../../support/lab/product/services.ts'
import { until } from '../../support/lab/timing/until.ts'
import { neighbor, waitForNginx } from '../../support/lab/clients/vip.ts'
import { installSteady, lab } from './harness.ts'

const FILES = ['ip-pool', 'advertise', 'test-lb', 'test-lb2'].map(
  (name) => `examples/tutorial/${name}.yaml`,
)

before(async () => {
  await lab.up()
  await installSteady()
  await allStable(lab)
})
after(async () => {
  for (const file of FILES.toReversed())
    await lab.kubectl('delete', '--ignore-not-found', '-f', file)
})

async function servicesAnswer(): Promise<void> {
  for (const name of ['nginx', 'nginx2']) await waitForNginx(lab, await externalIp(lab, name))
}

async function applyTutorial(): Promise<void> {
  for (const file of FILES) await lab.kubectl('apply', '-f', file)
  await lab.kubectl('rollout', 'status', 'deployment/nginx', '--timeout=240s')
  await servicesAnswer()
}

/** events.test.ts has the other events behind this switch. */
async function assertDisablesNoPort(t: TestContext, event: () => Promise<void>): Promise<void> {
  const inspection = await inspectArp(lab)
  try {
    await event()
    await allStable(lab)
    await servicesAnswer()
  } finally {
    await inspection.stop()
    inspection.assertNoneDisabled()
  }
  const peaks = lab.nodes.map((node) => findPeak(inspection.timesOf(node)))
  t.diagnostic(`most frames in a second: ${peaks.join(', ')}`)
  assert.ok(Math.max(...peaks) > 0, 'the switch has seen no frame')
}

test('e2e/managed-switch: the tutorial disables no port', (t) =>
  assertDisablesNoPort(t, applyTutorial))

test('e2e/managed-switch: a speaker that hangs disables no port', async (t) => {
  await applyTutorial()
  const ip = await externalIp(lab, 'nginx')
  await assertDisablesNoPort(t, async () => {
    const node = await until('the owner', () => neighbor(lab, ip))
    const { pid } = await speakerOn(lab, node)
    lab.pause(pid)
    try {
      await until('another owner', async () => ((await neighbor(lab, ip)) ?? node) !== node)
    } finally {
      lab.resume(pid)
    }
  })
})

test('e2e/managed-switch: a cut cable and its repair disable no port', async (t) => {
  await applyTutorial()
  const ip = await externalIp(lab, 'nginx')
  await assertDisablesNoPort(t, async () => {
    const node = await until('the owner', () => neighbor(lab, ip))
    await lab.cut(node)
    try {
      await until('another owner', async () => ((await neighbor(lab, ip)) ?? node) !== node)
    } finally {
      await lab.heal(node)
    }
  })
})

test('e2e/managed-switch: the switch disables the port of a node that sends too much', async () => {
  const inspection = await inspectArp(lab)
  const flood = lab.spawn('w3', ['arping', '-W', '0.005', '-I', 'eth0', '172.18.0.29'])
  try {
    await until('the loss of the carrier', async () =>
      (await lab.exec('w3', ['ip', 'link', 'show', 'eth0'])).stdout.includes('NO-CARRIER'),
    )
    assert.deepEqual(inspection.listDisabled(), ['w3'])
    assert.throws(
      () => inspection.assertNoneDisabled(),
      /expected at most 15 .* w3, .*:(\n.+){16}$/,
    )
  } finally {
    await flood.stop()
    await inspection.stop()
  }
  await allStable(lab)
})
