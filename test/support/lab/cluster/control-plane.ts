/**
 * Starts etcd, API server, controller manager and scheduler in the host `cp`, and a second API server and controller
 * manager on a worker if the lab has that option.
 */
import { join } from 'node:path'
import { ApiReader } from '../product/api-reader.ts'
import { prepareAudit } from './audit.ts'
import type { LabContext } from './context.ts'
import { must } from '../../../../tools/host/processes.ts'
import { CONTROL_PLANE, SERVICE_CIDRS, inHost, ipv4 } from '../network/topology.ts'
import type { Host } from '../network/topology.ts'
import { reading } from '../timing/readings.ts'
import { until } from '../timing/until.ts'

export const API_PORT = 6443

/** Returns the hosts with an API server and a controller manager. */
export const controlPlanes = ({ nodes, secondControlPlane }: LabContext): Host[] => [
  CONTROL_PLANE,
  ...(secondControlPlane ? nodes.slice(-1) : []),
]

/** Returns the name of a process of the control plane: `apiserver`, or `apiserver-w3`. */
const processOn = (host: Host, name: string): string =>
  host === CONTROL_PLANE ? name : `${name}-${host.name}`

/** Address of the Service `kubernetes`: the first one of the Services' network. */
const API_SERVICE = '10.96.0.1'

/** Issues the certificates of the control plane and of the administrator. */
export async function issueCertificates(lab: LabContext): Promise<void> {
  const { pki } = lab
  const ips = [...controlPlanes(lab).map(ipv4), API_SERVICE, '127.0.0.1']
  const addresses = ips.map((ip) => `IP:${ip}`)
  const names = ['kubernetes.default.svc', 'localhost'].map((name) => `DNS:${name}`)
  await Promise.all([
    pki.issue('admin', 'admin', 'system:masters'),
    pki.issue('apiserver', 'kube-apiserver', 'kubernetes', [...addresses, ...names].join(',')),
    pki.issue('kcm', 'system:kube-controller-manager', 'system:kube-controller-manager'),
    pki.issue('scheduler', 'system:kube-scheduler', 'system:kube-scheduler'),
    pki.issue('proxy', 'system:kube-proxy', 'system:node-proxier'),
  ])
}

/** Starts all components. `kubeconfig`: file of the administrator. */
export async function startControlPlane(lab: LabContext, kubeconfig: string): Promise<void> {
  startEtcd(lab)
  for (const host of controlPlanes(lab)) startApiServer(lab, host)
  await apiServerReady(lab, kubeconfig)
  startControllers(lab)
}

const ETCD = `http://${ipv4(CONTROL_PLANE)}:2379`

function startEtcd(lab: LabContext): void {
  start(lab, CONTROL_PLANE, 'etcd', lab.binaries.etcd, {
    'data-dir': join(lab.state, 'etcd'),
    // Data loss after a crash does not matter here.
    'unsafe-no-fsync': 'true',
    'listen-client-urls': ETCD,
    'advertise-client-urls': ETCD,
    'listen-peer-urls': 'http://127.0.0.1:2380',
    'log-level': 'warn',
  })
}

/** Starts only an API server; its state is in etcd. */
export function startApiServer(lab: LabContext, host = CONTROL_PLANE): void {
  const { pki } = lab
  start(lab, host, 'apiserver', lab.binaries['kube-apiserver'], {
    'etcd-servers': ETCD,
    'advertise-address': ipv4(host),
    'secure-port': `${API_PORT}`,
    'client-ca-file': pki.cert('ca'),
    'tls-cert-file': pki.cert('apiserver'),
    'tls-private-key-file': pki.key('apiserver'),
    'cert-dir': pki.folder,
    'service-account-issuer': 'https://kubernetes.default.svc',
    'service-account-key-file': pki.key('sa'),
    'service-account-signing-key-file': pki.key('sa'),
    'service-cluster-ip-range': SERVICE_CIDRS,
    'authorization-mode': 'Node,RBAC',
    'allow-privileged': 'true',
    'enable-admission-plugins': 'NodeRestriction',
    // For kubectl exec and logs: the names of the nodes are not in DNS.
    'kubelet-preferred-address-types': 'InternalIP',
    'kubelet-client-certificate': pki.cert('admin'),
    'kubelet-client-key': pki.key('admin'),
    ...(lab.auditsRequests && prepareAudit(lab.state)),
  })
}

