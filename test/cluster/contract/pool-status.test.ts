/** Status of an IPAddressPool in a real API server, also after a restart of the controller. */
import assert from 'node:assert/strict'
import { before, test } from 'node:test'
import { systemClock } from '../../../src/adapters/process/clock.ts'
import { FORMER_RETAINED } from '../../../src/core/config/former-retained.ts'
import type { Cluster } from '../../../src/ports/cluster.ts'
import { IP_ADDRESS_POOLS, SERVICES } from '../../../src/ports/resources.ts'
import { ingressOf, startReconciler } from '../../fakes/controller.ts'
import { passes, until } from '../../support/lab/timing/until.ts'
import type { ApiServer } from './api-server.ts'
import { NAMESPACE } from './installed-manifest.ts'
import { takeSharedApiServer } from './shared-api-server.ts'
import { MemoryLog } from '../../fakes/memory-log.ts'

let api: ApiServer
let cluster: Cluster
before(async () => {
  api = await takeSharedApiServer()
  cluster = api.connect(new MemoryLog())
})

function start() {
  const log = new MemoryLog()
  const reasons: string[] = []
  const deps = { cluster: api.connect(log), clock: systemClock, log }
  return { reasons, ...startReconciler(deps, (_name, { reason }) => void reasons.push(reason)) }
}

const create = (name: string, spec: object = {}) =>
  cluster.create(SERVICES, {
    metadata: { namespace: 'default', name },
    spec: { type: 'LoadBalancer', ports: [{ port: 80 }], ...spec },
  })
const addressOf = async (name: string) =>
  ingressOf(await cluster.get(SERVICES, { namespace: 'default', name }))[0]
const status = async () =>
  (await cluster.get(IP_ADDRESS_POOLS, { namespace: NAMESPACE, name: 'p' }))['status'] as
    | Record<string, unknown>
    | undefined

test('pool-status: has columns, holders and a warning, and retains an address over a restart', async () => {
  await api.apply({
    apiVersion: 'metallb.io/v1beta1',
    kind: 'IPAddressPool',
    metadata: {
      name: 'p',
      namespace: NAMESPACE,
      annotations: {
        'bellwether.io/retain-addresses': '1h',
        'bellwether.io/list-holders': 'true',
        'bellwether.io/warn-at-usage': '50',
        'bellwether.io/reserved-addresses': '10.110.0.2',
      },
    },
    spec: { addresses: ['10.110.0.0/30'] },
  })
  const first = start()
  await create('a')
  await create('b', { loadBalancerIP: '10.110.0.3' })
  await until('both holders', async () => {
    const holders = (await status())?.['holders'] as { address: string; services: string[] }[]
    return (
      holders?.map(({ address, services }) => `${address} ${services.join()}`).join() ===
      '10.110.0.0 default/a,10.110.0.3 default/b'
    )
  })
  const table = await api.kubectl('-n', NAMESPACE, 'get', 'ipaddresspools')
  assert.match(table, /ADDRESSES +USED +FREE +TOTAL/)
  assert.match(table, /p .*\["10\.110\.0\.0\/30"\] +2 +1 +4/)
  const conditions = (await status())?.['conditions'] as {
    type: string
    status: string
    reason: string
  }[]
  assert.deepEqual(
    conditions.map((it) => [it.type, it.status, it.reason]),
    [['UsageHigh', 'True', 'ThresholdReached']],
  )
  await passes('the event', () => {
    assert.equal(first.reasons.filter((it) => it === 'UsageHigh').length, 1, first.reasons.join())
  })

  const overwritten = { status: { assignedIPv4: 7, holders: [] } }
  const ref = { namespace: NAMESPACE, name: 'p' }
  await cluster.patch(IP_ADDRESS_POOLS, ref, overwritten, { subresource: 'status' })
  await until('the restored status', async () => {
    const { assignedIPv4, holders } = (await status()) ?? {}
    return assignedIPv4 === 2 && (holders as unknown[]).length === 2
  })

  await cluster.delete(SERVICES, { namespace: 'default', name: 'b' })
  await until('the retained address', async () => {
    const retained = (await status())?.['retained'] as { service: string; addresses: string[] }[]
    return retained?.[0]?.service === 'default/b' && retained[0].addresses[0] === '10.110.0.3'
  })
  await first.stop()
  const second = start()
  try {
    await create('c')
    await until('an address of c', async () => (await addressOf('c')) === '10.110.0.1')
    await create('b')
    await until('the retained address of b', async () => (await addressOf('b')) === '10.110.0.3')
    assert.doesNotMatch(second.reasons.join(), /UsageHigh/)
    await until('no retained address', async () => {
      const retained = (await status())?.['retained'] as unknown[]
      return retained?.length === 0
    })
  } finally {
    await second.stop()
  }
})

test('pool-status: addresses that the first release retained return', async () => {
  const metadata = {
    name: 'old',
    namespace: NAMESPACE,
    annotations: { 'bellwether.io/keep-addresses': '24h' },
  }
  const spec = { addresses: ['10.111.0.0/30'] }
  await api.apply({ apiVersion: 'metallb.io/v1beta1', kind: 'IPAddressPool', metadata, spec })
  const expiry = new Date(Date.now() + 3_600_000).toISOString()
  const retained = [{ service: 'default/old', addresses: ['10.111.0.2'], until: expiry }]
  const counts = { assignedIPv4: 0, assignedIPv6: 0, availableIPv4: 3, availableIPv6: 0 }
  const status = { ...counts, [FORMER_RETAINED]: retained }
  await cluster.patch(IP_ADDRESS_POOLS, metadata, { status }, { subresource: 'status' })
  const controller = start()
  try {
    await create('old')
    await until('the retained address', async () => (await addressOf('old')) === '10.111.0.2')
  } finally {
    await controller.stop()
  }
})
