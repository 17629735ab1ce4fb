/**
 * Starts a controller and two speakers as processes, with a real API server, in a private network namespace
 * with another host on the segment. Writes their pods, which the kubelet would do, for service discovery.
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { ApiServer } from '../contract/api-server.ts'
import { binaries } from '../../support/lab/software/binaries.ts'
import { Daemons } from '../../support/lab/cluster/daemons.ts'
import { ensureLabPackages } from '../../../tools/host/packages.ts'
import { must, run } from '../../../tools/host/processes.ts'
import { reading } from '../../support/lab/timing/readings.ts'
import { until } from '../../support/lab/timing/until.ts'
import { enterPrivateNetwork } from './private-network.ts'
import { addNetworkNamespace } from '../../support/lab/network/network-namespace.ts'

export const ROOT = fileURLToPath(new URL('../../../', import.meta.url))
export const NAMESPACE = 'metallb-system'
const read = (path: string) => readFileSync(join(ROOT, path), 'utf8')

const SPEAKERS = [
  { node: 'w1', ip: '10.89.0.1', port: 9120, health: 17472 },
  { node: 'w2', ip: '10.89.0.2', port: 9121, health: 17473 },
] as const
const CONTROLLER = { node: 'w1', ip: '10.89.0.3', port: 9122, health: 17474 } as const
/** Address of the other host. */
const OTHER_HOST = '10.89.0.9'

export class Installation {
  readonly api: ApiServer
  readonly daemons: Daemons
  readonly folder: string
  readonly #otherHost: string

  private constructor(api: ApiServer, folder: string, otherHost: string) {
    this.api = api
    this.folder = folder
    this.daemons = new Daemons(folder)
    this.#otherHost = otherHost
  }

  static async start(): Promise<Installation> {
    // Downloads must finish before the process leaves the host network.
    await ensureLabPackages()
    await binaries()
    const otherHost = `bwhost-${process.pid}`
    await addNetworkNamespace(otherHost)
    enterPrivateNetwork()
    await must(['ip', 'link', 'set', 'lo', 'up'])
    const cable = ['type', 'veth', 'peer', 'name', 'eth0', 'netns', otherHost]
    await must(['ip', 'link', 'add', 'eth0', ...cable])
    for (const { ip } of [...SPEAKERS, CONTROLLER])
      await must(['ip', 'addr', 'add', `${ip}/24`, 'dev', 'eth0'])
    await must(['ip', 'link', 'set', 'eth0', 'up'])
    await must(['ip', '-n', otherHost, 'addr', 'add', `${OTHER_HOST}/24`, 'dev', 'eth0'])
    await must(['ip', '-n', otherHost, 'link', 'set', 'eth0', 'up'])
    // The API server needs a default route to choose its address.
    await must(['ip', 'route', 'add', 'default', 'via', OTHER_HOST])
    const api = await ApiServer.start()
    const folder = mkdtempSync(join(tmpdir(), 'bellwether-monitoring-'))
    const it = new Installation(api, folder, otherHost)
    await it.#install()
    return it
  }

  async #install(): Promise<void> {
    await this.api.apply(read('manifests/bellwether.yaml'))
    await until('the kinds to be served', () => this.api.kubectl('get', 'ipaddresspools', '-A'))
    await this.#start('controller', CONTROLLER, ['--webhook-mode=disabled'])
    for (const it of SPEAKERS) {
      await this.api.apply({ apiVersion: 'v1', kind: 'Node', metadata: { name: it.node } })
      const gossip = [`--ml-bindaddr=${it.ip}`, '--ml-labels=app=metallb,component=speaker']
      await this.#start('speaker', it, [`--node-name=${it.node}`, ...gossip])
    }
  }

  /** Creates the pod and starts its process. */
  async #start(
    component: 'controller' | 'speaker',
    { node, ip, port, health }: (typeof SPEAKERS)[number] | typeof CONTROLLER,
    flags: readonly string[],
  ): Promise<void> {
    const name = `${component}-${node}`
    const ports = [{ name: 'metricshttps', containerPort: port }]
    await this.api.apply({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name, namespace: NAMESPACE, labels: { app: 'metallb', component } },
      spec: {
        nodeName: node,
        serviceAccountName: component,
        hostNetwork: true,
        containers: [{ name: component, image: 'none', ports }],
      },
    })
    const status = { phase: 'Running', podIP: ip, podIPs: [{ ip }], hostIP: ip }
    const patch = ['--subresource=status', '--type=merge', '-p', JSON.stringify({ status })]
    await this.api.kubectl('patch', 'pod', name, '-n', NAMESPACE, ...patch)
    const argv = [process.execPath, join(ROOT, `src/${component}/main.ts`)]
    const common = [`--namespace=${NAMESPACE}`, `--pod-name=${name}`, `--port=${port}`]
    this.daemons.start(name, [...argv, ...common, `--health-probe-port=${health}`, ...flags], {
      KUBECONFIG: await this.api.kubeconfigOf(component, NAMESPACE),
    })
    await until(`${name} to be ready`, async () => {
      reading('its log', this.daemons.tail(name))
      if (this.daemons.pid(name) === undefined) throw new Error('it has ended')
      return (await fetch(`http://127.0.0.1:${health}/readyz`)).ok
    })
  }

  pool(name: string, addresses: readonly string[]): Promise<string> {
    const metadata = { name, namespace: NAMESPACE }
    return this.api.apply({
      apiVersion: 'metallb.io/v1beta1',
      kind: 'IPAddressPool',
      metadata,
      spec: { addresses },
    })
  }

  advertise(): Promise<string> {
    const metadata = { name: 'all', namespace: NAMESPACE }
    return this.api.apply({ apiVersion: 'metallb.io/v1beta1', kind: 'L2Advertisement', metadata })
  }

  /** Creates a Service with one endpoint. */
  async service(name: string): Promise<void> {
    await this.api.apply({
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name, namespace: 'default' },
      spec: { type: 'LoadBalancer', ports: [{ port: 80 }] },
    })
    await this.api.apply({
      apiVersion: 'discovery.k8s.io/v1',
      kind: 'EndpointSlice',
      metadata: {
        name: `${name}-1`,
        namespace: 'default',
        labels: { 'kubernetes.io/service-name': name },
      },
      addressType: 'IPv4',
      ports: [{ port: 80 }],
      endpoints: [{ addresses: ['10.1.0.1'], nodeName: 'w1', conditions: { ready: true } }],
    })
  }

  /** Sends an ARP request from the other host. `source` may be an address that it does not own. */
  async arping(target: string, source: string = OTHER_HOST): Promise<void> {
    const argv = ['arping', '-c', '1', '-w', '1', '-i', 'eth0', '-S', source, target]
    await run(['ip', 'netns', 'exec', this.#otherHost, ...argv])
  }

  async stop(): Promise<void> {
    for (const name of this.daemons.names()) await this.daemons.stop(name)
    await this.api.stop()
    await run(['ip', 'netns', 'del', this.#otherHost])
    rmSync(this.folder, { recursive: true })
  }
}
