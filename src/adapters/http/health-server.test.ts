/** test/kernel/netns/speaker/speaker-http.test.ts has root and another user side by side. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { get } from 'node:http'
import type { IncomingMessage, RequestOptions, Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { test } from 'node:test'
import { healthRoutes } from './health-routes.ts'
import { serveNodeHealth, servePodHealth } from './health-server.ts'
import { textResponse } from './http-server.ts'

const routes = { ...healthRoutes(() => []), '/debug/view': () => textResponse(200, 'view') }

/** Returns the statuses of both probes, and of the view. */
function getStatuses(server: Server, options: RequestOptions = {}) {
  const { port } = server.address() as AddressInfo
  return Promise.all(
    Object.keys(routes).map(async (path) => {
      const request = get({ host: '127.0.0.1', port, path, agent: false, ...options })
      const [response] = (await once(request, 'response')) as [IncomingMessage]
      return response.resume().statusCode
    }),
  )
}

for (const [name, serve, status] of [
  ['node', serveNodeHealth, process.getuid?.() === 0 ? 200 : 403],
  ['pod', servePodHealth, 200],
] as const) {
  test(`adapters/health-server: on a ${name}, other addresses and host names get only the probes`, async () => {
    await using server = await serve({ port: 0, routes })
    for (const host of ['localhost', 'localhost:80', '127.0.0.1:17472'])
      assert.deepEqual(await getStatuses(server, { headers: { host } }), [200, 200, status])
    for (const host of ['page.example.com', 'localhost.example.com:17472'])
      assert.deepEqual(await getStatuses(server, { headers: { host } }), [200, 200, 421])
    assert.deepEqual(await getStatuses(server, { localAddress: '127.0.0.2' }), [200, 200, 403])
  })

  test(`adapters/health-server: on a ${name}, an IPv6 socket to 127.0.0.1 counts as one of IPv4`, async () => {
    await using server = await serve({ port: 0, routes })
    const options = { host: '::ffff:127.0.0.1', headers: { host: 'localhost' } }
    assert.deepEqual(await getStatuses(server, options), [200, 200, status])
  })
}
