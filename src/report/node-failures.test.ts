import assert from 'node:assert/strict'
import { test } from 'node:test'
import { healthy, node, view } from '../../test/fakes/snapshot.ts'
import type { Obj, Parts } from '../../test/fakes/snapshot.ts'
import { buildNodeFailureEvent } from '../core/node-failure/action.ts'
import type { NodeFailureAction, GuardRail } from '../core/node-failure/action.ts'
import { formatStatus, reportStatus } from './status.ts'
import { renderText } from './text/text.ts'

interface Details {
  readonly reason?: GuardRail
  readonly pods?: number
  readonly services?: number
  readonly protectedServices?: string[]
  readonly excludedPods?: number
}

/** `time`: minutes and seconds after 3 o'clock; the snapshot is from 03:04:05. */
const event = (
  time: string,
  node: string,
  action: NodeFailureAction,
  details: Details = {},
): Obj => ({
  metadata: { annotations: buildNodeFailureEvent({ node, action, ...details }).annotations },
  involvedObject: { kind: 'Node', name: node },
  lastTimestamp: `2026-01-02T03:${time}Z`,
})

const report = (...nodeEvents: Obj[]) => reportStatus(healthy({ nodeEvents }))

test('report/node-failures: one row has removed endpoints, protected Services, and the return of the node', () => {
  const status = report(
    event('03:25', 'w3', 'restored', { pods: 3 }),
    event('03:00', 'w3', 'removed', {
      pods: 3,
      services: 2,
      protectedServices: ['default/db'],
      excludedPods: 1,
    }),
    { metadata: {}, involvedObject: { kind: 'Node', name: 'w3' }, reason: 'NodeNotReady' },
  )
  const text = renderText(formatStatus(status))
  const row =
    /^w3 +1m5s +after 25s +removed: 3 pods of 2 Services +last endpoint of default\/db; 1 excluded pod$/m
  assert.match(text, row)
})

test('report/node-failures: without failures there is no such section', () => {
  assert.doesNotMatch(renderText(formatStatus(report())), /NODE FAILURES/)
})

test('report/node-failures: two events of one failure are one row, and a removal counts more', () => {
  const failures = report(
    event('01:00', 'w3', 'suppressed', { reason: 'notConfirmed' }),
    event('01:01', 'w3', 'removed', { pods: 2, services: 1 }),
    event('01:02', 'w3', 'suppressed', { reason: 'notConfirmed' }),
    event('01:02', 'w3', 'removed', { pods: 1, services: 1 }),
    event('01:03', 'w3', 'falseAlarm'),
    event('02:30', 'w3', 'suppressed', { reason: 'restoredByKubelet' }),
    event('02:31', 'w2', 'reported', { pods: 1, services: 1 }),
  ).nodeFailures
  assert.deepEqual(
    failures.map(({ node, at, action, pods, falseAlarm }) => [
      node,
      at.slice(14, 19),
      action,
      pods,
      falseAlarm,
    ]),
    [
      ['w2', '02:31', 'reported', 1, undefined],
      ['w3', '02:30', 'suppressed', 0, undefined],
      ['w3', '01:00', 'removed', 2, true],
    ],
  )
})

test('report/node-failures: a stall whose events have the same second is one false alarm', () => {
  const actions = ['restored', 'falseAlarm', 'removed'] as const
  const failures = report(...actions.map((action) => event('01:00', 'w3', action))).nodeFailures
  assert.deepEqual(
    failures.map(({ action, falseAlarm }) => [action, falseAlarm]),
    [['removed', true]],
  )
})

/** Returns the column RETURNED of w2, newest failure first. */
const listReturns = (parts: Parts) =>
  [
    ...renderText(formatStatus(reportStatus(healthy(parts)))).matchAll(
      /^w2 +\S+ +(.+?) +not removed/gm,
    ),
  ].map(([, returned]) => returned)
const unconfirmed = (time: string) => event(time, 'w2', 'suppressed', { reason: 'notConfirmed' })

test('report/node-failures: a node is back without an event, if all speakers reach it', () => {
  const nodeEvents = [unconfirmed('04:00')]
  assert.deepEqual(listReturns({ nodeEvents }), ['yes'])
  const w1 = view('w1', { gossip: { members: [{ name: 'w2', state: 'dead' }] } })
  assert.deepEqual(listReturns({ nodeEvents, views: { w1, w2: view('w2') } }), ['-'])
})

test('report/node-failures: without views, a node is back if Kubernetes still calls it ready after minutes', () => {
  const old = { nodeEvents: [unconfirmed('01:00')], views: {} }
  assert.deepEqual(listReturns(old), ['yes'])
  assert.deepEqual(listReturns({ ...old, nodes: [node('w2', {}, false)] }), ['-'])
  assert.deepEqual(listReturns({ ...old, nodeEvents: [unconfirmed('04:00')] }), ['-'])
})

test('report/node-failures: a return also ends the earlier rows of its node', () => {
  const nodeEvents = [
    event('00:00', 'w2', 'suppressed', { reason: 'tooManyNodes' }),
    unconfirmed('01:02'),
    event('02:00', 'w2', 'restored'),
  ]
  const nodes = [node('w2', {}, false)]
  assert.deepEqual(listReturns({ nodeEvents, nodes }), ['after 58s', 'yes'])
})
