import assert from 'node:assert/strict'
import { test } from 'node:test'
import { HEALTHY } from '../../../test/fakes/doctor.ts'
import { healthy, pod, service } from '../../../test/fakes/snapshot.ts'
import { checkClass } from '../explain/service-checks.ts'
import { SnapshotIndex } from '../snapshot/snapshot-index.ts'
import { runDoctor } from './doctor.ts'

const annotations = { 'metallb.io/ip-allocated-from-pool': 'first' }
const OWN = { ips: ['10.0.0.1'], annotations }
const BLUE = ['--lb-class=blue']

for (const [what, args, spec, extra, remedy] of [
  ['a new flag', BLUE, {}, OWN, /^remove --lb-class, or recreate .* spec.loadBalancerClass: blue/],
  ['a removed flag', [], { loadBalancerClass: 'blue' }, OWN, /^set --lb-class=blue, or recreate/],
  ['no change', [], {}, OWN],
  ['an address of another load balancer', BLUE, {}, { ips: ['10.0.0.1'] }],
  ['an address of another installation', BLUE, {}, { ips: ['10.9.0.1'], annotations }],
] as const) {
  test(`doctor/class-check: ${what} leaves ${remedy ? 'the' : 'no'} Service behind`, () => {
    const pods = [pod('controller', 'w1', true, args), pod('speaker', 'w1', true, args)]
    const snapshot = healthy({ pods, services: [service('web', spec, extra)] })
    const found = runDoctor(snapshot, HEALTHY).find(({ name }) => name === 'class')
    if (!remedy) return assert.equal(found, undefined)
    assert.match(found?.text ?? '', /^no longer served.*: default\/web$/)
    assert.match(found?.remedy ?? '', remedy)
    const [web = assert.fail()] = snapshot.services
    assert.match(checkClass(new SnapshotIndex(snapshot), web).remedy ?? '', remedy)
  })
}
