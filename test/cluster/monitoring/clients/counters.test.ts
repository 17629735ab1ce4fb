/** The counters and events of failovers count what has happened to clients, also when a node that was cut off returns. */
import assert from 'node:assert/strict'
import { before, test } from 'node:test'
import { NAMES } from '../../../simulation/product/world/objects.ts'
import type { Step } from '../../../simulation/product/world/steps.ts'
import { ensurePrometheus } from '../prometheus.ts'
import { recordFaults } from './record-faults.ts'

const FAILOVER = /^bellwether_takeovers_total.*cause="(?!first|handover|left)/

const WRONG_EVENT = /.*(unknown cause|node "w1".*; .*node or its link down).*/

before(ensurePrometheus)

for (const nodes of [2, 3]) {
  for (const plain of [true, false]) {
    for (const keepsCarrier of [true, false]) {
      const forwarding = plain ? 'without' : 'with'
      const cut = keepsCarrier ? 'behind the switch' : 'of the cable'
      test(`monitoring/counters: a cut ${cut}, ${nodes} nodes ${forwarding} forwarding`, async () => {
        const steps: Step[] = [
          ...NAMES.map((name): Step => ({ do: 'apply', name, pods: ['w2'], options: {} })),
          { do: 'wait', ms: 60_000 },
          { do: 'cut', node: 'w1', ms: 35_000, keepsCarrier },
          { do: 'check' },
        ]
        const { moments, history, events } = await recordFaults({
          ...{ seed: 1, nodes, steps },
          ...(plain && { plain }),
        })
        const owners = [...history.samples.values()].map((all) => all.find((it) => it.cached))
        const moved = owners.filter((it) => it?.cached === 'w1').length
        const counted = [...(moments.at(-1)?.scrape ?? [])].filter(
          ([series, value]) => FAILOVER.test(series) && value !== '0',
        )
        assert.ok(moved > 0)
        assert.deepEqual(
          {
            failovers: counted.reduce((sum, [, value]) => sum + Number(value), 0),
            wrongEvents: events.flatMap(({ message }) => WRONG_EVENT.exec(String(message)) ?? []),
          },
          { failovers: moved, wrongEvents: [] },
          counted.join('\n'),
        )
      })
    }
  }
}
