/** Webhooks with HTTPS requests and certificates from files. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import type { IncomingMessage } from 'node:http'
import { request } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, afterEach, test } from 'node:test'
import { connect } from 'node:tls'
import type { TLSSocket } from 'node:tls'
import type { Worker } from 'node:worker_threads'
import { MemoryLog } from '../../../test/fakes/memory-log.ts'
import { FakeClock } from '../../../test/fakes/clock.ts'
import { FakeCluster } from '../../../test/fakes/cluster.ts'
import { until } from '../../../test/support/lab/timing/until.ts'
import { SharedInformers } from '../../adapters/kubernetes/shared-informers.ts'
import { issueServerCertificate, newCertificateAuthority } from '../../adapters/http/x509.ts'
import { PEER_KINDS } from '../../core/cluster-objects/other-programs.ts'
import { SERVICE_CIDRS } from '../../ports/resources.ts'
import { ownerFinder } from '../owner-references.ts'
import { startWebhooks } from './webhooks.ts'

const folder = mkdtempSync(join(tmpdir(), 'bellwether-certs-'))
after(() => rmSync(folder, { recursive: true }))

const authority = await newCertificateAuthority('ca', new Date(), 10)
async function writeCertificate() {
  const { cert, key } = await issueServerCertificate(authority, ['localhost'], new Date(), 1)
  writeFileSync(join(folder, 'tls.key'), key)
  writeFileSync(join(folder, 'tls.crt'), cert)
}

let stop = new AbortController()
afterEach(() => stop.abort())

function start() {
  const log = new MemoryLog()
  stop = new AbortController()
  const options = {
    namespace: 'metallb-system',
    webhookPort: 0,
    webhookHttp2: false,
    webhookTls: { minVersion: 'TLSv1.2' as const },
    openelb: false,
    certRotation: false,
    certDirectory: folder,
    certServiceName: '',
    webhookSecret: '',
  }
  const cluster = new FakeCluster()
  void cluster.create(SERVICE_CIDRS, {
    metadata: { name: 'kubernetes' },
    spec: { cidrs: ['10.96.0.0/16', 'fd00:96::/112'] },
  })
  const clock = new FakeClock()
  const informers = new SharedInformers(cluster, clock, stop.signal)
  const findOwners = ownerFinder(cluster, log, options.namespace, '')
  const deps = { cluster, informers, clock, log, findOwners, options }
  return { log, clock, cluster, webhooks: startWebhooks(deps, stop.signal) }
}

/** Sends a request on a new connection. `serial`: of the server certificate. */
async function send(port: number | undefined, path: string, body: string, method = 'POST') {
  const call = request({
    host: 'localhost',
    port,
    path,
    method,
    ca: authority.cert,
    agent: false,
    servername: 'localhost',
    // As an API server that speaks nothing newer.
    maxVersion: 'TLSv1.2',
  })
  call.end(body)
  const [response] = (await once(call, 'response')) as [IncomingMessage]
  const chunks: Buffer[] = []
  for await (const chunk of response as AsyncIterable<Buffer>) chunks.push(chunk)
  const { serialNumber } = (response.socket as TLSSocket).getPeerCertificate()
  const responseBody = JSON.parse(Buffer.concat(chunks).toString()) as Record<string, unknown>
  return { status: response.statusCode, body: responseBody, serial: serialNumber }
}

test('webhooks: are not ready without a certificate, and log the missing file', async () => {
  const it = start()
  assert.deepEqual(it.webhooks.notReady().slice(-1), ['webhooks not served yet'])
  assert.match(JSON.stringify(it.log.lines), /webhook-certificate-read-failed.*tls.crt/)
  await writeCertificate()
  await until('ready webhooks', () => it.webhooks.notReady().length === 0)
})

test('webhooks: answer a review, and reject an invalid request with the reason', async () => {
  await writeCertificate()
  const it = start()
  await until('ready webhooks', () => it.webhooks.notReady().length === 0)
  const port = it.webhooks.port()
  const review = {
    apiVersion: 'admission.k8s.io/v1',
    kind: 'AdmissionReview',
    request: {
      uid: 'u',
      operation: 'CREATE',
      namespace: 'default',
      oldObject: null,
      object: { metadata: { name: 'p' }, spec: { addresses: ['10.96.0.0/28'] } },
    },
  }
  const path = '/validate-metallb-io-v1beta1-ipaddresspool'
  const { status, body } = await send(port, path, JSON.stringify(review))
  assert.equal(status, 200)
  assert.match(JSON.stringify(body), /resource must be created in metallb-system namespace/)
  await until('a warning about the Service CIDR', async () => {
    const { body } = await send(port, path, JSON.stringify(review))
    return JSON.stringify(body).includes('(Service CIDR 10.96.0.0/16)')
  })
  for (const [path, body, method, expected] of [
    ['/elsewhere', JSON.stringify(review), 'POST', 404],
    [pathOf('community'), '{}', 'POST', 400],
    [pathOf('community'), 'no json', 'POST', 400],
    ['/convert', '{}', 'POST', 400],
    [pathOf('community'), '', 'GET', 405],
  ] as const) {
    const response = await send(port, path, body, method)
    assert.equal(response.status, expected, `${method} ${path}`)
    assert.equal(typeof response.body['message'], 'string')
  }
})

