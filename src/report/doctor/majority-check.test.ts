import assert from 'node:assert/strict'
import { test } from 'node:test'
import { HEALTHY } from '../../../test/fakes/doctor.ts'
import { healthy, node, pod } from '../../../test/fakes/snapshot.ts'
import { runDoctor } from './doctor.ts'

/** `hosts`: the last number of the address of w1, w2 and so on. The Node w3 is not ready. */
function check(hosts: readonly number[], mode = 'protect') {
  const names = hosts.map((_, i) => `w${i + 1}`)
  const speakers = names.map((name, i) => {
    const it = pod('speaker', name, name !== 'w3', [`--dead-nodes=${mode}`])
    return { ...it, status: { ...(it['status'] as object), podIP: `172.18.0.${hosts[i]}` } }
  })
  const nodes = names.map((name) => node(name, {}, name !== 'w3'))
  const snapshot = healthy({ nodes, pods: [pod('controller', 'w1'), ...speakers], views: {} })
  const checks = runDoctor(snapshot, HEALTHY)
  const find = (name: string) => checks.find((it) => it.name === name)
  return { majority: find('majority'), remedy: find('pods')?.remedy }
}

test('doctor/majority-check: a renamed machine counts once, and its old Node is named', () => {
  const { majority, remedy } = check([1, 2, 3, 3])
  assert.equal(majority, undefined)
  assert.match(remedy ?? '', /w4 has replaced w3, .*172\.18\.0\.3.*: kubectl delete node w3$/)
})

test('doctor/majority-check: warns of the Node of a machine that was replaced under another address', () => {
  const { majority, remedy } = check([1, 2, 3, 4])
  assert.match(majority?.text ?? '', /^without w3, 3 of 4 speakers are left/)
  assert.match(majority?.remedy ?? '', /delete its Node/)
  assert.equal(remedy, 'repair node w3')
})

test('doctor/majority-check: is silent if a majority stays, and without the protection', () => {
  assert.equal(check([1, 2, 3, 4, 5]).majority, undefined)
  assert.equal(check([1, 2, 3, 4], 'off').majority, undefined)
  assert.equal(check([1, 2]).majority, undefined)
})
