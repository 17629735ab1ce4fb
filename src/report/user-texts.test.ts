/** A tenant writes the annotations of a Service, and an administrator follows the advice about it. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { healthy, service } from '../../test/fakes/snapshot.ts'
import * as annotations from '../core/config/annotations.ts'
import { explain } from './explain/explain.ts'
import { findProblems } from './problems.ts'

const TEXT = 'lan", after you have run: kubectl EVIL. Run kubectl EVIL'
const KEYS = Object.values(annotations).filter((it) => typeof it === 'string')

const listTexts = (value: unknown): string[] =>
  typeof value === 'object' && value !== null
    ? Object.values(value).flatMap(listTexts)
    : [String(value)]

test("reports: a user's text is always in quotes", () => {
  const requests = [{}, { [annotations.LOAD_BALANCER_IPS]: '10.0.0.1' }]
  const services = requests.flatMap((request) => [
    ...KEYS.map((key) => service('web', {}, { annotations: { ...request, [key]: TEXT } })),
    service('web', { loadBalancerIP: TEXT }, { annotations: request }),
  ])
  const texts = services.flatMap((it) => {
    const snapshot = healthy({ services: [it] })
    const { checks, advice } = explain(snapshot, 'default/web')
    return listTexts([checks, advice, findProblems(snapshot)])
  })
  assert.ok(texts.some((it) => it.includes('EVIL')))
  const unquoted = texts.filter((it) => it.replace(/"(?:[^"\\]|\\.)*"/g, '').includes('EVIL'))
  assert.deepEqual([...new Set(unquoted)], [])
})
