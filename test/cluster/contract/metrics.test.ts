/** Metrics over HTTPS with authorization by a real API server. */
import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { request } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { before, test } from 'node:test'
import type { TLSSocket } from 'node:tls'
import { systemClock } from '../../../src/adapters/process/clock.ts'
import { serveMetrics } from '../../../src/adapters/metrics-server.ts'
import type { MetricsOptions } from '../../../src/adapters/metrics-server.ts'
import { newSelfSignedCertificate } from '../../../src/adapters/http/x509.ts'
import { textResponse } from '../../../src/adapters/http/http-server.ts'
import type { Cluster, NewObject, Resource } from '../../../src/ports/cluster.ts'
import { freePorts } from '../../support/lab/network/free-ports.ts'
import { reading } from '../../support/lab/timing/readings.ts'
import { until } from '../../support/lab/timing/until.ts'
import type { ApiServer } from './api-server.ts'
import { takeSharedApiServer } from './shared-api-server.ts'
import { MemoryLog } from '../../fakes/memory-log.ts'

let api: ApiServer
/** With the permissions of the controller. */
let cluster: Cluster
const log = new MemoryLog()
/** Kinds of the reviews sent to the API server. */
let reviews: string[] = []
before(async () => {
  api = await takeSharedApiServer()
  for (const name of ['prometheus', 'unauthorized'])
    await api.kubectl('create', 'serviceaccount', name)
  const account = '--serviceaccount=default:prometheus'
  const role = '--clusterrole=metallb-system:metrics-reader'
  await api.kubectl('create', 'clusterrolebinding', 'scraper', role, account)
  cluster = api.connectAs(await token('controller', 'metallb-system'), log)
})

const token = async (name: string, namespace = 'default') =>
  (await api.kubectl('create', 'token', name, '-n', namespace)).trim()

const OPTIONS = { secure: true, certificateDirectory: '', tls: { minVersion: 'TLSv1.3' } } as const

async function serve(options: Partial<MetricsOptions> = {}) {
  const [port = 0] = await freePorts(1)
  reviews = []
  const counting = {
    create: (resource: Resource, object: NewObject) => {
      reviews.push(resource.kind)
      return cluster.create(resource, object)
    },
  }
  const deps = {
    cluster: counting,
    clock: systemClock,
    log,
    options: { ...OPTIONS, port, ...options },
  }
  const server = await serveMetrics(deps, {
    '/metrics': () => textResponse(200, 'bellwether_leader 1'),
  })
  return { port, close: () => server.close() }
}

interface MetricsResponse {
  readonly status: number
  readonly body: string
  readonly certificate: string
}

function get(port: number, bearer?: string, path = '/metrics', maxVersion?: 'TLSv1.2') {
  return new Promise<MetricsResponse>((resolve, reject) => {
    const headers = bearer === undefined ? {} : { authorization: `Bearer ${bearer}` }
    const options = { host: '127.0.0.1', port, path, headers, rejectUnauthorized: false }
    const tls = { agent: false, ...(maxVersion && { maxVersion }) }
    const get = request({ ...options, ...tls }, (response) => {
      let body = ''
      const socket = response.socket as TLSSocket
      const certificate = socket.getPeerCertificate().fingerprint256
      response.on('data', (chunk: Buffer) => (body += chunk.toString()))
      response.on('end', () => resolve({ status: response.statusCode ?? 0, body, certificate }))
    })
    get.on('error', reject).end()
  })
}

test('metrics: returns 401 without a valid token, 403 without permission, else 200', async () => {
  const { port, close } = await serve()
  try {
    const none = await get(port)
    assert.equal(none.status, 401)
    assert.deepEqual(reviews, [], 'no review without a token')
    assert.equal((await get(port, 'invalid.token')).status, 401)
    const unauthorized = await get(port, await token('unauthorized'))
    assert.equal(unauthorized.status, 403, unauthorized.body)
    assert.match(
      unauthorized.body,
      /default:unauthorized has no right to get \/metrics: bind the ClusterRole/,
    )
    const scraper = await get(port, await token('prometheus'))
    assert.deepEqual([scraper.status, scraper.body], [200, 'bellwether_leader 1\n'])
  } finally {
    close()
  }
})

test('metrics: the review of a token is cached', async () => {
  const { port, close } = await serve()
  try {
    const bearer = await token('prometheus')
    for (let i = 0; i < 3; i++) assert.equal((await get(port, bearer)).status, 200)
    assert.deepEqual(reviews, ['TokenReview', 'SubjectAccessReview'])
  } finally {
    close()
  }
})

test('metrics: permission applies to one path; unknown paths are not revealed', async () => {
  const { port, close } = await serve()
  try {
    const bearer = await token('prometheus')
    assert.equal((await get(port, bearer, '/debug')).status, 403)
    assert.equal((await get(port, undefined, '/debug')).status, 401)
  } finally {
    close()
  }
})

test('metrics: rejects TLS 1.2 unless it is enabled', async () => {
  const tls13 = await serve()
  await assert.rejects(get(tls13.port, undefined, '/metrics', 'TLSv1.2'))
  tls13.close()
  const tls12 = await serve({ tls: { minVersion: 'TLSv1.2' } })
  assert.equal((await get(tls12.port, undefined, '/metrics', 'TLSv1.2')).status, 401)
  tls12.close()
})

test('metrics: uses the certificate in a directory, and each new version', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'bellwether-cert-'))
  const write = async () => {
    const { cert, key } = await newSelfSignedCertificate('metrics.example.com', new Date(), 1)
    writeFileSync(join(directory, 'tls.key'), key)
    writeFileSync(join(directory, 'tls.crt'), cert)
  }
  await write()
  const { port, close } = await serve({ certificateDirectory: directory })
  try {
    const first = (await get(port)).certificate
    await write()
    await until('the new certificate', async () => {
      reading('the log', log.lines)
      return (await get(port)).certificate !== first
    })
    writeFileSync(join(directory, 'tls.crt'), 'invalid')
    await until('the log line', () => log.events().includes('metrics-certificate-read-failed'))
    assert.equal((await get(port)).status, 401)
  } finally {
    close()
    rmSync(directory, { recursive: true })
  }
})

test('metrics: plain HTTP needs no authorization', async () => {
  const { port, close } = await serve({ secure: false })
  try {
    const response = await fetch(`http://127.0.0.1:${port}/metrics`, {
      headers: { connection: 'close' },
    })
    assert.equal(response.status, 200)
    assert.equal(await response.text(), 'bellwether_leader 1\n')
  } finally {
    close()
  }
})

test('metrics: a port in use is logged, and the program continues', async () => {
  const first = await serve()
  const second = await serve({ port: first.port })
  assert.match(log.events().join(), /metrics-server-failed/)
  second.close()
  assert.equal((await get(first.port)).status, 401)
  first.close()
})
