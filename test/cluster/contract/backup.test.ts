/** The steps of docs/backup.md, with a real API server and the real controller. */
import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { systemClock } from '../../../src/adapters/process/clock.ts'
import { MemoryLog } from '../../fakes/memory-log.ts'
import { startController } from '../../fakes/running-controller.ts'
import { readPage } from '../../repository/docs/pages.ts'
import { passes } from '../../support/lab/timing/until.ts'
import { NAMESPACE } from './installed-manifest.ts'
import { takeSharedApiServer } from './shared-api-server.ts'

const CONFIG = `
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: { name: lan, namespace: ${NAMESPACE}, annotations: { bellwether.io/retain-addresses: 1h } }
spec: { addresses: [192.0.2.10-192.0.2.19] }
---
apiVersion: metallb.io/v1beta1
kind: L2Advertisement
metadata: { name: lan, namespace: ${NAMESPACE} }
---
apiVersion: metallb.io/v1beta1
kind: Community
metadata: { name: none, namespace: ${NAMESPACE} }
spec: {}
`

test('backup: a retained address returns with the status of its pool', async (t) => {
  const api = await takeSharedApiServer()
  const folder = mkdtempSync(join(tmpdir(), 'bellwether-backup-'))
  t.after(() => rmSync(folder, { recursive: true }))
  const save = (name: string, text: string) => {
    writeFileSync(join(folder, name), text)
    return join(folder, name)
  }
  const start = () => {
    const log = new MemoryLog()
    const controller = startController({ cluster: api.connect(log), clock: systemClock, log })
    t.after(() => controller.stop())
    return controller
  }
  const read = (kind: string, name: string, path: string, namespace = 'default') =>
    api.kubectl('-n', namespace, 'get', kind, name, '-o', `jsonpath={.status.${path}}`)
  const create = async (name: string, expected: string) => {
    await api.kubectl('create', 'service', 'loadbalancer', name, '--tcp=80')
    await passes(name, async () =>
      assert.equal(await read('service', name, 'loadBalancer.ingress[0].ip'), expected),
    )
  }
  /** Runs the command of the manual that contains the text, with this file. */
  const run = (text: string, file = '') => {
    const lines = readPage('docs/backup.md').replaceAll('\\\n', '').split('\n')
    const line = lines.find((it) => it.includes(text)) ?? assert.fail(text)
    const words =
      line
        .replace(/ [>|].*/, '')
        .match(/'[^']*'|\S+/g)
        ?.slice(1) ?? []
    const isFile = (word: string) => word === '-' || word === 'bellwether-config.yaml'
    return api.kubectl(...words.map((it) => (isFile(it) ? file : it.replaceAll("'", ''))))
  }

  const first = start()
  await api.kubectl('create', '-f', save('config.yaml', CONFIG))
  await create('old', '192.0.2.10')
  await api.kubectl('delete', 'service', 'old')
  await passes('the retention', async () =>
    assert.match(await read('ipaddresspool', 'lan', 'retained', NAMESPACE), /default\/old/),
  )
  const backup = save('backup.yaml', await run('get -o yaml'))
  await first.stop()
  await api.kubectl('delete', '-f', backup)

  await run('kubectl create -f', backup)
  await run('--subresource=status', save('status.json', await run('patch --local', backup)))
  start()
  await create('new', '192.0.2.11')
  await create('old', '192.0.2.10')
})
