import assert from 'node:assert/strict'
import { test } from 'node:test'
import { NAMESPACE } from './installed-manifest.ts'
import { takeSharedApiServer } from './shared-api-server.ts'

const SERVICE = {
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name: 'left', finalizers: ['example.com/never'] },
  spec: { type: 'NodePort', clusterIP: '10.96.0.77', ports: [{ port: 80, nodePort: 30077 }] },
}

test('shared-api-server: undoes what a file created, changed and deleted', async () => {
  const api = await takeSharedApiServer()
  const kinds = 'namespaces,services,serviceaccounts,roles'
  const list = async () =>
    (await api.kubectl('get', kinds, '-A', '-o', 'yaml')).replaceAll(/resourceVersion: .*/g, '')
  const before = await list()
  await api.apply(SERVICE)
  await api.kubectl('label', 'namespace', NAMESPACE, 'changed=yes')
  await api.kubectl('delete', '-n', NAMESPACE, 'serviceaccount', 'speaker')
  assert.equal(await takeSharedApiServer(), api)
  assert.equal(await list(), before)
  // Its address and port are free again.
  assert.match(await api.apply(SERVICE), /created/)
})

test('shared-api-server: is replaced after a change of a CRD', async () => {
  const api = await takeSharedApiServer()
  await api.kubectl('label', 'crd', 'ipaddresspools.metallb.io', 'changed=yes')
  const next = await takeSharedApiServer()
  assert.notEqual(next, api)
  assert.equal(await next.kubectl('get', 'crds', '-l', 'changed', '-o', 'name'), '')
})
