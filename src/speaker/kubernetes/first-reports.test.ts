import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeClock } from '../../../test/fakes/clock.ts'
import { BURST, OVERDUE_MS } from '../../adapters/kubernetes/report-backlog.ts'
import { postponeFirstReports } from './first-reports.ts'

const STATUS = { service: 'a/web', interfaces: ['eth0'] }

/** The reports about `a/web` wait. */
function setUpFlood() {
  const clock = new FakeClock()
  const sent: string[] = []
  const moved = new Set<string>()
  const reports = postponeFirstReports(clock, (service) => !moved.has(service), {
    record: (service, _, reason) => sent.push(`${service} ${reason}`),
    publish: (service, status) => sent.push(`${service} ${status?.interfaces.join() ?? 'gone'}`),
  })
  const announce = (service: string) => {
    reports.record(service, 'Normal', 'nodeAssigned', '')
    reports.publish(service, { ...STATUS, service })
  }
  for (let i = 0; i < BURST; i++) announce(`a/${i}`)
  assert.equal(sent.splice(0).length, 2 * BURST)
  announce('a/web')
  return { clock, sent, moved, announce, ...reports }
}

test('first reports: the event and the latest status follow after the flood', async () => {
  const { clock, sent, publish } = setUpFlood()
  publish('a/web', { ...STATUS, interfaces: ['eth1'] })
  assert.equal(sent.length, 0)
  await clock.advance(OVERDUE_MS)
  assert.deepEqual(sent, ['a/web nodeAssigned', 'a/web eth1'])
})

test('first reports: those of a failover do not wait', () => {
  const { sent, moved, announce } = setUpFlood()
  moved.add('a/old')
  announce('a/old')
  assert.deepEqual(sent, ['a/old nodeAssigned', 'a/old eth0'])
})

test('first reports: a warning ends the wait, and keeps its place', () => {
  const { sent, record } = setUpFlood()
  record('a/web', 'Warning', 'AddressConflict', '')
  assert.deepEqual(sent, ['a/web nodeAssigned', 'a/web eth0', 'a/web AddressConflict'])
})

test('first reports: a Service that leaves the node gets no late status', async () => {
  const { clock, sent, publish } = setUpFlood()
  publish('a/web', undefined)
  await clock.advance(OVERDUE_MS)
  assert.deepEqual(sent, ['a/web nodeAssigned', 'a/web gone'])
})
