/** Starts the daemons of a worker node: containerd, kubelet and kube-proxy. */
import { existsSync, mkdirSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { cgroupPath, createCgroup } from './cgroups.ts'
import type { LabContext } from './context.ts'
import { startApiBalancer } from './api-balancer.ts'
import { componentKubeconfig } from './control-plane.ts'
import { cniConfig, containerdConfig, kubeProxyConfig, kubeletConfig } from './node-config.ts'
import { must, run } from '../../../../tools/host/processes.ts'
import { inHost, ipv4, ipv6 } from '../network/topology.ts'
import type { Host } from '../network/topology.ts'
import { until } from '../timing/until.ts'
import { isolateKubelet } from './kubelet-mounts.ts'

export const nodeFolder = (state: string, node: string): string => join(state, node)
export const containerdSocket = (state: string, node: string): string =>
  join(nodeFolder(state, node), 'containerd.sock')

/** Starts containerd and waits until it answers. */
export async function startContainerd(lab: LabContext, node: Host): Promise<void> {
  const folder = nodeFolder(lab.state, node.name)
  mkdirSync(join(folder, 'cni'), { recursive: true })
  cniConfig(lab, node)
  const config = containerdConfig(lab, node)
  const argv = inHost(lab.prefix, node.name, ['containerd', '--config', config])
  lab.daemons.start(`containerd-${node.name}`, argv)
  const command = ctr(lab.state, node.name, 'version')
  await until(`containerd of ${node.name}`, async () => {
    if ((await run(command)).code === 0) return true
    throw new Error(lab.daemons.tail(`containerd-${node.name}`))
  })
}

/** Starts kubelet and kube-proxy, without waiting until the node is ready. */
export async function startKubelet(lab: LabContext, node: Host): Promise<void> {
  const { name } = node
  if (lab.secondControlPlane) startApiBalancer(lab, node)
  createCgroup(cgroupPath(lab.prefix, name))
  await lab.pki.issue(name, `system:node:${name}`, 'system:nodes', `IP:${ipv4(node)},DNS:${name}`)
  const flags = {
    config: kubeletConfig(lab, node),
    kubeconfig: componentKubeconfig(lab, name, 'balancer'),
    'hostname-override': name,
    'node-ip': `${ipv4(node)},${ipv6(node)}`,
    'root-dir': join(nodeFolder(lab.state, name), 'kubelet'),
    'cert-dir': join(nodeFolder(lab.state, name), 'certs'),
  }
  const args = Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`)
  const start = (daemon: string, argv: string[], env?: Readonly<Record<string, string>>) =>
    lab.daemons.start(`${daemon}-${name}`, inHost(lab.prefix, name, argv), env)
  // Both are restarted like services. kube-proxy ends when its configuration changes.
  const restarting = ['sh', '-c', 'until "$@"; do sleep 1; done', 'sh']
  const isolated = await isolateKubelet(flags['root-dir'])
  start('kubelet', [...isolated, ...restarting, lab.binaries.kubelet, ...args])
  const proxy = [lab.binaries['kube-proxy'], `--config=${kubeProxyConfig(lab, node)}`]
  start('proxy', [...restarting, ...proxy], legacyIptables(nodeFolder(lab.state, name)))
}

/**
 * Returns an environment with the old `iptables`. The one that translates to nftables needs minutes for each update of
 * kube-proxy's rules with thousands of Services.
 */
function legacyIptables(folder: string): Readonly<Record<string, string>> {
  const programs = join(folder, 'iptables')
  mkdirSync(programs, { recursive: true })
  for (const family of ['iptables', 'ip6tables']) {
    for (const suffix of ['', '-save', '-restore']) {
      const link = join(programs, `${family}${suffix}`)
      if (!existsSync(link)) symlinkSync('/usr/sbin/xtables-legacy-multi', link)
    }
  }
  return {
    PATH: `${programs}:${process.env['PATH'] ?? ''}`,
    // The nodes share the file system of the machine.
    XTABLES_LOCKFILE: join(folder, 'xtables.lock'),
  }
}

/** Returns a command line of `ctr` for the containers of a node. */
export const ctr = (state: string, node: string, ...args: string[]): string[] => [
  'ctr',
  '--address',
  containerdSocket(state, node),
  '--namespace',
  'k8s.io',
  ...args,
]

/** Loads an image into the containerd of a node. `tar`: a docker-archive. */
export async function importImage(state: string, node: string, tar: string): Promise<void> {
  await must(ctr(state, node, 'images', 'import', tar))
}

/** Returns the pid of the first process of a running container, in the root pid namespace. */
export async function containerPid(
  state: string,
  node: string,
  pod: { readonly name: string; readonly namespace?: string; readonly container: string },
): Promise<number> {
  const labels = {
    'io.kubernetes.pod.name': pod.name,
    'io.kubernetes.container.name': pod.container,
    ...(pod.namespace === undefined ? {} : { 'io.kubernetes.pod.namespace': pod.namespace }),
  }
  const filter = Object.entries(labels).map(([label, value]) => `labels."${label}"==${value}`)
  const ids = await must(ctr(state, node, 'containers', 'list', '--quiet', filter.join(',')))
  const tasks = await must(ctr(state, node, 'tasks', 'list'))
  for (const id of ids.trim().split('\n')) {
    const pid = new RegExp(`^${id}\\s+(\\d+)\\s+RUNNING`, 'm').exec(tasks)?.[1]
    if (id !== '' && pid !== undefined) return Number(pid)
  }
  throw new Error(`no running container ${pod.container} of pod ${pod.name} on ${node}`)
}
