/** Headers and connections for the API server, from client-node's KubeConfig. */
import { readFileSync } from 'node:fs'
import type { AgentOptions, RequestOptions } from 'node:https'
import type { KubeConfig } from '@kubernetes/client-node'
// The bundle contains only these parts of undici: tools/tree-shaking.ts.
import { Agent, ProxyAgent } from 'undici'
import type { Dispatcher } from 'undici'

/**
 * undici closes a connection whose ping has no answer when the next one is due. So a watch of a dead API server ends within 45 s,
 * as in client-go. The pings also keep load balancers from closing an idle connection, as kubeadm's HAProxy does after 35 s.
 */
const HTTP2 = { h2Options: { pingInterval: 22_500 } }

export interface Credentials {
  readonly headers: Readonly<Record<string, string | string[]>>
  /** Identifies the client certificate; '' without one. Connections keep the one with which they were opened. */
  readonly certificate: string
  readonly createDispatcher: () => Promise<Dispatcher>
}

export async function readCredentials(config: KubeConfig): Promise<Credentials> {
  const options: RequestOptions = {}
  await config.applyToHTTPSOptions(options)
  const { headers, auth, cert } = options
  const token = readTokenFile(config)
  const basic = Buffer.from(auth ?? '').toString('base64')
  return {
    headers: {
      ...(headers as Credentials['headers'] | undefined),
      ...(token !== '' && { Authorization: `Bearer ${token}` }),
      ...(basic !== '' && { Authorization: `Basic ${basic}` }),
    },
    certificate: String(cert ?? ''),
    createDispatcher: () => createDispatcher(config, options),
  }
}

/**
 * Returns the token of the service account, from a file in memory; '': client-node's applies. Its cache expires by the wall
 * clock, so it keeps an expired token after the date was set back.
 */
function readTokenFile(config: KubeConfig): string {
  const user = config.getCurrentUser()
  const provider = user?.authProvider as { config?: { tokenFile?: string } } | undefined
  const file = provider?.config?.tokenFile
  try {
    return file && !user?.token ? readFileSync(file, 'utf8').trim() : ''
  } catch {
    return ''
  }
}

async function createDispatcher(config: KubeConfig, options: RequestOptions): Promise<Dispatcher> {
  const tls = options as AgentOptions
  const { type, ...connection } = config.createDispatcherOptions(config.getCurrentCluster(), tls)
  // undici's HTTP/2 combines several values of a header, such as Impersonate-Group, to another value.
  const allowH2 = !Object.values(options.headers ?? {}).some((it) => Array.isArray(it))
  const merged = { ...connection, ...HTTP2, allowH2 }
  if (type === 'proxy') return new ProxyAgent(merged as ProxyAgent.Options)
  if (type !== 'socks') return new Agent(merged as Agent.Options)
  const { promise, resolve } = Promise.withResolvers<Dispatcher>()
  const context = { setHeaderParam: () => undefined, setDispatcher: resolve }
  type Context = Parameters<KubeConfig['applySecurityAuthentication']>[0]
  await config.applySecurityAuthentication(context as unknown as Context)
  return promise
}
