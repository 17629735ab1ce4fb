/** Entry point of the webhook thread. */
import { parentPort, workerData } from 'node:worker_threads'
import { systemClock } from '../../adapters/process/clock.ts'
import { createPortLog } from '../../adapters/process/port-log.ts'
import type { MainToWebhooks, WebhookThreadOptions, WebhooksToMain } from '../webhooks/messages.ts'
import { createReviewServer } from './review-server.ts'
import { createReviewer } from './reviewer.ts'

if (!parentPort) throw new Error('the webhook thread must be started by the controller')
const port = parentPort
const toMain = (message: WebhooksToMain) => port.postMessage(message)

const options = workerData as WebhookThreadOptions
const deps = { clock: systemClock, log: createPortLog(toMain) }
const objects = new Map(options.kinds.map((kind) => [kind, new Map<string, unknown>()]))
const openElb = options.openelb ? await import('../../core/openelb/admit.ts') : undefined
const server = createReviewServer(options, {
  ...deps,
  handle: createReviewer({ ...deps, namespace: options.namespace, objects, openElb }),
  onListening: (port) => toMain({ kind: 'listening', port }),
})
port.on('message', (message: MainToWebhooks) => {
  switch (message.kind) {
    case 'object':
      if (message.object === undefined) return void objects.get(message.of)?.delete(message.key)
      return void objects.get(message.of)?.set(message.key, message.object)
    case 'certificate':
      return server.setCertificate(message.certificate)
    case 'stop':
      server.close()
      // The thread ends with its last connection.
      return port.close()
  }
})