const pathOf = (kind: string) => `/validate-metallb-io-v1beta1-${kind}`

test('webhooks: warn of a BGPPeer while Calico peers with its router', async () => {
  await writeCertificate()
  const it = start()
  await until('ready webhooks', () => it.webhooks.notReady().length === 0)
  const object = {
    metadata: { name: 'p' },
    spec: { myASN: 1, peerASN: 2, peerAddress: '10.9.0.1' },
  }
  const review = JSON.stringify({
    apiVersion: 'admission.k8s.io/v1',
    kind: 'AdmissionReview',
    request: {
      uid: 'u',
      operation: 'CREATE',
      namespace: 'metallb-system',
      oldObject: null,
      object,
    },
  })
  const warns = async () => {
    const { body } = await send(it.webhooks.port(), '/validate-metallb-io-v1beta2-bgppeer', review)
    assert.match(JSON.stringify(body), /"allowed":true/)
    return JSON.stringify(body).includes('Calico also peers with 10.9.0.1')
  }
  const calico = PEER_KINDS[0]?.[0] ?? assert.fail()
  await it.cluster.create(calico, { metadata: { name: 'tor' }, spec: { peerIP: '10.9.0.1' } })
  await until('the warning', warns)
  await it.cluster.delete(calico, { name: 'tor' })
  await until('no warning', async () => !(await warns()))
})

test('webhooks: use a new certificate file', async () => {
  await writeCertificate()
  const it = start()
  await until('ready webhooks', () => it.webhooks.notReady().length === 0)
  const before = await send(it.webhooks.port(), '/convert', '{}')
  await writeCertificate()
  await until('the new certificate', async () => {
    const { serial } = await send(it.webhooks.port(), '/convert', '{}')
    return serial !== before.serial
  })
})

/** A review with so many entries in `spec.addresses`. */
const attack = (entries: number, entry: string) =>
  JSON.stringify({
    apiVersion: 'admission.k8s.io/v1',
    kind: 'AdmissionReview',
    request: {
      uid: 'u',
      operation: 'CREATE',
      namespace: 'metallb-system',
      object: 'pool',
      oldObject: null,
    },
  }).replace(
    '"pool"',
    `{"metadata":{"name":"p"},"spec":{"addresses":[${Array(entries).fill(entry).join()}]}}`,
  )

test('webhooks: a review with millions of empty entries is refused unread', async () => {
  await writeCertificate()
  const it = start()
  await until('ready webhooks', () => it.webhooks.notReady().length === 0)
  const answers = async (body: string) => {
    const { status, body: answer } = await send(it.webhooks.port(), pathOf('ipaddresspool'), body)
    return [status, (answer['message'] as string | undefined) ?? answer]
  }
  const tooMany = [413, 'expected at most 50000 values in lists and objects']
  assert.deepEqual(await answers(attack(1_000_000, '{}')), tooMany)
  const [status, review] = await answers(attack(20_000, '{}'))
  assert.equal(status, 200)
  assert.ok(JSON.stringify(review).length < 10_000)
})

test('webhooks: reviews do not need the thread that renews the Lease', async () => {
  await writeCertificate()
  const it = start()
  await until('ready webhooks', () => it.webhooks.notReady().length === 0)
  // Blocks this thread until the answer is there.
  const program = `
    const { request } = require('node:https')
    const [port, path, body] = process.argv.slice(1)
    const options = { host: 'localhost', port, path, method: 'POST', rejectUnauthorized: false }
    request(options, (response) => response.pipe(process.stdout)).end(body)`
  const argv = ['-e', program, `${it.webhooks.port()}`, pathOf('ipaddresspool'), attack(1, '{}')]
  const answer = execFileSync(process.execPath, argv, { timeout: 60_000 }).toString()
  assert.match(answer, /"allowed":false/)
})

test('webhooks: the thread starts again after a failure, with its certificate and objects', async () => {
  await writeCertificate()
  const started = once(process, 'worker') as Promise<[Worker]>
  const it = start()
  const [worker] = await started
  await until('ready webhooks', () => it.webhooks.notReady().length === 0)
  await worker.terminate()
  await until('the failure', () => it.log.events().includes('webhook-thread-failed'))
  assert.deepEqual(it.webhooks.notReady(), ['webhooks not served yet'])
  await it.clock.advance(5000)
  await until('ready webhooks', () => it.webhooks.notReady().length === 0)
  const body = attack(1, '"10.96.0.0/28"')
  const answer = await send(it.webhooks.port(), pathOf('ipaddresspool'), body)
  assert.match(JSON.stringify(answer.body), /Service CIDR 10.96.0.0\/16/)
})

test('webhooks: the thread ends although a client holds a connection without a request', async (t) => {
  await writeCertificate()
  const it = start()
  const port = await until('the port', () => it.webhooks.port())
  const spare = connect({ host: 'localhost', port, ca: authority.cert }).on('error', () => {})
  t.after(() => spare.destroy())
  // The server sends its session ticket when it has finished the handshake.
  await once(spare.resume(), 'session')
  stop.abort()
  await until('the thread to end', () => it.webhooks.port() === undefined)
})
