/** kubectl bellwether on a real cluster. It reads the speakers' views through port-forward. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { passes, until } from '../../support/lab/until.ts'
import { owner } from '../../support/lab/vip.ts'
import { fixture, lab, plugin } from './harness.ts'

const vips = fixture('plugin', ['172.18.7.10-172.18.7.20'])

// Retried: the plugin rightly reports a speaker that is slow to answer.

test('e2e/plugin: members shows that all speakers see each other', () =>
  passes('a complete list of members', async () => {
    const { exit, out, err } = await plugin('members', '-o', 'json')
    const report = JSON.parse(out) as {
      agreed: boolean
      observers: string[]
      unavailable: object[]
      members: { state: string }[]
    }
    assert.deepEqual(report.unavailable, [], err)
    assert.deepEqual(report.observers, [...lab.nodes].sort())
    assert.ok(report.members.every(({ state }) => state === 'alive'))
    assert.equal(exit, 0)
  }))

test('e2e/plugin: doctor finds no problem in the lab', () =>
  passes('doctor to report no problem', async () => {
    const { exit, out } = await plugin('doctor')
    assert.equal(exit, 0, out)
    assert.match(out, /ok +webhook reachable/)
    assert.match(out, /ok +gossip port/)
    assert.doesNotMatch(out, /ERROR|^\?/m)
  }))

test('e2e/plugin: drain moves the addresses of a node away, undrain allows them again', async () => {
  const ip = await vips.expose('drained')
  const before = await owner(lab, ip)
  await until('`pools` to show the owner', async () => {
    return (await plugin('pools', 'e2e-plugin')).out.includes(` ${before}\n`)
  })
  const { exit, out } = await plugin('drain', before)
  assert.equal(exit, 0, out)
  assert.notEqual(await owner(lab, ip), before)
  const undrained = await plugin('undrain', before)
  assert.equal(undrained.exit, 0, undrained.out)
})
