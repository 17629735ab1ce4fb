/**
 * Secret with the certificates of the webhooks, shared by all replicas: the first replica creates it, the
 * others read it. Renews certificates before they expire and replaces invalid ones.
 */
import { FailureLog } from '../../adapters/process/failure-log.ts'
import { RestoreBackoff } from '../../adapters/kubernetes/restore-backoff.ts'
import { sendChanges } from '../../adapters/process/send-changes.ts'
import { WorkQueue } from '../../adapters/process/work-queue.ts'
import type { ClusterDeps } from '../../ports/cluster-deps.ts'
import { hasStatus } from '../../ports/cluster.ts'
import type { Change, KubeObject, Store } from '../../ports/cluster.ts'
import { SECRETS } from '../../ports/resources.ts'
import type { FindOwners } from '../owner-references.ts'
import { checkRenewal, renewCertificates } from './certificates.ts'
import type { Certificates } from './certificates.ts'

const CHECK_INTERVAL_MS = 12 * 3_600_000

export interface CertificateSecretOptions {
  readonly namespace: string
  /** Name of the Secret. */
  readonly secret: string
  /** DNS names of the webhook server. */
  readonly names: readonly string[]
  /** Wall clock, for the validity of certificates. */
  readonly currentDate: () => Date
  /** Owners of a new Secret. An existing one keeps its own, such as the one from MetalLB's manifest. */
  readonly findOwners: FindOwners
}

/** `use` gets the first valid certificates, and new ones after each renewal. */
export function maintainCertificates(
  { cluster, clock, log: parentLog, signal }: ClusterDeps,
  { namespace, secret, names, currentDate, findOwners }: CertificateSecretOptions,
  use: (certificates: Certificates) => void,
): void {
  const log = parentLog.child({ secret })
  const restores = new RestoreBackoff(clock, () => log.warn('webhook-secret-overwritten'))
  const publish = sendChanges(use)

  const write = async (object: KubeObject | undefined, certificates: Certificates) => {
    const data = encodeCertificates(certificates)
    const type = { apiVersion: 'v1', kind: 'Secret' }
    if (object) {
      const otherData = object['data'] ?? {}
      await cluster.update(SECRETS, { ...object, ...type, data: { ...otherData, ...data } })
    } else {
      const metadata = { namespace, name: secret, ownerReferences: await findOwners() }
      await cluster.create(SECRETS, { ...type, metadata, data })
    }
  }

  /** Returns the time until the next check, in ms. */
  const reconcile = async (): Promise<number> => {
    const object = store.objects.get(`${namespace}/${secret}`)
    const stored = object && decodeCertificates(object)
    const renewal = stored ? checkRenewal(stored, names, currentDate()) : 'all'
    if (renewal === 'none') {
      if (stored) publish(stored)
      return CHECK_INTERVAL_MS
    }
    const waitMs = restores.waitMs(secret, renewal)
    if (waitMs > 0) return waitMs
    const renewed = await renewCertificates(log, renewal, stored, names, currentDate())
    try {
      await write(object, renewed)
    } catch (error) {
      // Another replica was faster: the watch delivers its Secret.
      if (hasStatus(error, 409)) return CHECK_INTERVAL_MS
      throw error
    }
    restores.written(secret, renewal)
    const reason = object ? `renewal: ${renewal}` : 'no secret'
    log.info('webhook-certificate-created', { reason, names })
    publish(renewed)
    return CHECK_INTERVAL_MS
  }

  const failureLog = new FailureLog(clock, log, 'webhook-secret-write-failed')
  const queue = new WorkQueue({ clock, failureLog, signal, keyField: 'secret' }, async () => {
    queue.addAfter(secret, await reconcile())
  })
  const scope = { namespace, fieldSelector: `metadata.name=${secret}` }
  const onChange = (_: Change, { synced }: Store) => {
    if (synced) queue.add(secret)
  }
  const store = cluster.watch(SECRETS, scope, onChange, signal)
}

/** The keys are those of MetalLB's rotator (cert-controller of Open Policy Agent). */
function decodeCertificates(object: KubeObject): Certificates | undefined {
  const data = (object['data'] ?? {}) as Readonly<Record<string, string>>
  const read = (key: string) => Buffer.from(data[key] ?? '', 'base64').toString()
  if (!data['ca.crt']) return undefined
  return {
    authority: { cert: read('ca.crt'), key: read('ca.key') },
    server: { cert: read('tls.crt'), key: read('tls.key') },
  }
}

function encodeCertificates({ authority, server }: Certificates): Readonly<Record<string, string>> {
  const encode = (text: string) => Buffer.from(text).toString('base64')
  return {
    'ca.crt': encode(authority.cert),
    'ca.key': encode(authority.key),
    'tls.crt': encode(server.cert),
    'tls.key': encode(server.key),
  }
}
