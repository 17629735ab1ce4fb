import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { test } from 'node:test'
import type { TestContext } from 'node:test'
import { KubeConfig } from '@kubernetes/client-node'
import { MemoryLog } from '../../../test/fakes/memory-log.ts'
import { EIPS, NODES, SERVICES } from '../../ports/resources.ts'
import { KubeCluster } from './cluster.ts'
import { dropForeignAnnotations } from './foreign-annotations.ts'

const node = (name: string) => ({ metadata: { name } })

/** `answer` returns the status and the body of a response. */
async function connect(
  t: TestContext,
  answer: (query: URLSearchParams) => readonly [number, object],
): Promise<KubeCluster> {
  const server = createServer(({ url = '' }, response) => {
    const [status, body] = answer(new URL(url, 'http://localhost').searchParams)
    response.statusCode = status
    response.end(JSON.stringify(body))
  })
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.after(() => {
    server.close()
    server.closeAllConnections()
  })
  const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const config = new KubeConfig()
  config.loadFromClusterAndUser({ name: 'c', server: address, skipTLSVerify: true }, { name: 'u' })
  return new KubeCluster(config, new MemoryLog())
}

test('kube/cluster: a list whose position has expired is requested again as a whole', async (t) => {
  const cluster = await connect(t, (query) => {
    const page = { metadata: { continue: 'next' }, items: [node('a')] }
    const complete = { metadata: {}, items: [node('a'), node('b')] }
    return [query.has('continue') ? 410 : 200, query.has('limit') ? page : complete]
  })
  assert.deepEqual(await cluster.list(NODES, {}), [node('a'), node('b')])
})

test('kube/cluster: the response to a write has no managedFields: writers keep it in memory', async (t) => {
  const managedFields = [{ manager: 'bellwether-speaker', operation: 'Update' }]
  const cluster = await connect(t, () => [200, { metadata: { name: 'a', managedFields } }])
  assert.deepEqual(await cluster.patch(NODES, { name: 'a' }, {}), node('a'))
})

test('kube/cluster: refuses to write back an object without its foreign annotations', async (t) => {
  const cluster = await connect(t, () => [200, node('a')])
  const object = { metadata: { namespace: 'shop', name: 'a', annotations: { note: 'yes' } } }
  const watched = dropForeignAnnotations(SERVICES, object)
  const copy = { ...watched, metadata: { ...watched.metadata } }
  await assert.rejects(cluster.update(SERVICES, copy), /would delete annotations/)
  await assert.rejects(cluster.updateStatus(SERVICES, copy), /would delete annotations/)
  // The API server ignores the metadata in the status of a custom resource.
  assert.deepEqual(await cluster.updateStatus(EIPS, copy), node('a'))
})
