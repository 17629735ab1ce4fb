/** The manual promises what the simulation checks. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  GAP_MS,
  MEMBERLIST_MS,
  OVERLAP_MS,
  PATIENT_MS,
  tabulateCosts,
} from '../../simulation/product/costs.ts'
import { readPage } from './pages.ts'

test('docs/limits: the costs of faults are those of test/simulation/product/costs.ts', () => {
  const [, section = ''] =
    /## What a fault may cost\n(.*?)\n#/s.exec(readPage('docs/reference/limits.md')) ?? []
  const rows = [...section.matchAll(/^\| (?!---)(.*)\|$/gm)].map(([, row = '']) =>
    row.split('|').map((cell) => cell.trim()),
  )
  assert.deepEqual(rows, tabulateCosts())
  const { detection, partition, move } = MEMBERLIST_MS
  assert.match(section, new RegExp(`With .patient., add ${PATIENT_MS / 1000} s`))
  assert.match(section, new RegExp(`no node may answer for ${GAP_MS / 1000} s`))
  assert.match(section, new RegExp(`two nodes can answer for ${OVERLAP_MS / 1000} s`))
  assert.match(
    section,
    new RegExp(
      `add ${detection / 1000} s for .* ${partition / 1000} s for a partition, and ${move / 1000} s for`,
    ),
  )
})
