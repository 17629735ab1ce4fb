/** Processor time of the webhook thread for one review, which it gets by HTTPS on the loopback interface. */
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import type { IncomingMessage } from 'node:http'
import { request } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { setTimeout } from 'node:timers/promises'
import { issueServerCertificate, newCertificateAuthority } from '../../../src/adapters/http/x509.ts'
import { SharedInformers } from '../../../src/adapters/kubernetes/shared-informers.ts'
import { ownerFinder } from '../../../src/controller/owner-references.ts'
import { startWebhooks } from '../../../src/controller/webhooks/webhooks.ts'
import type { Resource } from '../../../src/ports/cluster.ts'
import { FakeClock } from '../../fakes/clock.ts'
import { NAMESPACE } from '../../simulation/product/world/objects.ts'
import { log } from './log.ts'
import { figures, median, repeat } from './figures.ts'
import { LIMITS } from './limits.ts'
import type { BenchCluster } from './bench-cluster.ts'
import { processorMs } from './processor-time.ts'

interface Review {
  readonly resource: Resource
  /** Of a new object. It is stored after its review, as with `kubectl apply`. */
  readonly specOf: (count: number) => object
}

function otherThreadsMs(): number {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1000 - processorMs()
}

export async function measureReviews(
  cluster: BenchCluster,
  reviews: readonly Review[],
): Promise<void> {
  const stop = new AbortController()
  const { port, ca } = await serve(cluster, stop.signal)
  for (const { resource, specOf } of reviews) {
    const path = `/validate-metallb-io-${resource.version}-${resource.kind.toLowerCase()}`
    const times = await repeat(3, async (count) => {
      const [name, spec] = [`new-${count}`, specOf(count)]
      const metadata = { namespace: NAMESPACE, name }
      const object = { metadata, spec }
      const review = { uid: name, ...metadata, operation: 'CREATE', object, oldObject: null }
      const startMs = otherThreadsMs()
      const call = request({ host: 'localhost', port, path, method: 'POST', ca })
      const apiVersion = 'admission.k8s.io/v1'
      call.end(JSON.stringify({ apiVersion, kind: 'AdmissionReview', request: review }))
      const [response] = (await once(call, 'response')) as [IncomingMessage]
      const result = (await json(response)) as { readonly response?: { readonly allowed: boolean } }
      if (!result.response?.allowed) throw new Error(`not admitted: ${JSON.stringify(result)}`)
      const ms = otherThreadsMs() - startMs
      await cluster.configure(resource, name, spec)
      return ms
    })
    figures.push({ title: `review: ${resource.kind}`, limitMs: LIMITS.review, ms: median(times) })
  }
  stop.abort()
}

/** Resolves when the thread has taken all objects. */
async function serve({ server: cluster }: BenchCluster, signal: AbortSignal) {
  const createdAt = new Date()
  const authority = await newCertificateAuthority('ca', createdAt, 1)
  const { cert, key } = await issueServerCertificate(authority, ['localhost'], createdAt, 1)
  const certDirectory = mkdtempSync(join(tmpdir(), 'bellwether-certs-'))
  writeFileSync(join(certDirectory, 'tls.key'), key)
  writeFileSync(join(certDirectory, 'tls.crt'), cert)
  const options = {
    namespace: NAMESPACE,
    webhookPort: 0,
    webhookHttp2: false,
    webhookTls: { minVersion: 'TLSv1.3' as const },
    openelb: false,
    certRotation: false,
    certDirectory,
    certServiceName: '',
    webhookSecret: '',
  }
  const clock = new FakeClock()
  const informers = new SharedInformers(cluster, clock, signal)
  const findOwners = ownerFinder(cluster, log, NAMESPACE, '')
  const webhooks = startWebhooks({ cluster, informers, clock, log, findOwners, options }, signal)
  signal.addEventListener('abort', () => rmSync(certDirectory, { recursive: true }))
  for (let isBusy = true; isBusy || webhooks.notReady().length > 0;) {
    const beforeMs = otherThreadsMs()
    await setTimeout(200)
    isBusy = otherThreadsMs() - beforeMs > 5
  }
  return { port: webhooks.port(), ca: authority.cert }
}
