/** client-node's KubeConfig with the credentials of a kubeconfig by the rules of client-go. */
import { readFileSync } from 'node:fs'
import type { RequestOptions } from 'node:https'
import { KubeConfig } from '@kubernetes/client-node'
import { ApiError } from '../../ports/cluster.ts'
import { findProxy } from './environment-proxy.ts'
import { execLogin } from './exec-login.ts'
import type { ExecCredential } from './exec-login.ts'
import type { ClusterEntry, Kubeconfig, UserEntry } from './kubeconfig.ts'

/** Logs in again before a credential expires: requests use it for up to a minute. */
const MIN_VALIDITY_MS = 60_000

export class UserConfig extends KubeConfig {
  readonly #kubeconfig: Kubeconfig
  /** Result of the login command in the kubeconfig. */
  #login: Promise<ExecCredential> | undefined
  #loginExpiresAt = Infinity

  constructor(kubeconfig: Kubeconfig) {
    super()
    this.#kubeconfig = kubeconfig
    const { clusters, users, contexts, currentContext } = kubeconfig
    this.loadFromOptions({
      clusters: [...clusters].map(([name, it]) => toCluster(name, it)),
      users: [...users].map(([name, it]) => toUser(name, it)),
      contexts: [...contexts].map(([name, it]) => ({ ...it, name })),
      currentContext,
    })
  }

  override async applyToHTTPSOptions(options: RequestOptions): Promise<void> {
    const user = this.getCurrentUser()
    const entry = this.#kubeconfig.users.get(user?.name ?? '')
    checkProvider(entry?.['auth-provider'])
    if (user && entry?.exec) Object.assign(user, toCredentials(await this.#loginOnce(entry.exec)))
    await super.applyToHTTPSOptions(options)
    options.headers = { ...(options.headers as object), ...(entry && impersonation(entry)) }
  }

  /** Returns the same login to all requests. */
  #loginOnce(exec: NonNullable<UserEntry['exec']>): Promise<ExecCredential> {
    if (this.#loginExpiresAt < Date.now() + MIN_VALIDITY_MS) this.#login = undefined
    this.#login ??= execLogin(exec, this.#clusterInfo()).then((credential) => {
      this.#loginExpiresAt = Date.parse(credential.expirationTimestamp ?? '') || Infinity
      return credential
    })
    return this.#login
  }

  /** Returns `spec.cluster` of an ExecCredential: some login commands need it. */
  #clusterInfo(): object {
    const entry = this.#kubeconfig.clusters.get(this.getCurrentCluster()?.name ?? '')
    if (!entry) return {}
    const { 'certificate-authority': file, extensions, ...cluster } = entry
    const data = cluster['certificate-authority-data'] ?? (file && readFileSync(file, 'base64'))
    const config = extensions.find(({ name }) => name === 'client.authentication.k8s.io/exec')
    return { ...cluster, 'certificate-authority-data': data, config: config?.extension }
  }
}

/** kubectl has only `oidc`. client-node would run the commands of `gcp` and `azure`, and `config.exec` of any provider. */
function checkProvider(provider: UserEntry['auth-provider']): void {
  if (!provider || (provider.name === 'oidc' && !provider.config?.['exec'])) return
  const message = `the auth-provider ${provider.name} of the kubeconfig is not supported in this form: replace it with a login command (exec)`
  throw new ApiError(401, 'LoginFailed', message)
}

/** Data takes precedence over files. */
const toCluster = (name: string, it: ClusterEntry) => ({
  name,
  server: it.server ?? '',
  caData: it['certificate-authority-data'],
  caFile: it['certificate-authority-data'] ? undefined : it['certificate-authority'],
  // client-node refuses HTTP otherwise.
  skipTLSVerify: it['insecure-skip-tls-verify'] || it.server?.startsWith('http:') === true,
  tlsServerName: it['tls-server-name'],
  proxyUrl: it['proxy-url'] ?? (it.server && findProxy(it.server, process.env)),
})

const toUser = (name: string, it: UserEntry) => ({
  name,
  certData: it['client-certificate-data'],
  certFile: it['client-certificate-data'] ? undefined : it['client-certificate'],
  keyData: it['client-key-data'],
  keyFile: it['client-key-data'] ? undefined : it['client-key'],
  ...(it.tokenFile
    ? { authProvider: { name: 'tokenFile', config: { tokenFile: it.tokenFile } } }
    : { authProvider: it['auth-provider'], token: it.token }),
  username: it.username,
  password: it.password,
  impersonateUser: it.as,
})

function toCredentials({ token, clientCertificateData, clientKeyData }: ExecCredential): object {
  const encode = (pem: string) => Buffer.from(pem).toString('base64')
  return {
    ...(token !== undefined && { token }),
    ...(clientCertificateData !== undefined && { certData: encode(clientCertificateData) }),
    ...(clientKeyData !== undefined && { keyData: encode(clientKeyData) }),
  }
}

const impersonation = (it: UserEntry): RequestOptions['headers'] => ({
  ...(it['as-uid'] !== undefined && { 'Impersonate-Uid': it['as-uid'] }),
  ...(it['as-groups'].length > 0 && { 'Impersonate-Group': it['as-groups'] }),
  ...Object.fromEntries(
    Object.entries(it['as-user-extra']).map(([key, values]) => [
      `Impersonate-Extra-${encodeURIComponent(key)}`,
      values,
    ]),
  ),
})
