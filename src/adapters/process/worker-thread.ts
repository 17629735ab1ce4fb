/** Worker thread with typed messages. */
import { once } from 'node:events'
import { Worker } from 'node:worker_threads'
import type { WorkerOptions } from 'node:worker_threads'

export class WorkerThread<ToThread, FromThread> {
  /** Rejects when the thread fails or exits, or cannot start: for example at the limit of processes of the pod. */
  readonly exited: Promise<never>
  readonly #worker: Worker | undefined

  /**
   * `name`: folder of the thread, beside the one of the module `importer`. In the image, it is a file beside the program
   * (tools/bundle.ts).
   */
  constructor(name: string, importer: string, options: WorkerOptions) {
    const entry = importer.endsWith('.ts') ? `../${name}/main.ts` : `./${name}.js`
    try {
      this.#worker = new Worker(new URL(entry, importer), options)
      this.exited = once(this.#worker, 'exit').then(([code]) => {
        throw new Error(`the ${name} exited with code ${String(code)}`)
      })
    } catch (error) {
      this.exited = Promise.reject(error instanceof Error ? error : new Error(String(error)))
    }
    this.exited.catch(() => undefined)
  }

  send(message: ToThread): void {
    this.#worker?.postMessage(message)
  }

  onMessage(receive: (message: FromThread) => void): void {
    this.#worker?.on('message', receive)
  }

  /** Returns the next message. Rejects if the thread exits first. */
  next(): Promise<FromThread> {
    const message = new Promise<FromThread>((resolve) => this.#worker?.once('message', resolve))
    return Promise.race([message, this.exited])
  }

  async terminate(): Promise<void> {
    await this.#worker?.terminate()
  }
}
