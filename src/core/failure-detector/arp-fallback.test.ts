import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ArpFallback } from './arp-fallback.ts'

for (const [answers, isNeeded] of [
  [['arp'], true],
  [['arp', 'tcp'], false],
  [['tcp', 'arp'], false],
] as const) {
  test(`failure-detector/arp-fallback: answers by ${answers.join(', ')}: ARP is needed: ${isNeeded}`, () => {
    const fallback = new ArpFallback(600)
    for (const [now, method] of answers.entries()) fallback.recordAnswer(now, method)
    assert.equal(fallback.isNeeded, isNeeded)
  })
}
