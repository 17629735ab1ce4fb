/** Helm 3 and 4 adopt an installation by kubectl, as docs/install.md says. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { after, before, test } from 'node:test'
import { CHART, helmBinary } from '../../../tools/host/helm.ts'
import { must } from '../../../tools/host/processes.ts'
import { ApiServer } from './api-server.ts'

const read = (path: string) => readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8')
const IMAGE = '--set=image.repository=localhost/bellwether'

let api: ApiServer
before(async () => {
  api = await ApiServer.start()
})
after(() => api.stop())

for (const major of [4, 3] as const) {
  test(`helm ${major}: the flags of install.md adopt the full manifest, and upgrades work`, async () => {
    const row = new RegExp(`^- Helm ${major}: \`(.+?)\``, 'm').exec(read('docs/install.md'))
    const flags = (row?.[1] ?? '').split(' ')
    const binary = await helmBinary(major)
    const run = (...args: string[]) =>
      must([binary, ...args, '-n', 'metallb-system'], { env: { KUBECONFIG: api.kubeconfig } })
    const release = (tag: string, features: string) => [
      'bellwether',
      CHART,
      IMAGE,
      `--set=image.tag=${tag},${features}`,
    ]
    const path = 'jsonpath={.spec.template.spec.containers[*].image}'
    const images = () => api.kubectl('-n', 'metallb-system', 'get', 'ds/speaker', '-o', path)
    // Each way to apply has its own field manager.
    const manifest = read('manifests/bellwether-full.yaml')
    await api.kubectlWith(manifest, 'apply', '--server-side', '--force-conflicts', '-f', '-')
    await api.apply(manifest)

    await run('install', ...release('a', 'connectionForwarding=true,deadNodes=protect'), ...flags)
    assert.equal(await images(), 'localhost/bellwether:a localhost/bellwether:a')
    // Changes and removes fields that kubectl has set.
    await run('upgrade', ...release('b', 'speaker.logLevel=debug'))
    assert.equal(await images(), 'localhost/bellwether:b')
    await run('uninstall', 'bellwether')
  })
}
