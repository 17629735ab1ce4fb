/** Reads objects from a lab's API server over one connection. kubectl takes 0.1 s of processor time for each call. */
import { readFileSync } from 'node:fs'
import { Agent, get } from 'node:https'
import type { IncomingMessage } from 'node:http'
import { json, text } from 'node:stream/consumers'
import type { Kubeconfig } from '../cluster/pki.ts'
import { reading } from '../timing/readings.ts'

export class ApiReader {
  readonly #server: string
  readonly #agent: Agent

  constructor(kubeconfig: string) {
    const config = JSON.parse(readFileSync(kubeconfig, 'utf8')) as Kubeconfig
    const [[{ cluster }], [{ user }]] = [config.clusters, config.users]
    const decode = (data: string) => Buffer.from(data, 'base64')
    this.#server = cluster.server
    this.#agent = new Agent({
      keepAlive: true,
      ca: decode(cluster['certificate-authority-data']),
      cert: decode(user['client-certificate-data']),
      key: decode(user['client-key-data']),
    })
  }

  /** `path`: of an object or a list, such as `/api/v1/nodes`. */
  async get<T>(path: string): Promise<T> {
    const response = await this.#request(path)
    const body = await json(response)
    if (response.statusCode === 200) return reading(`GET ${path}`, body as T)
    throw new Error(`GET ${path}: ${(body as { message?: string }).message}`)
  }

  async isReady(): Promise<boolean> {
    return reading('GET /readyz', await text(await this.#request('/readyz'))) === 'ok'
  }

  #request(path: string): Promise<IncomingMessage> {
    return new Promise<IncomingMessage>((resolve, reject) => {
      const options = { agent: this.#agent, timeout: 30_000 }
      const request = get(`${this.#server}${path}`, options, resolve)
      request.on('error', reject)
      request.on('timeout', () => request.destroy(new Error(`no response to GET ${path}`)))
    })
  }
}