export async function apiServerReady(lab: LabContext, kubeconfig: string): Promise<void> {
  const reader = new ApiReader(kubeconfig)
  await until(
    'the API server to be ready',
    () => {
      for (const name of ['etcd', 'apiserver']) {
        if (lab.daemons.pid(name) === undefined)
          throw new Error(`${name}:\n${lab.daemons.tail(name)}`)
        reading(`the log of ${name}`, lab.daemons.tail(name))
      }
      return reader.isReady()
    },
    { timeoutMs: 180_000 },
  )
}

/** Components that connect only to the API server. */
export const CONTROLLERS = ['kcm', 'scheduler'] as const

/** Starts them in the host `cp`. */
export function startControllers(lab: LabContext): void {
  startControllerManager(lab, CONTROL_PLANE)
  start(lab, CONTROL_PLANE, 'scheduler', lab.binaries['kube-scheduler'], {
    kubeconfig: componentKubeconfig(lab, 'scheduler'),
    'leader-elect': 'false',
  })
}

function startControllerManager(lab: LabContext, host: Host): void {
  const { pki } = lab
  start(lab, host, 'kcm', lab.binaries['kube-controller-manager'], {
    kubeconfig: componentKubeconfig(lab, 'kcm', host),
    // topology.ts assigns the networks of the pods.
    'allocate-node-cidrs': 'false',
    'service-cluster-ip-range': SERVICE_CIDRS,
    'service-account-private-key-file': pki.key('sa'),
    'root-ca-file': pki.cert('ca'),
    'use-service-account-credentials': 'true',
    'leader-elect': `${lab.secondControlPlane}`,
    // If a thousand Services are created at once, Kubernetes must not be the bottleneck.
    'kube-api-qps': '500',
    'kube-api-burst': '1000',
    'concurrent-service-endpoint-syncs': '20',
    'flex-volume-plugin-dir': join(lab.state, 'volume-plugins'),
    'cluster-signing-cert-file': pki.cert('ca'),
    'cluster-signing-key-file': pki.key('ca'),
  })
}

/**
 * Restarts both controller managers so that the one on the worker leads. A controller manager that loses its Lease ends
 * itself, so this is necessary after each failure of the worker. `kubeconfig`: file of the administrator.
 */
export async function leadOnWorker(lab: LabContext, kubeconfig: string): Promise<void> {
  const kubectl = [lab.binaries.kubectl, '--kubeconfig', kubeconfig]
  const hosts = controlPlanes(lab).reverse()
  await Promise.all(hosts.map((host) => lab.daemons.stop(processOn(host, 'kcm'))))
  const lease = ['-n', 'kube-system', 'lease', 'kube-controller-manager']
  await must([...kubectl, 'delete', '--ignore-not-found', ...lease])
  for (const host of hosts) {
    startControllerManager(lab, host)
    await until('a leading controller manager', () => must([...kubectl, 'get', ...lease]))
  }
}

/** Port on each node that leads to any API server (api-balancer.ts), if there are two. */
export const BALANCER_PORT = 7443

/**
 * Writes the kubeconfig of a component and returns its path. `server`: host of the API server; default: `cp` or, for
 * the components of nodes, the load balancer of the node if there are two.
 */
export function componentKubeconfig(
  lab: LabContext,
  name: string,
  server: Host | 'balancer' = CONTROL_PLANE,
): string {
  const balanced = server === 'balancer' && lab.secondControlPlane
  const host = server === 'balancer' ? CONTROL_PLANE : server
  const url = balanced ? `https://127.0.0.1:${BALANCER_PORT}` : `https://${ipv4(host)}:${API_PORT}`
  const path = join(lab.state, `${processOn(host, name)}.kubeconfig`)
  lab.pki.writeKubeconfig(path, name, url)
  return path
}

function start(
  lab: LabContext,
  host: Host,
  name: string,
  binary: string,
  flags: Record<string, string>,
): void {
  const args = Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`)
  lab.daemons.start(processOn(host, name), inHost(lab.prefix, host.name, [binary, ...args]))
}
