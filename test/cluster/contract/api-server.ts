/** Real kube-apiserver and etcd on the loopback interface, without nodes and controllers. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { KubeConfig } from '@kubernetes/client-node'
import { KubeCluster } from '../../../src/adapters/kubernetes/cluster.ts'
import { DEFAULT_TIMEOUTS } from '../../../src/adapters/kubernetes/http.ts'
import type { KubeObject, ListOptions, ObjectRef, Resource } from '../../../src/ports/cluster.ts'
import type { Log } from '../../../src/ports/log.ts'
import { ApiReader } from '../../support/lab/product/api-reader.ts'
import { binaries } from '../../support/lab/software/binaries.ts'
import type { Binaries } from '../../support/lab/software/binaries.ts'
import { Daemons } from '../../support/lab/cluster/daemons.ts'
import { freePorts } from '../../support/lab/network/free-ports.ts'
import { Pki } from '../../support/lab/cluster/pki.ts'
import { must } from '../../../tools/host/processes.ts'
import { reading } from '../../support/lab/timing/readings.ts'
import { until } from '../../support/lab/timing/until.ts'

/** Longer than the API server's own limit of a minute: a busy machine misses the timeout of the product. */
const TIMEOUTS = { ...DEFAULT_TIMEOUTS, responseMs: 120_000 }

/** A client whose answers are readings, so that a wait that fails prints the objects. */
class RecordedCluster extends KubeCluster {
  override async get(resource: Resource, ref: ObjectRef): Promise<KubeObject> {
    return reading(`${resource.kind} ${ref.name}`, await super.get(resource, ref))
  }

  override async list(resource: Resource, options: ListOptions): Promise<KubeObject[]> {
    const source = `${resource.plural} ${JSON.stringify(options)}`
    return reading(source, await super.list(resource, options))
  }
}

export class ApiServer {
  readonly kubeconfig: string
  /** Path of the server certificate for 127.0.0.1. */
  readonly certificate: string
  readonly certificateKey: string
  readonly etcdUrl: string
  readonly #binaries: Binaries
  readonly #daemons: Daemons
  readonly #folder: string
  readonly #etcdArgv: readonly string[]
  readonly #argv: readonly string[]

