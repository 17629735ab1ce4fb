/** The webhook of a policy engine hangs, so each write waits for its timeout. Part of `make soak`. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { TestContext } from 'node:test'
import { NAMESPACE, ready } from '../../../support/lab/product/bellwether.ts'
import { externalIp } from '../../../support/lab/product/services.ts'
import { timeLimit } from '../../../support/lab/timing/time-limit.ts'
import { CONTROL_PLANE } from '../../../support/lab/network/topology.ts'
import { passes, until } from '../../../support/lab/timing/until.ts'
import { waitForNginx } from '../../../support/lab/clients/vip.ts'
import { fixture, lab, plugin } from '../harness.ts'

const NAME = 'slow-writes'
const PORT = 9154
const SILENT_SERVER = `require('node:net').createServer((socket) => socket.on('error', () => {}))
  .listen(${PORT}, '127.0.0.1', () => console.log('listening'))`

const vips = fixture(NAME, ['172.18.42.1-172.18.42.9'], 1)
vips.before(async () => {
  const server = lab.spawn(CONTROL_PLANE.name, [process.execPath, '-e', SILENT_SERVER])
  await until('the server of the webhook', () => server.stdout.includes('listening'))
})

const removeWebhook = () =>
  lab.kubectl('delete', 'validatingwebhookconfiguration', NAME, '--ignore-not-found')

async function delayWrites(t: TestContext, timeoutSeconds: number): Promise<void> {
  const key = 'kubernetes.io/metadata.name'
  const all = { apiGroups: ['*'], apiVersions: ['*'], resources: ['*'], scope: 'Namespaced' }
  t.after(removeWebhook)
  await lab.apply({
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind: 'ValidatingWebhookConfiguration',
    metadata: { name: NAME },
    webhooks: [
      {
        name: 'policies.example.com',
        admissionReviewVersions: ['v1'],
        sideEffects: 'None',
        failurePolicy: 'Ignore',
        timeoutSeconds,
        clientConfig: { url: `https://127.0.0.1:${PORT}/` },
        namespaceSelector: {
          matchExpressions: [{ key, operator: 'In', values: [NAMESPACE, vips.namespace] }],
        },
        rules: [{ ...all, operations: ['CREATE', 'UPDATE'] }],
      },
    ],
  })
}

test('soak/slow-writes: new controllers assign an address although each write takes 3 s', async (t) => {
  await delayWrites(t, 3)
  await lab.kubectl('-n', NAMESPACE, 'delete', 'pod', '-l', 'component=controller')
  const [check, startedAt] = [timeLimit(t, 'until the Service answers', 45_000), performance.now()]
  await waitForNginx(lab, await vips.expose('slow'))
  check(performance.now() - startedAt)
})

test('soak/slow-writes: if each write takes 10 s, the plugin says that no controller leads, and why', async (t) => {
  await ready(lab)
  await delayWrites(t, 10)
  const reportsCause = (...argv: string[]) =>
    passes(`${argv.join(' ')} to name the cause`, async () => {
      const { exit, out } = await plugin(...argv)
      assert.match(out, /no controller leads[^]*response timeout/)
      assert.doesNotMatch(out, /wait a moment/)
      assert.equal(exit, 1, out)
      t.diagnostic(out)
    })
  await reportsCause('doctor')
  await vips.createService('pending')
  await reportsCause('status')
  await reportsCause('explain', vips.key('pending'))
  await removeWebhook()
  await externalIp(lab, vips.key('pending'))
  assert.doesNotMatch((await plugin('status')).out, /no controller leads/)
})
