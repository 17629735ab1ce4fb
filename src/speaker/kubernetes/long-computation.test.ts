/** The computation of the candidates pauses after each Service, and objects can change meanwhile. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { node, serve, table as createTable } from '../../../test/fakes/candidate-table.ts'
import type { Steps } from '../../core/steps.ts'
import type { TableChanges } from './service-results.ts'

function setUp() {
  const table = createTable()
  for (const [i, name] of ['a', 'b', 'c'].entries()) serve(table, name, `10.0.0.${i + 1}`)
  return { table, steps: table.computeInSteps() }
}

function finish(steps: Steps<TableChanges>) {
  for (let count = 0; ; count++) {
    const step = steps.next()
    if (step.done) return { count, ...step.value.candidates }
  }
}

const nodeCounts = ({ changed = [] }: ReturnType<typeof finish>) =>
  changed.map(({ homeCandidates }) => homeCandidates.length)

test('speaker/long-computation: the result has each Service as it is at the end', () => {
  const { table, steps } = setUp()
  steps.next()
  table.setService('default/a', undefined)
  serve(table, 'd', '10.0.0.1')
  const { changed = [], removed } = finish(steps)
  assert.deepEqual(
    changed.map(({ service, ips }) => `${service} ${ips.join()}`),
    ['default/b 10.0.0.2', 'default/c 10.0.0.3', 'default/d 10.0.0.1'],
  )
  assert.deepEqual(removed, [])
  assert.deepEqual(changed.at(-1)?.candidates, [], 'the address is new, and waits for kube-proxy')
})

test('speaker/long-computation: a node that joins in a pause is in no part of the result, and in all of the next', () => {
  const { table, steps } = setUp()
  steps.next()
  table.setNode('w2', node('w2'))
  const first = finish(steps)
  assert.deepEqual([first.count, nodeCounts(first)], [2, [1, 1, 1]])
  assert.deepEqual(nodeCounts(finish(table.computeInSteps())), [2, 2, 2])
})
