/**
 * Admission and conversion webhooks. All replicas serve them, not only the leader; they validate new objects
 * against the watched ones. Any pod can connect to them: a separate thread answers, so that no request delays the
 * renewal of the Lease.
 */
import { readChangedTlsKeyPair } from '../../adapters/http/secret-files.ts'
import type { SharedInformers } from '../../adapters/kubernetes/shared-informers.ts'
import type { TlsSettings } from '../../adapters/http/tls-settings.ts'
import type { TlsKeyPair } from '../../adapters/http/x509.ts'
import { watchFiles } from '../../adapters/process/watched-files.ts'
import type { ProgramDeps } from '../../ports/cluster-deps.ts'
import type { Log } from '../../ports/log.ts'
import type { FindOwners } from '../owner-references.ts'
import { OPENELB_CONFIGURATION, WEBHOOK_CONFIGURATION, startCaInjector } from './ca-injector.ts'
import { maintainCertificates } from './certificate-secret.ts'
import { ReviewedObjects } from './reviewed-objects.ts'
import { startWebhookThread } from './webhook-thread.ts'
import type { WebhookThread } from './webhook-thread.ts'

export interface WebhookOptions {
  /** 0: any free port. */
  readonly webhookPort: number
  readonly webhookHttp2: boolean
  readonly webhookTls: TlsSettings
  readonly namespace: string
  /** False: uses the certificate in `certDirectory` and does not inject its authority. */
  readonly certRotation: boolean
  readonly certDirectory: string
  readonly certServiceName: string
  readonly webhookSecret: string
  /** Also validates the kinds of OpenELB. */
  readonly openelb: boolean
}

export interface WebhookDeps extends ProgramDeps {
  /** Shared with the leader, so that each kind is watched once. */
  readonly informers: Pick<SharedInformers, 'watch'>
  readonly findOwners: FindOwners
  readonly options: WebhookOptions
}

export interface Webhooks {
  /** Returns undefined until the server has a certificate. */
  port(): number | undefined
  /** Returns why the webhooks are not ready; empty if they are. */
  notReady(): readonly string[]
}

/** Serves the webhooks until `signal` aborts. */
export function startWebhooks(deps: WebhookDeps, signal: AbortSignal): Webhooks {
  const { informers, clock, log, options, findOwners } = deps
  const { namespace, webhookSecret: secret, certServiceName, openelb } = options
  const objects = new ReviewedObjects({ informers, clock }, { namespace, openelb }, signal)
  const { webhookPort: port, webhookHttp2: http2, webhookTls: tls } = options
  const threadOptions = { port, http2, tls, namespace, openelb, kinds: objects.kinds }
  const thread = startWebhookThread(threadOptions, { clock, log, objects }, signal)
  if (options.certRotation) {
    const configurations = [WEBHOOK_CONFIGURATION, ...(openelb ? [OPENELB_CONFIGURATION] : [])]
    const setAuthority = startCaInjector({ ...deps, signal }, configurations)
    const host = `${certServiceName}.${namespace}.svc`
    const names = [host, `${host}.cluster.local`]
    const secretOptions = { namespace, secret, names, currentDate: () => new Date(), findOwners }
    maintainCertificates({ ...deps, signal }, secretOptions, ({ authority, server }) => {
      setAuthority(authority.cert)
      thread.setCertificate(server)
    })
  } else watchCertificateFiles(options.certDirectory, thread, log, signal)
  return {
    port: thread.port,
    notReady: () => [
      ...(objects.synced ? [] : ['objects for webhooks not listed yet']),
      ...(thread.port() === undefined ? ['webhooks not served yet'] : []),
    ],
  }
}

/** Uses the certificate in the directory, and each new version of it, until `signal` aborts. */
function watchCertificateFiles(
  directory: string,
  thread: WebhookThread,
  log: Log,
  signal: AbortSignal,
): void {
  const watcher = watchFiles<TlsKeyPair | undefined>({
    directory,
    current: undefined,
    read: (current) => ({ changed: readChangedTlsKeyPair(directory, current) }),
    use: (certificate) => {
      if (certificate) thread.setCertificate(certificate)
    },
    onProblem: (message, isNew) => {
      if (isNew) log.error('webhook-certificate-read-failed', { directory, message })
    },
    onWatchFailed: (error) => log.warn('webhook-certificate-watch-failed', { directory, error }),
  })
  signal.addEventListener('abort', () => watcher.close(), { once: true })
}
