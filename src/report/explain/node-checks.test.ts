import assert from 'node:assert/strict'
import { test } from 'node:test'
import { healthy, node } from '../../../test/fakes/snapshot.ts'
import { checkExcludedNodes } from './node-checks.ts'

test('doctor: all nodes are excluded by their label', () => {
  const labels = { 'node.kubernetes.io/exclude-from-external-load-balancers': '' }
  const nodes = [node('w1', labels), node('w2', labels)]
  assert.match(JSON.stringify(checkExcludedNodes(healthy({ nodes }))), /"error".*label node w1/)
  assert.equal(checkExcludedNodes(healthy({ nodes: [...nodes, node('w3')] })), undefined)
})
