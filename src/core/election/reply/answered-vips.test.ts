import assert from 'node:assert/strict'
import { test } from 'node:test'
import { AnsweredVips } from './answered-vips.ts'

const ip = '10.0.0.1'

test('election/answered-vips: a former owner answers on the interfaces that are listed now, if any', () => {
  const vips = new AnsweredVips()
  const elect = (interfaces: string[], isOwn: boolean) => {
    const service = { service: 'd/web', ip, nodes: ['a', 'b'], interfaces }
    vips.setElected({ ip, services: [service] }, isOwn, 0)
    return vips.describe(ip, { releasing: !isOwn, probeFirst: false })?.interfaces
  }
  assert.equal(elect(['eth0'], false), undefined)
  assert.deepEqual(elect(['eth0'], true), ['eth0'])
  assert.deepEqual(elect([], false), ['eth0'])
  assert.deepEqual(elect(['eth7'], false), ['eth7'])
})
