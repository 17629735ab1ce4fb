/** What a stall, the death of a node and the failure of a rack cost the clients (docs/reference/limits.md). */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { wait } from '../search/draw-steps.ts'
import { measureHarm } from '../search/harm.ts'
import { findPeriods } from '../invariants/history.ts'
import type { TimedEvidence } from '../invariants/history.ts'
import { ALL_INVARIANTS, findViolations } from '../invariants/invariants.ts'
import { run } from '../run.ts'
import type { Case } from '../run.ts'
import { stall } from '../world/steps.ts'
import type { ServiceOptions, Step } from '../world/steps.ts'

/** Longer than a hold-down. */
const RECOVERY = wait(45_000)

/** Returns the evidence of a case that violates no invariant. */
async function runValid(testCase: Omit<Case, 'seed'>): Promise<TimedEvidence> {
  let last: TimedEvidence | undefined
  const { violations } = await run({ seed: 1, ...testCase }, (it) =>
    findViolations(ALL_INVARIANTS, (last = it)),
  )
  assert.deepEqual(violations, [])
  assert.ok(last)
  return last
}

/** Returns the steps that put one Service on each of these nodes. */
const serveOn = (homes: readonly string[], pods = homes, options: ServiceOptions = {}): Step[] => [
  ...homes.map((node): Step => ({ do: 'apply', name: `red/${node}`, pods, options })),
  wait(5000),
  ...homes.map((node): Step => ({ do: 'home', name: `red/${node}`, node })),
]

const findFirstFault = ({ history }: TimedEvidence): number =>
  history.steps.find(({ step }) => step.do === 'cut' || step.do === 'reboot')?.at ?? 0

const findSinceFault = (evidence: TimedEvidence, kind: 'reset' | 'hang') =>
  evidence.history.interruptions.filter(
    (it) => it.kind === kind && it.at >= findFirstFault(evidence),
  )

/** Returns the nodes whose connections have had such an interruption. */
const findInterrupted = (evidence: TimedEvidence, kind: 'reset' | 'hang'): string[] =>
  [...new Set(findSinceFault(evidence, kind).map((it) => it.node))].sort()

/** Returns the times from the first fault to each reset. */
const findResetTimes = (evidence: TimedEvidence): number[] =>
  findSinceFault(evidence, 'reset').map((it) => it.at - findFirstFault(evidence))

const STALLS: Record<string, Partial<Case> & { readonly options?: ServiceOptions }> = {
  'with IPv4 and IPv6': { options: { families: 'both' } },
  'with the policy Local': { options: { local: true }, protects: true },
  'of an all-nodes address': { options: { local: true, allNodes: true } },
  'among two nodes': { nodes: 2 },
  'with `patient`': { detection: 'patient' },
  'with the defaults of the plain manifest': { plain: true },
}

for (const [name, { options, nodes = 3, ...installation }] of Object.entries(STALLS)) {
  test(`a stall of up to 4 s breaks no connection ${name}`, async () => {
    const evidence = await runValid({
      ...installation,
      nodes,
      steps: [
        ...serveOn(['w1', 'w2'], ['w1', 'w2', 'w3'].slice(0, nodes), options),
        RECOVERY,
        stall('w1', 4000, { frozen: true }),
        RECOVERY,
        stall('w2', 4000),
        RECOVERY,
        stall('w1', 1000),
      ],
    })
    assert.deepEqual(findInterrupted(evidence, 'hang').slice(0, 2), ['w1', 'w2'])
    assert.deepEqual(findInterrupted(evidence, 'reset'), [])
    if (installation.detection === 'patient' || installation.plain) {
      const stalledAt = findFirstFault(evidence)
      const later = [...evidence.history.samples.values()].map((samples) =>
        samples.filter((it) => it.at >= stalledAt).map((it) => it.cached),
      )
      assert.deepEqual(
        later.map((it) => [...new Set(it)]),
        [['w1'], ['w2']],
      )
    }
  })
}

for (const [detection, minMs, maxMs] of [
  [undefined, 5500, 7000],
  ['fast', 0, 1000],
] as const) {
  test(`with \`${detection ?? 'steady'}\`, the connections of a dead node are reset within ${maxMs / 1000} s`, async () => {
    const evidence = await runValid({
      nodes: 3,
      ...(detection && { detection }),
      steps: [...serveOn(['w3']), RECOVERY, { do: 'reboot', node: 'w3', ms: 20_000 }],
    })
    assert.deepEqual(findInterrupted(evidence, 'reset'), ['w3'])
    assert.deepEqual(
      findResetTimes(evidence).filter((ms) => ms < minMs || ms > maxMs),
      [],
    )
  })
}

test('the reboot of a node that never had the address costs no new UDP flow', async () => {
  const evidence = await runValid({
    nodes: 3,
    steps: [
      { do: 'apply', name: 'red/a', pods: ['w1'], options: { local: true } },
      RECOVERY,
      { do: 'rollOut', name: 'red/a', pods: ['w2'] },
      wait(10_000),
      { do: 'reboot', node: 'w3', ms: 20_000 },
    ],
  })
  assert.equal(measureHarm(evidence).moves, 1)
  assert.deepEqual(
    [...evidence.history.samples.values()].flat().flatMap((it) => it.losingUdp),
    [],
  )
})

test('when a rack fails, new UDP flows work 1 s after the failover, and no connection hangs on', async () => {
  // On the ring of monitors, some of these fail together with two of their three.
  const rack = ['w1', 'w2', 'w3', 'w4']
  const evidence = await runValid({
    nodes: 12,
    steps: [
      ...serveOn(rack),
      wait(25_000),
      { do: 'rack', nodes: rack, loses: 'carrier', ms: 40_000 },
    ],
  })
  const losses = [...evidence.history.samples.values()].flatMap((samples) =>
    findPeriods(samples, (it) => it.losingUdp.length > 0),
  )
  assert.deepEqual(
    losses.filter(({ at, until }) => until - at > 1000),
    [],
  )
  assert.deepEqual(findInterrupted(evidence, 'reset'), rack)
  assert.deepEqual(
    findResetTimes(evidence).filter((ms) => ms > 7500),
    [],
  )
})

test('a rack that returns resets no connection of an all-nodes address', async () => {
  const rack = ['w1', 'w2', 'w3']
  const pods = Array.from({ length: 9 }, (_, i) => `w${i + 1}`)
  const evidence = await runValid({
    nodes: pods.length,
    steps: [
      ...['red/a', 'red/b'].map((name, i): Step => {
        return { do: 'apply', name, pods: pods.slice(0, 9 - 2 * i), options: { allNodes: true } }
      }),
      wait(25_000),
      { do: 'rack', nodes: rack, loses: 'carrier', ms: 20_000 },
    ],
  })
  const reset = findInterrupted(evidence, 'reset')
  assert.deepEqual(
    reset.filter((node) => !rack.includes(node)),
    [],
  )
})
