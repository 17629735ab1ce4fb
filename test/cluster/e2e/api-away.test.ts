/** The API server is down: VIPs stay reachable. When it is back, new Services get addresses. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { countLogged } from '../../support/lab/bellwether.ts'
import { until } from '../../support/lab/until.ts'
import { owner, probe, waitForResponders } from '../../support/lab/vip.ts'
import { fixture, lab } from './harness.ts'

const vips = fixture('api-away', ['172.18.3.10-172.18.3.20'])

const endpointSlice = (service: string, nodeName: string): object => ({
  apiVersion: 'discovery.k8s.io/v1',
  kind: 'EndpointSlice',
  metadata: {
    namespace: vips.namespace,
    name: service,
    labels: { 'kubernetes.io/service-name': service },
  },
  addressType: 'IPv4',
  ports: [{ name: 'http', port: 80 }],
  endpoints: [{ addresses: ['192.0.2.1'], nodeName, conditions: { ready: true } }],
})

const countOnAll = (component: string, event: string): number[] =>
  lab.nodes.map((node) => countLogged(lab, node, component, event))

/** Returns a function that waits until every speaker and the leading controller have noticed an outage. */
function outageNoticed(): () => Promise<void> {
  const count = () => countOnAll('speaker', 'api-unreachable')
  const countLost = () => countOnAll('controller', 'leadership-lost')
  const [before, lostBefore] = [count(), countLost()]
  return async () => {
    await until('all speakers to log api-unreachable', () =>
      count().every((now, i) => now > (before[i] ?? 0)),
    )
    await until('the controller to lose its Lease', () =>
      countLost().some((now, i) => now > (lostBefore[i] ?? 0)),
    )
  }
}

test('e2e/api-away: VIPs answer while no API server does, and no program is restarted', async () => {
  const ip = await vips.expose('steady')
  const node = await owner(lab, ip)
  const probing = await probe(lab, ip)
  const noticed = outageNoticed()
  await lab.stopApiServer()
  try {
    await noticed()
    for (const host of lab.nodes) {
      // The liveness probe. The kubelet would restart a speaker that fails it for 90 s.
      const health = ['curl', '-sf', 'http://127.0.0.1:17472/healthz']
      assert.equal((await lab.exec(host, health)).code, 0, host)
    }
    assert.deepEqual(await waitForResponders(lab, ip, 5), [node])
  } finally {
    await lab.startApiServer()
  }
  await probing.answered()
  const outage = await probing.stop()
  assert.equal(outage.failed, 0, JSON.stringify(outage))
  const next = await vips.expose('afterwards', { spec: { selector: null } })
  assert.notEqual(next, ip)
  // The controller manager, which creates EndpointSlices, reconnects late.
  await lab.apply(endpointSlice('afterwards', node))
  await owner(lab, next)
})
