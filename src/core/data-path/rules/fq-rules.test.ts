import assert from 'node:assert/strict'
import { test } from 'node:test'
import { buildFqRules, canResendCopies } from './fq-rules.ts'

for (const [release, expected] of [
  ['4.19.0', false],
  ['5.10.0-32-amd64', false],
  ['5.14.0-427.el9.x86_64', false],
  ['5.18.2', false],
  ['5.19-rc8', true],
  ['6.1.0-50-amd64', true],
  ['10.0.0', true],
  ['', false],
] as const) {
  test(`fq-rules: Linux "${release}" ${expected ? 'gets the' : 'gets no'} rules`, () => {
    assert.equal(canResendCopies(release), expected)
  })
}

test('fq-rules: an interface whose name a script cannot hold is left out', () => {
  const script = buildFqRules(['a"b', 'eth0', 'eth*'], { routes: [], allNodes: [] })
  assert.deepEqual(script.match(/(device|fwd to) \S+/g), ['device "eth0"', 'fwd to "eth0"'])
})