  private constructor(
    folder: string,
    parts: { binaries: Binaries; daemons: Daemons; pki: Pki; etcdUrl: string },
    etcdArgv: readonly string[],
    argv: readonly string[],
  ) {
    this.#folder = folder
    this.certificate = parts.pki.cert('apiserver')
    this.certificateKey = parts.pki.key('apiserver')
    this.kubeconfig = join(folder, 'kubeconfig')
    this.etcdUrl = parts.etcdUrl
    this.#binaries = parts.binaries
    this.#daemons = parts.daemons
    this.#etcdArgv = etcdArgv
    this.#argv = argv
    process.once('exit', this.#kill)
  }

  /** For a server that no hook has stopped. */
  readonly #kill = (): void => {
    for (const name of this.#daemons.names()) void this.#daemons.stop(name)
    rmSync(this.#folder, { recursive: true, maxRetries: 5 })
  }

  /** `flags`: additional flags of kube-apiserver. */
  static async start(...flags: readonly string[]): Promise<ApiServer> {
    const folder = mkdtempSync(join(tmpdir(), 'bellwether-api-'))
    const pki = new Pki(join(folder, 'pki'))
    const parts = { binaries: await binaries(), daemons: new Daemons(folder), pki }
    await pki.createAuthority()
    await pki.issue('admin', 'admin', 'system:masters')
    // The second one is this host as virtual machines see it.
    const names = 'IP:127.0.0.1,IP:10.0.2.2'
    await pki.issue('apiserver', 'kube-apiserver', 'kubernetes', names)
    const [apiPort, etcdPort, peerPort] = await freePorts(3)
    pki.writeKubeconfig(join(folder, 'kubeconfig'), 'admin', `https://127.0.0.1:${apiPort}`)
    const etcd = `http://127.0.0.1:${etcdPort}`
    const etcdArgv = [
      parts.binaries.etcd,
      `--data-dir=${join(folder, 'etcd')}`,
      '--unsafe-no-fsync=true',
      `--listen-client-urls=${etcd}`,
      `--advertise-client-urls=${etcd}`,
      `--listen-peer-urls=http://127.0.0.1:${peerPort}`,
      '--log-level=error',
    ]
    parts.daemons.start('etcd', etcdArgv)
    const server = new ApiServer(folder, { ...parts, etcdUrl: etcd }, etcdArgv, [
      parts.binaries['kube-apiserver'],
      `--etcd-servers=${etcd}`,
      `--secure-port=${apiPort}`,
      '--bind-address=127.0.0.1',
      // It would advertise the address of the default route, which a host may lack. Endpoints must not be on loopback.
      '--advertise-address=127.0.0.1',
      '--endpoint-reconciler-type=none',
      `--client-ca-file=${pki.cert('ca')}`,
      `--tls-cert-file=${pki.cert('apiserver')}`,
      `--tls-private-key-file=${pki.key('apiserver')}`,
      `--cert-dir=${pki.folder}`,
      '--service-account-issuer=https://kubernetes.default.svc',
      `--service-account-key-file=${pki.key('sa')}`,
      `--service-account-signing-key-file=${pki.key('sa')}`,
      '--service-cluster-ip-range=10.96.0.0/16,fd00:96::/112',
      '--authorization-mode=RBAC',
      '--allow-privileged=true',
      // As on OpenShift: a change of an object's owners needs the verb `delete`.
      '--enable-admission-plugins=OwnerReferencesPermissionEnforcement',
      ...flags,
    ])
    await server.resume()
    return server
  }

  /** Starts the API server, also after `pause`. Resolves when it is ready. */
  async resume(): Promise<void> {
    this.#daemons.start('apiserver', this.#argv)
    const reader = new ApiReader(this.kubeconfig)
    await until(
      'a ready API server',
      async () => {
        for (const name of ['etcd', 'apiserver'])
          reading(`the log of ${name}`, this.#daemons.tail(name))
        if (this.#daemons.pid('apiserver') === undefined) throw new Error('it has ended')
        await reader.get('/api/v1/namespaces/default')
        return reader.isReady()
      },
      { timeoutMs: 180_000 },
    )
  }

  /** Stops the API server and keeps its data. */
  pause(): Promise<void> {
    return this.#daemons.stop('apiserver')
  }

  /** Restarts etcd and the API server. `change` gets the folder with the data while they are stopped. */
  async restart(change: (data: string) => void): Promise<void> {
    await this.#daemons.stop('apiserver')
    await this.#daemons.stop('etcd')
    change(join(this.#folder, 'etcd'))
    this.#daemons.start('etcd', this.#etcdArgv)
    await this.resume()
  }

  async stop(): Promise<void> {
    await this.#daemons.stop('apiserver')
    await this.#daemons.stop('etcd')
    process.off('exit', this.#kill)
    rmSync(this.#folder, { recursive: true })
  }

  kubectl(...args: string[]): Promise<string> {
    return must([this.#binaries.kubectl, '--kubeconfig', this.kubeconfig, ...args])
  }

  /** `input`: standard input. */
  kubectlWith(input: string, ...args: string[]): Promise<string> {
    return must([this.#binaries.kubectl, '--kubeconfig', this.kubeconfig, ...args], { input })
  }

  apply(manifest: string | object): Promise<string> {
    const input = typeof manifest === 'string' ? manifest : JSON.stringify(manifest)
    return this.kubectlWith(input, 'apply', '-f', '-')
  }

  /** Connects as the administrator. */
  connect(log: Log): KubeCluster {
    const config = new KubeConfig()
    config.loadFromFile(this.kubeconfig)
    return new RecordedCluster(config, log, TIMEOUTS)
  }

  /** Connects with a bearer token. */
  connectAs(token: string, log: Log): KubeCluster {
    return new RecordedCluster(this.configOf(token), log, TIMEOUTS)
  }

  /** Writes a kubeconfig for a service account. Returns its path. */
  async kubeconfigOf(name: string, namespace: string): Promise<string> {
    const token = await this.kubectl('create', 'token', name, '-n', namespace)
    const path = join(this.#folder, `kubeconfig-${namespace}-${name}`)
    writeFileSync(path, this.configOf(token.trim()).exportConfig())
    return path
  }

  configOf(token: string): KubeConfig {
    const config = new KubeConfig()
    config.loadFromFile(this.kubeconfig)
    const [cluster] = config.clusters
    if (!cluster) throw new Error('a kubeconfig without cluster')
    config.loadFromClusterAndUser(cluster, { name: 'bearer', token })
    return config
  }
}
