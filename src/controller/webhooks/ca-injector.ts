/**
 * Injects the certificate authority of the webhooks into the objects that the API server reads it from: the
 * ValidatingWebhookConfiguration and the conversion webhook of the BGPPeer CRD. Restores it if it is
 * overwritten, for example by `kubectl apply`.
 */
import { FailureLog } from '../../adapters/process/failure-log.ts'
import { RestoreBackoff } from '../../adapters/kubernetes/restore-backoff.ts'
import { WorkQueue } from '../../adapters/process/work-queue.ts'
import type { ClusterDeps } from '../../ports/cluster-deps.ts'
import { hasStatus } from '../../ports/cluster.ts'
import type { Cluster, KubeObject, Resource, Store } from '../../ports/cluster.ts'
import {
  CUSTOM_RESOURCE_DEFINITIONS,
  VALIDATING_WEBHOOK_CONFIGURATIONS,
} from '../../ports/resources.ts'

export const WEBHOOK_CONFIGURATION = 'metallb-webhook-configuration'
export const CONVERTED_CRD = 'bgppeers.metallb.io'

/** Configuration for OpenELB's kinds, with the name that OpenELB gives it. */
export const OPENELB_CONFIGURATION = 'openelb-admission'
/** Services of OpenELB's own webhook, whose certificate must stay. */
const OPENELB_SERVICES: readonly string[] = ['openelb-admission', 'openelb-controller']

interface ClientConfig {
  readonly caBundle?: string
  readonly service?: { readonly name?: string }
}
interface Webhook {
  readonly clientConfig: ClientConfig
}

/**
 * Returns a function that sets the authority: PEM with one or more certificates. `configurations`: names of the
 * ValidatingWebhookConfigurations.
 */
export function startCaInjector(
  { cluster, clock, log, signal }: ClusterDeps,
  configurations: readonly string[] = [WEBHOOK_CONFIGURATION],
): (authority: string) => void {
  /** PEM, encoded as base64. */
  let caBundle: string | undefined
  const failureLog = new FailureLog(clock, log, 'ca-injection-failed')
  const restores = new RestoreBackoff(clock, (object) => log.warn('ca-overwritten', { object }))
  const queue = new WorkQueue({ clock, failureLog, signal }, async (name) => {
    const object = stores.get(name)?.objects.get(name)
    if (!object || caBundle === undefined) return
    const waitMs = restores.waitMs(name, caBundle)
    if (waitMs > 0) return queue.addAfter(name, waitMs)
    const inject = name === CONVERTED_CRD ? injectConversion : injectWebhooks
    try {
      if (!(await inject(cluster, object, caBundle))) return
      log.info('ca-injected', { object: name })
      restores.written(name, caBundle)
    } catch (error) {
      // After a conflict, the watch delivers the new version.
      if (!hasStatus(error, 409)) throw error
    }
  })
  const watch = (resource: Resource, name: string): [string, Store] => {
    const scope = { fieldSelector: `metadata.name=${name}` }
    return [name, cluster.watch(resource, scope, () => queue.add(name), signal)]
  }
  const stores = new Map([
    ...configurations.map((name) => watch(VALIDATING_WEBHOOK_CONFIGURATIONS, name)),
    watch(CUSTOM_RESOURCE_DEFINITIONS, CONVERTED_CRD),
  ])
  return (authority) => {
    caBundle = Buffer.from(authority).toString('base64')
    for (const name of stores.keys()) queue.add(name)
  }
}

/** Returns false if all webhooks have the authority already. */
async function injectWebhooks(
  cluster: Cluster,
  object: KubeObject,
  caBundle: string,
): Promise<boolean> {
  const webhooks = (object['webhooks'] ?? []) as readonly Webhook[]
  const isDone = ({ clientConfig: { caBundle: current, service } }: Webhook) =>
    current === caBundle || OPENELB_SERVICES.includes(service?.name ?? '')
  if (webhooks.every(isDone)) return false
  await cluster.update(VALIDATING_WEBHOOK_CONFIGURATIONS, {
    ...object,
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind: VALIDATING_WEBHOOK_CONFIGURATIONS.kind,
    webhooks: webhooks.map((webhook) =>
      isDone(webhook)
        ? webhook
        : { ...webhook, clientConfig: { ...webhook.clientConfig, caBundle } },
    ),
  })
  return true
}

/** Returns false if the conversion webhook has the authority already, or if there is none. */
async function injectConversion(
  cluster: Cluster,
  object: KubeObject,
  caBundle: string,
): Promise<boolean> {
  const { conversion } = (object['spec'] ?? {}) as {
    conversion?: { strategy?: string; webhook?: { clientConfig?: ClientConfig } }
  }
  if (conversion?.strategy !== 'Webhook') return false
  if (conversion.webhook?.clientConfig?.caBundle === caBundle) return false
  await cluster.patch(
    CUSTOM_RESOURCE_DEFINITIONS,
    { name: CONVERTED_CRD },
    { spec: { conversion: { webhook: { clientConfig: { caBundle } } } } },
  )
  return true
}
