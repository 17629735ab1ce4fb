/** HTTPS server of the webhooks. It starts with the first certificate and replaces it without a restart. */
import { serveJson } from '../../adapters/http/json-server.ts'
import type { JsonServer, JsonServerOptions } from '../../adapters/http/json-server.ts'
import type { TlsKeyPair } from '../../adapters/http/x509.ts'
import { CONVERT_PATH, OPENELB_PATH, VALIDATING_PATHS } from '../../core/admission/review.ts'
import type { Clock } from '../../ports/clock.ts'
import type { Log } from '../../ports/log.ts'
import type { WebhookThreadOptions } from '../webhooks/messages.ts'

const MIB = 1024 * 1024
/** A review contains at most two objects. The API server stores objects of up to 1.5 MiB. */
const REVIEW_LIMITS = { bytes: 4 * MIB, values: 50_000 }
/** A conversion contains all BGPPeers, and only reads their specs. */
const CONVERSION_LIMITS = { bytes: 8 * MIB, values: 200_000 }

const LIMITS = new Map([
  [CONVERT_PATH, CONVERSION_LIMITS],
  ...[...Object.keys(VALIDATING_PATHS), OPENELB_PATH].map((path) => [path, REVIEW_LIMITS] as const),
])

/** For example until another program has released the port. */
const RETRY_MS = 30_000

export interface ReviewServerDeps {
  readonly clock: Clock
  readonly log: Log
  readonly handle: JsonServerOptions['handle']
  readonly onListening: (port: number) => void
}

export function createReviewServer(
  { port, http2, tls }: WebhookThreadOptions,
  { clock, log, handle, onListening }: ReviewServerDeps,
): Pick<JsonServer, 'setCertificate' | 'close'> {
  let latest: TlsKeyPair | undefined
  let server: Promise<JsonServer> | undefined
  let isClosed = false

  const withServer = (action: (server: JsonServer) => void) =>
    void server
      ?.then(action)
      .catch((error: unknown) => log.error('webhook-server-failed', { port, error }))

  const start = () => {
    if (server || isClosed || !latest) return
    server = serveJson({ port, certificate: latest, tls, http2, limits: LIMITS, handle })
    server.catch(() => {
      server = undefined
      clock.after(RETRY_MS, start)
    })
    withServer((it) => {
      log.info('webhook-server-started', { port: it.port })
      if (!isClosed) onListening(it.port)
    })
  }

  return {
    // If the new certificate is invalid, the previous one stays in use.
    setCertificate(certificate) {
      latest = certificate
      withServer((it) => it.setCertificate(certificate))
      start()
    },
    close() {
      isClosed = true
      withServer((it) => it.close())
    },
  }
}
