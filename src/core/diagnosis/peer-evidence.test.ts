import assert from 'node:assert/strict'
import { test } from 'node:test'
import { NO_CHECK_RESULTS } from '../memberlist/check-results.ts'
import type { CheckResults } from '../memberlist/check-results.ts'
import { PeerEvidence, problemsSeenBy } from './peer-evidence.ts'

const IP = '10.0.0.1'
const peer = (name: string, checks: Partial<CheckResults> = {}) => ({
  name,
  checks: { ...NO_CHECK_RESULTS, ...checks },
})
const WORKS = { proxyAnswers: true, forwarded: [IP] }

test('diagnosis/peer-evidence: few candidates check an address at first, later all, and never other nodes', () => {
  const names = Array.from({ length: 20 }, (_, i) => `w${i}`)
  const members = names.map((name, i) => peer(name, { missing: i === 0 ? [IP] : [] }))
  const witnesses = (now: number) =>
    names.filter((name) => {
      const evidence = new PeerEvidence(name, () => names.slice(0, 15))
      assert.deepEqual(
        [evidence.update(members, 0), evidence.update(members, now)],
        [name !== 'w0', false],
      )
      return evidence.requested(now).includes(IP)
    })
  assert.deepEqual(witnesses(0), ['w1', 'w2'])
  assert.deepEqual(witnesses(86_400_000), names.slice(1, 15))
})

test('diagnosis/peer-evidence: only a node that can take the address over counts', () => {
  const evidence = new PeerEvidence('w1', (nodes) => nodes.split(' '))
  evidence.update([peer('w1', WORKS), { ...peer('w2', WORKS), problem: 'removal' }], 0)
  assert.deepEqual([evidence.hasWorkingProxy(), evidence.isForwardedElsewhere(IP)], [false, false])
  evidence.update([peer('w1'), peer('w2'), peer('w3', WORKS)], 0)
  assert.equal(evidence.hasWorkingProxy(['w1 w2 w3', 'w1']), true)
  assert.equal(evidence.hasWorkingProxy(['w1 w2']), false)
})

test('diagnosis/peer-evidence: a node without kube-proxy leaves its routes only to those where it answers', () => {
  const members = [{ name: 'w1', problem: 'kubeProxy' }, { name: 'w2' }, peer('w3', WORKS)] as const
  assert.deepEqual([...problemsSeenBy('w1', members).keys()], ['w1', 'w2'])
  assert.deepEqual([...problemsSeenBy('w2', members).keys()], ['w1'])
})

test('diagnosis/peer-evidence: an address without a better candidate holds no other back', () => {
  const evidence = new PeerEvidence('w1', (nodes) => nodes.split(' '))
  evidence.update([peer('w2'), peer('w3', { ...WORKS, api: 'answers' })], 0)
  const judge = (...ips: string[]) => [evidence.hasWorkingProxy(ips), evidence.hasApiAccess(ips)]
  assert.deepEqual(judge('w1 w2', 'w1 w3'), [true, true])
  assert.deepEqual(judge('w1 w2', 'w1'), [false, false])
  assert.deepEqual(judge('w1'), [true, true])
})
