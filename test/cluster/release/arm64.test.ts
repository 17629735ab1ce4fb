/** Runs the arm64 image of a release: its controller assigns an address, its speaker answers ARP for it. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { after, before, test } from 'node:test'
import { ApiServer } from '../contract/api-server.ts'
import { binaries } from '../../support/lab/software/binaries.ts'
import { NAMESPACE, poolYaml } from '../../support/lab/product/bellwether.ts'
import { must } from '../../../tools/host/processes.ts'
import { until } from '../../support/lab/timing/until.ts'
import { enterPrivateNetwork } from '../monitoring/private-network.ts'
import { Arm64Machine, HOST_IP, MACHINE_IP, MACHINE_MAC } from './arm64-machine.ts'
import { Published } from './published.ts'

/** The machine needs minutes for what takes seconds elsewhere. */
const slow = { timeoutMs: 15 * 60_000, everyMs: 1000 }
const NODE = 'arm'
const machine = new Arm64Machine()
let api: ApiServer

before(async () => {
  await binaries()
  const published = await Published.open()
  try {
    await published.withArm64Files((folder) => machine.prepare(folder))
  } finally {
    await published.stop()
  }
  enterPrivateNetwork()
  await must(['ip', 'link', 'set', 'lo', 'up'])
  api = await ApiServer.start('--bind-address=0.0.0.0', `--advertise-address=${HOST_IP}`)
  await install()
})
after(async () => {
  await machine.stop()
  await api.stop()
})

/** Applies the manifest, and starts its programs in the machine. */
async function install(): Promise<void> {
  await api.apply(
    readFileSync(new URL('../../../manifests/bellwether.yaml', import.meta.url), 'utf8'),
  )
  await until('the kinds to be served', () => api.kubectl('get', 'ipaddresspools', '-A'))
  await api.apply({ apiVersion: 'v1', kind: 'Node', metadata: { name: NODE } })
  const files = new Map<string, string>()
  for (const component of ['controller', 'speaker']) {
    await createPod(component)
    const kubeconfig = readFileSync(await api.kubeconfigOf(component, NAMESPACE), 'utf8')
    files.set(`${component}.kubeconfig`, kubeconfig.replaceAll('127.0.0.1', HOST_IP))
  }
  const flags = {
    controller: ['--webhook-mode=disabled', '--port=0', '--health-probe-port=17473'],
    speaker: [
      `--node-name=${NODE}`,
      `--ml-bindaddr=${MACHINE_IP}`,
      '--ml-labels=app=metallb,component=speaker',
    ],
  }
  const programs = Object.entries(flags).map(([component, own]) => {
    const common = [`--namespace=${NAMESPACE}`, `--pod-name=${component}`]
    const command = ['/usr/local/bin/node', `/app/${component}.js`, ...common, ...own].join(' ')
    return `KUBECONFIG=/${component}.kubeconfig ${command}`
  })
  await machine.start(files, programs)
}

/** Creates the pod as the kubelet would. */
async function createPod(component: string): Promise<void> {
  await api.apply({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: component, namespace: NAMESPACE, labels: { app: 'metallb', component } },
    spec: {
      nodeName: NODE,
      serviceAccountName: component,
      hostNetwork: true,
      containers: [{ name: component, image: 'none' }],
    },
  })
  const ip = MACHINE_IP
  const status = { phase: 'Running', podIP: ip, podIPs: [{ ip }], hostIP: ip }
  const patch = ['--subresource=status', '--type=merge', '-p', JSON.stringify({ status })]
  await api.kubectl('patch', 'pod', component, '-n', NAMESPACE, ...patch)
}

test('release/arm64: the controller assigns an address, and the speaker answers ARP for it', async (t) => {
  await api.apply(poolYaml('first', ['10.0.2.64/28']))
  await api.apply({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'web', namespace: 'default' },
    spec: { type: 'LoadBalancer', ports: [{ port: 80 }] },
  })
  await api.apply({
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: {
      name: 'web-1',
      namespace: 'default',
      labels: { 'kubernetes.io/service-name': 'web' },
    },
    addressType: 'IPv4',
    ports: [{ port: 80 }],
    endpoints: [{ addresses: ['10.1.0.1'], nodeName: NODE, conditions: { ready: true } }],
  })
  const startedAt = performance.now()
  try {
    const get = ['get', 'svc', 'web', '-o', 'jsonpath={.status.loadBalancer.ingress[0].ip}']
    const ip = await until('an address', async () => (await api.kubectl(...get)) || false, slow)
    const arping = ['arping', '-c', '1', '-w', '5', '-i', 'tap0', ip]
    const reply = await until('a reply to ARP', () => must(arping), slow)
    assert.match(reply, new RegExp(MACHINE_MAC, 'i'))
    t.diagnostic(
      `an answered address after ${((performance.now() - startedAt) / 1000).toFixed()} s`,
    )
  } catch (error) {
    throw new Error(`console of the machine:\n${machine.console.slice(-5000)}`, { cause: error })
  }
  assert.match(machine.console, /Linux .* aarch64/)
})
