/** Connects to the cluster of the kubeconfig. */
import { existsSync } from 'node:fs'
import { homedir } from 'node:os'
import { delimiter, join } from 'node:path'
import { KubeConfig } from '@kubernetes/client-node'
import { KubeCluster } from '../adapters/kubernetes/cluster.ts'
import { DEFAULT_TIMEOUTS } from '../adapters/kubernetes/http.ts'
import { PodHttpClient } from '../adapters/kubernetes/pod-http-client.ts'
import { logTo } from '../ports/log.ts'
import type { Options } from './arguments.ts'
import { CliError, EXIT_UNAVAILABLE, EXIT_USAGE } from './exit-codes.ts'
import { readKubeconfig } from './kubeconfig/kubeconfig.ts'
import { findOtherFormats } from './kubeconfig/pem-files.ts'
import { UserConfig } from './kubeconfig/user-config.ts'

export interface Connection {
  readonly cluster: KubeCluster
  readonly podClient: PodHttpClient
  /** Namespace for Services without one, from the flag or the context; undefined: all. */
  readonly namespace: string | undefined
  readonly metallbNamespace: string
  readonly requestTimeoutMs: number
}

/** Longest delay of setTimeout. */
export const MAX_TIMEOUT_MS = 2 ** 31 - 1
/** Exists in a pod. */
const SERVICE_ACCOUNT_TOKEN = '/var/run/secrets/kubernetes.io/serviceaccount/token'

export function connect(options: Options): Connection {
  const config = loadKubeConfig(options)
  const server = config.getCurrentCluster()?.server
  if (!server) {
    const current = config.getCurrentContext()
    const message =
      current && config.getContextObject(current) === null
        ? `the current context "${current}" does not exist: choose another one with kubectl config use-context; ${listContexts(config)}`
        : 'no cluster is configured: set --kubeconfig or KUBECONFIG, and a context (--context, kubectl config use-context)'
    throw new CliError(EXIT_UNAVAILABLE, message)
  }
  const notPem = server.startsWith('https:') ? findOtherFormats(config) : []
  if (notPem.length > 0) throw new CliError(EXIT_UNAVAILABLE, notPem.join('\n'))
  const requestTimeoutMs = Math.min(options.requestTimeoutMs, MAX_TIMEOUT_MS)
  const timeouts = { ...DEFAULT_TIMEOUTS, responseMs: requestTimeoutMs }
  return {
    cluster: new KubeCluster(config, NO_LOG, timeouts, 'kubectl-bellwether'),
    podClient: new PodHttpClient(config),
    namespace: options.namespace ?? config.getContextObject(config.getCurrentContext())?.namespace,
    metallbNamespace: options.metallbNamespace,
    requestTimeoutMs,
  }
}

export function loadKubeConfig({ kubeconfig, context }: Options): KubeConfig {
  const config = readConfig(kubeconfig)
  if (context === undefined) return config
  if (config.getContextObject(context) === null) {
    const message = `there is no context "${context}"; ${listContexts(config)}`
    throw new CliError(EXIT_USAGE, message)
  }
  config.setCurrentContext(context)
  return config
}

const listContexts = (config: KubeConfig): string =>
  `existing contexts: ${
    config
      .getContexts()
      .map(({ name }) => name)
      .join(', ') || 'none'
  }`

/** Skips missing files, unless the flag names them. Without any, uses the service account in a pod. */
function readConfig(flag: string | undefined): KubeConfig {
  const listed = (process.env['KUBECONFIG'] ?? '').split(delimiter).filter((file) => file !== '')
  const files = listed.length > 0 ? listed : [join(homedir(), '.kube', 'config')]
  const existing = flag === undefined ? files.filter((file) => existsSync(file)) : [flag]
  try {
    if (existing.length > 0 || listed.length > 0 || !existsSync(SERVICE_ACCOUNT_TOKEN))
      return new UserConfig(readKubeconfig(existing))
    // Not `loadFromDefault`: it finds further kubeconfigs, and would run their commands unchecked.
    const config = new KubeConfig()
    config.loadFromCluster()
    return config
  } catch (error) {
    const message = error instanceof Error ? error.message : String(error)
    throw new CliError(EXIT_UNAVAILABLE, `cannot read the kubeconfig: ${message}`)
  }
}

/** The plugin reports errors itself. */
const NO_LOG = logTo(() => undefined)
