/** Services to which other controllers assign addresses. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  compute,
  config,
  reasonOf,
  serve,
  service,
  services,
  table,
} from '../../../test/fakes/candidate-table.ts'
import type { Pool } from '../../core/config/model.ts'

test('speaker/other-classes: another controller assigns addresses: only those of pools that list its class', () => {
  const it = table()
  const { pools, l2Advertisements } = config('10.0.0.0/24')
  const pool = pools.get('pool')
  assert.ok(pool)
  const use = (changes: Partial<Pool>) => {
    it.setConfig({ pools: new Map([['pool', { ...pool, ...changes }]]), l2Advertisements })
    return compute(it)
  }
  serve(it, 'gateway', '10.0.0.1', 'example.com/gateway')
  serve(it, 'outside', '10.9.0.1', 'example.com/gateway')
  serve(it, 'other', '10.0.0.2', 'example.com/other')
  assert.deepEqual(services(compute(it)), [])
  const announceClasses = ['example.com/gateway']
  const { reasons, ...changes } = use({ announceClasses })
  assert.deepEqual(services(changes), ['default/gateway'])
  assert.deepEqual(reasons, [['default/outside', 'noPool']])
  assert.deepEqual(
    [it.find('default/gateway')?.service.name, it.find('default/outside')],
    ['gateway', undefined],
  )
  const serviceAllocation = {
    priority: 0,
    namespaces: ['a'],
    namespaceSelectors: [],
    serviceSelectors: [],
  }
  assert.deepEqual(services(use({ announceClasses, serviceAllocation })), [])
  const namespaces = ['default']
  const allowed = { ...serviceAllocation, namespaces }
  assert.deepEqual(services(use({ announceClasses, serviceAllocation: allowed })), [
    'default/gateway',
  ])
  const ports = [{ protocol: 'TCP', port: 80 }]
  const gateway = service('gateway', '10.0.0.1', 'example.com/gateway')
  it.setService('default/gateway', { ...gateway, ports })
  it.setService('default/ours', { ...service('ours', '10.0.0.1'), ports })
  compute(it)
  assert.equal(reasonOf(it, 'default/gateway'), 'portTaken')
  it.setService('default/ours', undefined)
  assert.deepEqual(services(compute(it)), ['default/gateway'])
  assert.deepEqual(services(use({})), [], 'no pool lists it any more')
})
