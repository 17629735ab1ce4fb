/**
 * Creates certificates (x509.ts) in a child process. The X.509 library takes 20 MiB, which would stay in use
 * after a task that runs about once a year. If the process fails, a thread does the same work.
 */
import { execFile } from 'node:child_process'
import type { ExecFileException } from 'node:child_process'
import { once } from 'node:events'
import { text } from 'node:stream/consumers'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { serialize } from 'node:v8'
import { Worker } from 'node:worker_threads'
import type { Log } from '../../ports/log.ts'
import type * as x509 from './x509.ts'
import type { TlsKeyPair } from './x509.ts'

/** Long: a busy machine starts processes late. */
const TIMEOUT_MS = 30_000

type X509 = typeof x509

export interface SigningRequest {
  readonly method: keyof X509
  readonly options: readonly unknown[]
}

/** Calls a function of x509.ts. */
export async function createCertificate<Method extends keyof X509>(
  log: Log,
  method: Method,
  ...options: Parameters<X509[Method]>
): Promise<TlsKeyPair> {
  const request = serialize({ method, options } satisfies SigningRequest)
  const name = `./certificate-signer-process.${import.meta.url.endsWith('.ts') ? 'ts' : 'js'}`
  const entry = fileURLToPath(new URL(name, import.meta.url))
  const output = await runProcess(entry, request).catch((error: unknown) => {
    // The signal of the OOM killer. With a thread, it could hit the whole program.
    if ((error as ExecFileException).signal === 'SIGKILL') throw error
    log.warn('certificate-process-failed', { error, fallback: 'thread' })
    return runThread(entry, request)
  })
  return JSON.parse(output) as TlsKeyPair
}

async function runProcess(entry: string, request: Buffer): Promise<string> {
  const running = promisify(execFile)(process.execPath, [entry], { timeout: TIMEOUT_MS })
  const { stdin, stdout, stderr } = running.child
  // The pipes are UNIX sockets, which AppArmor may deny. `running` rejects with the cause.
  for (const pipe of [stdin, stdout, stderr]) pipe?.on('error', () => undefined)
  // By standard input: the request contains a key, and every user of the node can read arguments.
  stdin?.end(request)
  const { stdout: output } = await running
  if (output === '') throw new Error('the output of the process did not arrive')
  return output
}

async function runThread(entry: string, request: Buffer): Promise<string> {
  const worker = new Worker(entry, { stdin: true, stdout: true })
  worker.stdin?.end(request)
  const [output] = await Promise.all([text(worker.stdout), once(worker, 'exit')])
  return output
}
