/** Faults during a rolling update that changes the failure detection from `steady` to `patient`. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { perform } from '../world/perform.ts'
import { addressesOf } from '../invariants/observation.ts'
import { stall } from '../world/steps.ts'
import type { World } from '../world/world.ts'
import { ALL, countMoves, inCluster, servicesOf } from './home-cluster.ts'

const STEP_MS = 100
/** The limits of docs/layer2.md: the outage with `patient`, and two answers after a freeze. */
const MAX_OUTAGE_MS = 6000
const MAX_DOUBLED_MS = 500

/** Returns the longest times for which one address has had no answer, and several. */
async function measureAnswers({ client, clock }: World, ips: readonly string[], ms: number) {
  const times = ips.map((ip) => ({ ip, unanswered: 0, doubled: 0 }))
  for (let elapsed = 0; elapsed < ms; elapsed += STEP_MS) {
    for (const ip of ips) client.request(ip)
    await clock.advance(STEP_MS)
    for (const time of times) {
      const count = [...(client.answers.get(time.ip) ?? [])].length
      if (count !== 1) time[count === 0 ? 'unanswered' : 'doubled'] += STEP_MS
    }
  }
  return {
    unanswered: Math.max(...times.map((it) => it.unanswered)),
    doubled: Math.max(...times.map((it) => it.doubled)),
  }
}

for (const updated of [1, 2]) {
  for (const node of ['w1', 'w3']) {
    for (const [what, fault] of [
      ['freezes for 2 s', stall(node, 2000, { frozen: true })],
      ['loses its link', { do: 'cut', node, ms: 60_000, keepsCarrier: false }],
    ] as const) {
      test(`sim/mixed-detection: with ${updated} of 3 speakers patient, each address gets one owner when ${node} ${what}`, () =>
        inCluster(
          async (world) => {
            world.installation = { plain: true }
            world.revision++
            for (const speaker of world.speakers.slice(0, updated))
              await countMoves(world, speaker.replace())
            for (const [i, { metadata }] of servicesOf(world)
              .flatMap((it) => it ?? [])
              .entries()) {
              const name = `${metadata.namespace}/${metadata.name}`
              await perform(world, { do: 'home', name, node: ALL[i % ALL.length] ?? '' })
            }
            await world.clock.advance(10_000)
            const ips = servicesOf(world).flatMap(addressesOf)
            void perform(world, fault)
            const { unanswered, doubled } = await measureAnswers(world, ips, 15_000)
            assert.ok(
              unanswered > 0 && unanswered <= MAX_OUTAGE_MS,
              `${unanswered} ms without an answer`,
            )
            assert.ok(doubled <= MAX_DOUBLED_MS, `${doubled} ms with two answers`)
            assert.deepEqual(await measureAnswers(world, ips, 1000), { unanswered: 0, doubled: 0 })
          },
          { plain: true, detection: 'steady' },
        ))
    }
  }
}
