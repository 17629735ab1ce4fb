/** Entry point of the webhook thread. */
import { workerData } from 'node:worker_threads'
import { systemClock } from '../../adapters/process/clock.ts'
import { collectGarbage } from '../../adapters/process/garbage.ts'
import { connectToMain } from '../../adapters/process/main-port.ts'
import { PARSERS } from '../../core/admission/related-objects.ts'
import type {
  KnownObject,
  MainToWebhooks,
  WebhookThreadOptions,
  WebhooksToMain,
} from '../webhooks/messages.ts'
import { createReviewServer } from './review-server.ts'
import { createReviewer } from './reviewer.ts'

/** Time for the reviews that have begun when the thread stops. */
const LAST_REVIEW_MS = 1000

/** The first review parses this many objects of a kind. Further ones are parsed when they arrive. */
const MAX_UNPARSED = 50

const { port, toMain, log } = connectToMain<WebhooksToMain>()
const options = workerData as WebhookThreadOptions
const deps = { clock: systemClock, log }
const objects = new Map(options.kinds.map((kind) => [kind, new Map<string, unknown>()]))
const openElb = options.openelb ? await import('../../core/openelb/admit.ts') : undefined
const server = createReviewServer(options, {
  ...deps,
  handle: createReviewer({ ...deps, namespace: options.namespace, objects, openElb }),
  onListening: (port) => toMain({ kind: 'listening', port }),
})
const parsers = new Map<string, (object: unknown) => unknown>(Object.entries(PARSERS))

function store({ of, key, object }: KnownObject): void {
  const byKey = objects.get(of)
  if (object === undefined) return void byKey?.delete(key)
  if ((byKey?.set(key, object).size ?? 0) > MAX_UNPARSED) parsers.get(of)?.(object)
}

// Only now: later, the API server would wait for it.
collectGarbage()
port.on('message', (message: MainToWebhooks) => {
  switch (message.kind) {
    case 'object':
      return store(message)
    case 'certificate':
      return server.setCertificate(message.certificate)
    case 'stop':
      server.close()
      // The thread ends with its last connection. An API server keeps one that it has never used for 90 s.
      setTimeout(() => process.exit(), LAST_REVIEW_MS).unref()
      return port.close()
  }
})
