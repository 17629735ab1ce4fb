/**
 * A day of a BFD session with 1 % packet loss, in `make soak`; some minutes of it in `make test`. Three packets in a row are
 * lost about every 1.4 days in each direction with 300 ms × 3, and every 5 hours with 50 ms × 3: any BFD goes down then.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { BfdLink } from './bfd-link.ts'
import { IS_SOAK, SEEDS } from './cluster.ts'

const LOSS = 0.01
const MULTIPLIER = 3
const MINUTES = IS_SOAK ? 24 * 60 : 20

for (const intervalMs of [300, 50]) {
  for (const seed of SEEDS) {
    const title = `sim/bfd-loss: ${intervalMs} ms × ${MULTIPLIER}, ${MINUTES} min of 1 % loss: no false alarm`
    test(`${title}, seed=${seed}`, () => {
      const profile = { transmitInterval: intervalMs, receiveInterval: intervalMs }
      const link = new BfdLink(seed, [profile, profile], { loss: LOSS })
      let packets = 0
      for (let minute = 0; minute < MINUTES; minute++) {
        link.run(60_000)
        for (const { sent } of link.hosts) packets += sent.splice(0).length
      }
      const downs = link.hosts.flatMap((host) => host.downs)
      const alarms = downs.filter(({ error }) => error.includes('no packet'))
      console.log(`${title}, seed ${seed}: ${packets} packets, ${alarms.length} times three lost`)
      assert.deepEqual(
        alarms.filter(({ lost }) => lost < MULTIPLIER),
        [],
      )
      link.comeUp()
    })
  }
}
