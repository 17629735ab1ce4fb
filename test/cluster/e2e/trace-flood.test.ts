/** Traces of a port that gets 20,000 packets a second move no address. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { findLogged } from '../../support/lab/product/bellwether.ts'
import { pluginCommand } from '../../support/lab/product/plugin.ts'
import { until } from '../../support/lab/timing/until.ts'
import { owner } from '../../support/lab/clients/vip.ts'
import { script } from '../../kernel/netns/layer2/packet-namespaces.ts'
import { fixture, installSteady, lab } from './harness.ts'

const vips = fixture('trace-flood', ['172.18.31.2/32'], 3, installSteady)

test('e2e/trace-flood: a trace during a flood causes no failover', async (t) => {
  const perSecond = 20_000
  const ports = ['TCP', 'UDP'].map((protocol) => ({
    name: protocol.toLowerCase(),
    port: 80,
    protocol,
  }))
  const ip = await vips.expose('flooded', { spec: { ports } })
  await vips.home('flooded', ip)
  await until(
    'an answer',
    async () => (await lab.exec('client', ['curl', '-sm', '3', ip])).code === 0,
  )
  const readState = async () => ({
    owner: await owner(lab, ip),
    changes: lab.nodes.map((node) => findLogged(lab, node, 'speaker', 'member-state-changed')),
  })
  const explain = async (...flags: string[]) =>
    (await lab.exec('client', [...pluginCommand(lab), 'explain', vips.key('flooded'), ...flags]))
      .stdout
  const before = await readState()

  const flood = lab.spawn('client', [
    process.execPath,
    script('data-path/udp-flood'),
    ip,
    '80',
    `${perSecond}`,
  ])
  const countSent = () => Number(flood.stdout.trim().split('\n').at(-1))
  await until('the flood', () => countSent() > 0)
  const [startedAt, sentBefore] = [performance.now(), countSent()]
  for (let i = 0; i < 2; i++) {
    assert.match(
      await explain('--watch', '--port=udp', '--timeout=5s'),
      /more packets than a trace records/,
    )
    assert.match(await explain('--connect', '--port=udp'), /datagram +of 172.18.0.100 arrived/)
    assert.match(await explain('--connect'), /ok +ACK/)
  }
  const rate = ((countSent() - sentBefore) * 1000) / (performance.now() - startedAt)
  await flood.stop()
  t.diagnostic(`${rate.toFixed(0)} packets a second`)
  assert.ok(rate > perSecond * 0.8, `only ${rate} packets a second`)
  assert.deepEqual(await readState(), before)
})
