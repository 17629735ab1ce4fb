/**
 * Metrics endpoint, on MetalLB's port and with its flags: HTTPS with authorization by the API server, or
 * plain HTTP without.
 */
import type { Server } from 'node:http'
import { hostname } from 'node:os'
import type { Clock } from '../ports/clock.ts'
import type { Cluster } from '../ports/cluster.ts'
import type { Log } from '../ports/log.ts'
import { createCertificate } from './http/certificate-signer.ts'
import { FailureLog } from './process/failure-log.ts'
import { serveHttp } from './http/http-server.ts'
import type { Routes } from './http/http-server.ts'
import { RequestAuthorizer } from './kubernetes/request-authorizer.ts'
import { readChangedTlsKeyPair, readTlsKeyPair } from './http/secret-files.ts'
import type { TlsSettings } from './http/tls-settings.ts'
import type { TlsKeyPair } from './http/x509.ts'
import { retry } from './process/retry.ts'
import { watchFiles } from './process/watched-files.ts'

/** Longer than any process runs: the certificate is made at each start. */
const SELF_SIGNED_DAYS = 3650

export interface MetricsOptions {
  /** 0: no metrics endpoint. */
  readonly port: number
  /** False: plain HTTP without authorization. */
  readonly secure: boolean
  /** Contains `tls.crt` and `tls.key`, reloaded when they change; '': self-signed certificate. */
  readonly certificateDirectory: string
  readonly tls: TlsSettings
}

export interface MetricsServerDeps {
  readonly cluster: Pick<Cluster, 'create'>
  readonly clock: Clock
  readonly log: Log
  readonly options: MetricsOptions
}

interface Closable {
  close(): void
}

/** Resolves after the first attempt. After a failure, the program runs without metrics until a retry succeeds. */
export async function serveMetrics(deps: MetricsServerDeps, routes: Routes): Promise<Closable> {
  const { clock, log } = deps
  const { port } = deps.options
  if (port === 0) return { close: () => undefined }
  const closed = new AbortController()
  const start = async () => {
    const server = await serve(deps, routes)
    if (closed.signal.aborted) return server.close()
    closed.signal.addEventListener('abort', () => server.close(), { once: true })
    log.info('metrics-server-started', { port })
  }
  await new Promise<void>((resolve) => {
    void retry(clock, closed.signal, start, (error, retryMs) => {
      const remedy = findRemedy(error, deps.options)
      log.error('metrics-server-failed', { port, error, remedy, retryMs })
      resolve()
    }).then(resolve)
  })
  return { close: () => closed.abort() }
}

function findRemedy(error: unknown, { certificateDirectory }: MetricsOptions): string {
  const { syscall } = error as NodeJS.ErrnoException
  if (syscall === 'listen') return 'free the port, or choose another --port'
  return certificateDirectory === ''
    ? 'check the limits of the pod, or provide a certificate by --metrics-cert-dir'
    : 'check the files in --metrics-cert-dir'
}

async function serve(deps: MetricsServerDeps, routes: Routes): Promise<Closable> {
  const { cluster, clock, log, options } = deps
  const { port, secure, certificateDirectory: directory, tls } = options
  if (!secure) return closable(await serveHttp({ address: '', port, routes }))
  const authorizer = new RequestAuthorizer(cluster, clock, log)
  const certificate =
    directory === ''
      ? await createCertificate(
          log,
          'newSelfSignedCertificate',
          hostname(),
          new Date(),
          SELF_SIGNED_DAYS,
        )
      : readTlsKeyPair(directory)
  const server = await serveHttp({
    address: '',
    port,
    routes,
    tls: { ...tls, ...certificate },
    authorize: (request) => authorizer.authorize(request),
  })
  if (directory === '') return closable(server)
  const setCertificate = (changed: TlsKeyPair) => server.setSecureContext({ ...tls, ...changed })
  return closable(server, watchCertificate(deps, certificate, setCertificate))
}

/** Reloads the certificate when its files change; after an error the previous one stays in use. */
function watchCertificate(
  { clock, log, options }: MetricsServerDeps,
  initial: TlsKeyPair,
  setCertificate: (certificate: TlsKeyPair) => void,
): Closable {
  const directory = options.certificateDirectory
  const failureLog = new FailureLog(clock, log, 'metrics-certificate-read-failed')
  return watchFiles({
    directory,
    current: initial,
    read: (current) => {
      const changed = readChangedTlsKeyPair(directory, current)
      failureLog.recovered()
      return { changed }
    },
    use: (certificate) => {
      setCertificate(certificate)
      log.info('metrics-certificate-reloaded', { directory })
    },
    onProblem: (problem) =>
      failureLog.failed({
        directory,
        error: { message: problem },
        fallback: 'previous certificate',
      }),
    onWatchFailed: (error) =>
      log.warn('metrics-certificate-watch-failed', { error, fallback: 'polling' }),
  })
}

function closable(server: Server, watch?: Closable): Closable {
  return {
    close() {
      watch?.close()
      server.close()
      server.closeAllConnections()
    },
  }
}
