/** Runs the webhook thread, and starts it again after a failure. */
import type { TlsKeyPair } from '../../adapters/http/x509.ts'
import { WorkerThread } from '../../adapters/process/worker-thread.ts'
import type { Clock } from '../../ports/clock.ts'
import type { Log } from '../../ports/log.ts'
import type { MainToWebhooks, WebhookThreadOptions, WebhooksToMain } from './messages.ts'
import type { ReviewedObjects } from './reviewed-objects.ts'

const RESTART_MS = 5000
/**
 * The thread ends when it needs more, the controller goes on. The limits of
 * webhook-thread/review-server.ts keep it far below, except for buffers, which do not count here.
 */
const MEMORY = { maxOldGenerationSizeMb: 192, maxYoungGenerationSizeMb: 16 }

export interface WebhookThreadDeps {
  readonly clock: Clock
  readonly log: Log
  readonly objects: ReviewedObjects
}

export interface WebhookThread {
  /** Returns undefined while the webhooks are not served. */
  port(this: void): number | undefined
  setCertificate(certificate: TlsKeyPair): void
}

/** `signal` ends the thread. */
export function startWebhookThread(
  workerData: WebhookThreadOptions,
  { clock, log, objects }: WebhookThreadDeps,
  signal: AbortSignal,
): WebhookThread {
  let worker: WorkerThread<MainToWebhooks, WebhooksToMain> | undefined
  let certificate: TlsKeyPair | undefined
  let port: number | undefined

  function start(): void {
    if (signal.aborted) return
    worker = new WorkerThread('webhook-thread', import.meta.url, {
      workerData,
      resourceLimits: MEMORY,
    })
    worker.onMessage((message) => {
      if (message.kind === 'listening') port = message.port
      else log[message.level](message.event, message.fields)
    })
    worker.exited.catch(onExit)
    for (const object of objects.list()) worker.send({ kind: 'object', ...object })
    if (certificate) worker.send({ kind: 'certificate', certificate })
  }

  function onExit(error: unknown): void {
    worker = port = undefined
    if (signal.aborted) return
    log.error('webhook-thread-failed', { error, restartMs: RESTART_MS })
    clock.after(RESTART_MS, start)
  }

  objects.onChange = (object) => worker?.send({ kind: 'object', ...object })
  signal.addEventListener('abort', () => worker?.send({ kind: 'stop' }), { once: true })
  start()
  return {
    port: () => port,
    setCertificate(next) {
      if (next.cert === certificate?.cert && next.key === certificate.key) return
      certificate = next
      worker?.send({ kind: 'certificate', certificate })
    },
  }
}
