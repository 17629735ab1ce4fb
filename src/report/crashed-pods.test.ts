import assert from 'node:assert/strict'
import { test } from 'node:test'
import { HEALTHY } from '../../test/fakes/doctor.ts'
import { healthy, pod } from '../../test/fakes/snapshot.ts'
import type { Obj } from '../../test/fakes/snapshot.ts'
import { formatDoctor, runDoctor } from './doctor/doctor.ts'
import { explain, formatExplanation } from './explain/explain.ts'
import { renderText } from './text/text.ts'

const message = 'port 7946 is in use. Stop the other program\n'
const waiting = { reason: 'CrashLoopBackOff', message: 'back-off 10s' }
const CRASHING = { state: { waiting }, lastState: { terminated: { reason: 'Error', message } } }

const withContainer = (component: string, node: string, container: Obj): Obj => ({
  ...pod(component, node),
  status: { phase: 'Running', containerStatuses: [container] },
})

/** Returns the output of `explain` and `doctor`. */
function print(...pods: Obj[]): string[] {
  const snapshot = healthy({ pods: [pod('speaker', 'w3'), ...pods] })
  const texts = [
    formatExplanation(explain(snapshot, 'web')),
    formatDoctor(runDoctor(snapshot, HEALTHY)),
  ]
  return texts.map((text) => renderText(text))
}

const printSpeaker = (container: Obj) =>
  print(pod('controller', 'w1'), withContainer('speaker', 'w2', container))

test('crashed pods: explain and doctor print the termination message of a speaker', () => {
  const starting = { ...CRASHING, state: { running: {} }, ready: false }
  for (const container of [CRASHING, starting, { state: CRASHING.lastState }]) {
    for (const text of printSpeaker(container)) {
      assert.match(text, /port 7946 is in use[^]*stop the other program/)
    }
  }
})

test('crashed pods: the same for a controller, also beside one that is ready', () => {
  for (const others of [[], [pod('controller', 'w1')]]) {
    for (const text of print(...others, withContainer('controller', 'w2', CRASHING))) {
      assert.match(text, /port 7946 is in use/)
    }
  }
})

test('crashed pods: the back-off does not hide a lack of memory', () => {
  const lastState = { terminated: { reason: 'OOMKilled' } }
  for (const text of printSpeaker({ ...CRASHING, lastState })) assert.match(text, /OOMKilled/)
})

test('crashed pods: an earlier exit does not explain a container that is ready, or lacks its image', () => {
  for (const state of [{ running: {} }, { waiting: { reason: 'ImagePullBackOff' } }]) {
    for (const text of printSpeaker({ ...CRASHING, state, ready: 'running' in state }))
      assert.doesNotMatch(text, /in use\b(?! by)/)
  }
})
