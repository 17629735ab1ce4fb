/**
 * Webhooks in this process, called by a real API server as in a cluster: through the Service and the webhook
 * configuration of the manifests, with the permissions of the controller.
 */
import { systemClock } from '../../../src/adapters/process/clock.ts'
import type { KubeCluster } from '../../../src/adapters/kubernetes/cluster.ts'
import { SharedInformers } from '../../../src/adapters/kubernetes/shared-informers.ts'
import { ownerFinder } from '../../../src/controller/owner-references.ts'
import { startWebhooks } from '../../../src/controller/webhooks/webhooks.ts'
import type { Webhooks } from '../../../src/controller/webhooks/webhooks.ts'
import { reading } from '../../support/lab/timing/readings.ts'
import { until } from '../../support/lab/timing/until.ts'
import type { ApiServer } from './api-server.ts'
import { NAMESPACE, readManifest } from './installed-manifest.ts'
import { MemoryLog } from '../../fakes/memory-log.ts'

/** Connects as a service account of the manifests. */
export async function connectAs(api: ApiServer, account: string): Promise<KubeCluster> {
  const token = await api.kubectl('create', 'token', account, '-n', NAMESPACE)
  return api.connectAs(token.trim(), new MemoryLog())
}

export interface Replica {
  readonly webhooks: Webhooks
  readonly log: MemoryLog
  stop(): void
}

/** Starts the webhooks of one replica on a free port. */
export async function startReplica(
  api: ApiServer,
  http2 = false,
  openelb = false,
): Promise<Replica> {
  const log = new MemoryLog()
  const stop = new AbortController()
  const options = {
    namespace: NAMESPACE,
    webhookPort: 0,
    certRotation: true,
    certDirectory: '',
    certServiceName: 'metallb-webhook-service',
    webhookSecret: 'metallb-webhook-cert',
    webhookHttp2: http2,
    webhookTls: { minVersion: 'TLSv1.3' as const },
    openelb,
  }
  const cluster = await connectAs(api, 'controller')
  const informers = new SharedInformers(cluster, systemClock, stop.signal)
  const findOwners = ownerFinder(cluster, log, NAMESPACE, 'controller')
  const deps = { cluster, informers, clock: systemClock, log, findOwners, options }
  const webhooks = startWebhooks(deps, stop.signal)
  await until('ready webhooks', () => {
    reading('the log', log.lines)
    return reading('not ready', webhooks.notReady()).length === 0
  })
  return { webhooks, log, stop: () => stop.abort() }
}

/**
 * Routes webhook requests to the port. Without kube-proxy, the Service has the external name `localhost`, and
 * the port is in the webhook configuration. The API server still checks the certificate for the name of the
 * Service.
 */
export async function routeWebhooksTo(
  api: ApiServer,
  port: number,
  manifest = readManifest(),
): Promise<void> {
  const documents = manifest.split('\n---\n')
  const hasWebhook = (text: string) =>
    text.includes('kind: ValidatingWebhookConfiguration') || text.includes('path: /convert')
  for (const text of documents.filter(hasWebhook)) {
    await api.apply(text.replaceAll('port: 443', `port: ${port}`))
  }
  await until('the changed CRD', () => api.kubectl('get', 'bgppeers', '-A'))
  const patch = {
    spec: { type: 'ExternalName', externalName: 'localhost', clusterIP: null, clusterIPs: null },
  }
  const service = ['-n', NAMESPACE, 'service', 'metallb-webhook-service']
  await api.kubectl('patch', ...service, '--type=merge', '-p', JSON.stringify(patch))
}
