/** What a speaker sends after a change of its metadata must not hide from it that the others have declared it dead. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { run } from './run.ts'

test('a node that is cut off just after its metadata has changed returns in hold-down', async () => {
  const { violations, journal } = await run({
    seed: 1,
    nodes: 3,
    steps: [
      { do: 'pools', layout: 'prefixed' },
      { do: 'apply', name: 'red/a', pods: ['w1', 'w2', 'w3'], options: { count: 3 } },
      { do: 'check' },
      { do: 'prefix', prefix: 2 },
      { do: 'wait', ms: 200 },
      { do: 'cut', node: 'w1', ms: 2500, keepsCarrier: true },
    ],
  })
  const cut = journal.findIndex(({ kind, text }) => kind === 'step' && text.includes('"cut"'))
  const changes = journal.slice(cut).filter(({ text }) => text.startsWith('hold-down-changed'))
  assert.deepEqual(violations, [])
  assert.deepEqual(
    changes.map(({ source }) => source),
    ['speaker-w1-1'],
  )
})
