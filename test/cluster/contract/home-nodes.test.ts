/** A user's own admission policy refuses the home node. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { systemClock } from '../../../src/adapters/process/clock.ts'
import { HOME_NODE } from '../../../src/core/config/annotations.ts'
import type { Cluster, KubeObject } from '../../../src/ports/cluster.ts'
import { SERVICES } from '../../../src/ports/resources.ts'
import { ingressOf } from '../../fakes/controller.ts'
import { MemoryLog } from '../../fakes/memory-log.ts'
import { startController } from '../../fakes/running-controller.ts'
import { until } from '../../support/lab/timing/until.ts'
import type { ApiServer } from './api-server.ts'
import { NAMESPACE, readManifest, startInstalledApiServer } from './installed-manifest.ts'

let api: ApiServer
let admin: Cluster
before(async () => {
  api = await startInstalledApiServer()
  admin = api.connect(new MemoryLog())
  const object = (kind: string, name: string, spec: object) =>
    api.apply({
      apiVersion: 'metallb.io/v1beta1',
      kind,
      metadata: { name, namespace: NAMESPACE },
      spec,
    })
  await object('IPAddressPool', 'p', { addresses: ['10.100.0.0/24'] })
  await object('L2Advertisement', 'all', {})
  await api.apply({ apiVersion: 'v1', kind: 'Node', metadata: { name: 'w1' } })
})
after(() => api.stop())

const createService = (name: string) =>
  admin.create(SERVICES, {
    metadata: { namespace: 'default', name },
    spec: { type: 'LoadBalancer', ports: [{ port: 80 }] },
  })

const withAddress = (name: string): Promise<KubeObject> =>
  until(`an address for ${name}`, async () => {
    const service = await admin.get(SERVICES, { namespace: 'default', name })
    return ingressOf(service).length === 1 && service
  })

async function startWithToken() {
  const token = await api.kubectl('create', 'token', 'controller', '-n', NAMESPACE)
  const log = new MemoryLog()
  const cluster = api.connectAs(token.trim(), log)
  return startController(
    { cluster, clock: systemClock, log },
    { clientWithTimeout: (ms) => cluster.withTimeout(ms) },
  )
}

test('home-nodes: with a policy that refuses it, a Service gets its address without the annotation', async () => {
  const manifest = readManifest()
  const older = manifest.replace(`, '${HOME_NODE}'`, '')
  assert.notEqual(older, manifest)
  const it = await startWithToken()
  try {
    await createService('first')
    // An address does not wait until the controller has listed the advertisements. The home node then follows in a second write.
    const homeNode = await until(
      'the first home node',
      async () => (await withAddress('first')).metadata.annotations?.[HOME_NODE],
    )
    assert.equal(homeNode, 'w1')
    await api.apply(older)
    let count = 0
    await until('the older policy', async () => {
      const name = `s${count++}`
      await createService(name)
      return (await withAddress(name)).metadata.annotations?.[HOME_NODE] === undefined
    })
    const refusals = it.log.lines.filter(({ event }) => event === 'home-node-refused')
    assert.equal(refusals.length, 1, JSON.stringify(it.log.lines))
  } finally {
    await it.stop()
  }
})
