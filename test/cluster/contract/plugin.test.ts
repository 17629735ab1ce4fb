/** Runs the plugin against a real API server: output, exit codes, required permissions. */
import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { before, test } from 'node:test'
import { parse } from 'yaml'
import { runPlugin } from '../../../src/cli/run.ts'
import { buildPackage } from '../../../tools/plugin.ts'
import { freePorts } from '../../support/lab/network/free-ports.ts'
import { must } from '../../../tools/host/processes.ts'
import { until } from '../../support/lab/timing/until.ts'
import type { ApiServer } from './api-server.ts'
import { NAMESPACE } from './installed-manifest.ts'
import { takeSharedApiServer } from './shared-api-server.ts'
import { NO_TERMINAL, VIEWER, createUser, runPluginAs } from './plugin-users.ts'

const read = (path: string) => readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8')
const LABEL = 'node.kubernetes.io/exclude-from-external-load-balancers'

let api: ApiServer
/** Kubeconfig by user. */
const kubeconfigs: Record<string, string> = {}

before(async () => {
  api = await takeSharedApiServer()
  await api.apply(read('manifests/plugin-rbac.yaml'))
  for (const [user, roles] of [
    ['unprivileged', []],
    ['viewer', VIEWER],
    ['speaker-viewer', [...VIEWER, `${NAMESPACE}/speaker-viewer`]],
    ['drainer', [...VIEWER, 'metallb-system:drainer']],
  ] as const) {
    kubeconfigs[user] = await createUser(api, user, roles)
  }
  await api.apply(read('examples/tutorial/ip-pool.yaml'))
  await api.apply(read('examples/tutorial/advertise.yaml'))
  for (const name of ['w1', 'w2']) {
    await api.apply({ apiVersion: 'v1', kind: 'Node', metadata: { name } })
  }
  await createService('web', '172.18.0.10')
  await writeL2Status('w1', 'web')
})

async function createService(name: string, ip: string): Promise<void> {
  await api.apply({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name, namespace: 'default' },
    spec: { type: 'LoadBalancer', ports: [{ port: 80 }] },
  })
  const status = JSON.stringify({ status: { loadBalancer: { ingress: [{ ip }] } } })
  await api.kubectl('patch', 'service', name, '--subresource=status', '--type=merge', '-p', status)
  await api.apply({
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: { name, namespace: 'default', labels: { 'kubernetes.io/service-name': name } },
    addressType: 'IPv4',
    ports: [{ port: 80 }],
    endpoints: [{ addresses: ['10.0.0.1'], nodeName: 'w1', conditions: { ready: true } }],
  })
}

/** Writes the status of an announced Service, as the speaker of the node does. */
async function writeL2Status(node: string, service: string): Promise<void> {
  const name = `l2-${service}`
  await api.apply({
    apiVersion: 'metallb.io/v1beta1',
    kind: 'ServiceL2Status',
    metadata: {
      name,
      namespace: NAMESPACE,
      labels: {
        'metallb.io/node': node,
        'metallb.io/service-name': service,
        'metallb.io/service-namespace': 'default',
      },
    },
    spec: {},
  })
  const status = { node, serviceName: service, serviceNamespace: 'default', interfaces: [] }
  const target = ['-n', NAMESPACE, 'servicel2status', name, '--subresource=status', '--type=merge']
  await api.kubectl('patch', ...target, '-p', JSON.stringify({ status }))
}

const READ_ONLY_COMMANDS = [
  ['status'],
  ['where', 'web'],
  ['explain', 'web'],
  ['pools'],
  ['members'],
  ['doctor'],
]

/** `user`: a created user, or a path to a kubeconfig. */
const plugin = (user: string, ...argv: string[]) => runPluginAs(kubeconfigs[user] ?? user, ...argv)

test('plugin: pools prints a table, JSON or YAML', async () => {
  const table = await plugin('viewer', 'pools', 'ipaddresspool.metallb.io/ip-pool')
  assert.match(table.out, /ip-pool .*172\.18\.0\.10-172\.18\.0\.30/)
  assert.match(table.out, /172\.18\.0\.10 +ip-pool +default\/web +w1/)
  assert.equal(table.exit, 0, table.err)
  const { out } = await plugin('viewer', 'pools', '-o', 'json')
  const data = JSON.parse(out) as object
  const ipv4 = { used: 1, retained: 0, free: 20, total: 21 }
  assert.partialDeepStrictEqual(data, { pools: [{ ipv4 }] })
  assert.deepEqual(parse((await plugin('viewer', 'pools', '-o', 'yaml')).out), data)
})

for (const argv of READ_ONLY_COMMANDS) {
  test(`plugin: ${argv.join(' ')} works for a viewer, and reports missing speaker views`, async () => {
    const { exit, out, err } = await plugin('viewer', ...argv)
    assert.ok(exit === 0 || exit === 1, err)
    for (const line of `${out}\n${err}`.split('\n')) {
      if (/no permission/.test(line)) assert.match(line, /portforward|create ipaddresspools/)
    }
  })
}

for (const argv of READ_ONLY_COMMANDS) {
  test(`plugin: ${argv.join(' ')} reads the speaker views with the role speaker-viewer`, async () => {
    const { exit, out, err } = await plugin('speaker-viewer', ...argv)
    assert.ok(exit === 0 || exit === 1, err)
    assert.doesNotMatch(out + err, /no permission to .*portforward/)
  })
}

for (const argv of READ_ONLY_COMMANDS) {
  test(`plugin: ${argv.join(' ')} reports the missing permissions of an unprivileged user`, async () => {
    const { exit, err } = await plugin('unprivileged', ...argv)
    assert.equal(exit, 3, err)
    assert.match(err, /no permission to list services in all namespaces/)
    assert.match(err, /plugin-rbac\.yaml/)
  })
}

test('plugin: explain and where work for a user who may only read one namespace', async () => {
  const resources = '--resource=services,events,endpointslices.discovery.k8s.io'
  await api.kubectl('create', 'role', 'reader', '--verb=get,list', resources)
  const developer = await createUser(api, 'developer', ['default/reader'])
  // The authorizer of the API server learns of a new role a moment later.
  const as = '--as=system:serviceaccount:default:developer'
  await until('the role', () => api.kubectl('auth', 'can-i', 'list', 'services', as))
  const explanation = await plugin(developer, 'explain', 'svc/web')
  assert.equal(explanation.exit, 0, explanation.err)
  assert.match(explanation.out, /^ok +endpoints +1 of 1 ready/m)
  assert.match((await plugin(developer, 'where', '172.18.0.10')).out, /^services +default\/web$/m)
  assert.equal((await plugin(developer, 'status')).exit, 3)
})

test('plugin: an unreachable API server ends with exit code 3', async () => {
  const [port] = await freePorts(1)
  const path = `${api.kubeconfig}-nowhere`
  const text = readFileSync(api.kubeconfig, 'utf8')
  writeFileSync(path, text.replace(/https:\/\/127\.0\.0\.1:\d+/, `https://127.0.0.1:${port}`))
  const { exit, err } = await plugin(path, 'pools')
  assert.equal(exit, 3, err)
  assert.match(err, /cannot reach the API server: .*ECONNREFUSED/)
})

test('plugin: invalid credentials end with exit code 3', async () => {
  const path = `${api.kubeconfig}-invalid`
  writeFileSync(path, api.configOf('nonsense').exportConfig())
  const { exit, err } = await plugin(path, 'pools')
  assert.equal(exit, 3, err)
  assert.match(err, /^Unauthorized \(401\): refresh the credentials/)
})

test('plugin: a usage error lists all problems', async () => {
  const { exit, err } = await plugin('viewer', 'were', '--wide')
  assert.equal(exit, 2)
  assert.match(err, /unknown command "were", did you mean where\?/)
  assert.match(err, /unknown flag --wide/)
  assert.equal((await plugin('viewer', 'where')).exit, 2)
  assert.equal((await plugin('drainer', 'drain', 'nowhere')).exit, 2)
  assert.equal((await plugin('viewer', 'pools', '--context', 'nowhere')).exit, 2)
})

test('plugin: help, version and completion need no cluster', async () => {
  const { exit, out } = await plugin('/nowhere', '--help')
  assert.equal(exit, 0)
  assert.match(out, /drain NODE/)
  assert.match((await plugin('/nowhere', 'drain', '--help')).out, /--force/)
  assert.match((await plugin('/nowhere', 'completion', 'bash')).out, /complete -o default/)
})

test('plugin: completion reads names from the cluster', async () => {
  const complete = async (...words: string[]) => {
    let out = ''
    const flags = ['--kubeconfig', kubeconfigs['viewer'] ?? '']
    await runPlugin(['__complete', ...flags, ...words], {
      ...NO_TERMINAL,
      writeOutput: (text) => (out += text),
    })
    return out
  }
  assert.equal(await complete('where', 'w'), 'web\t172.18.0.10\n:4\n')
  assert.equal(await complete('where', 'default/'), 'default/web\t172.18.0.10\n:4\n')
  assert.equal(await complete('drain', ''), 'w1\nw2\n:4\n')
  assert.equal(await complete('pools', ''), 'ip-pool\n:4\n')
})

const labelOf = async (node: string) =>
  api.kubectl(
    'get',
    'node',
    node,
    '-o',
    `jsonpath={.metadata.labels.${LABEL.replaceAll('.', '\\.')}}`,
  )

/** Runs `work` while the node has a ready speaker, which can take addresses over. */
async function withSpeakerOn(nodeName: string, work: () => Promise<void>): Promise<void> {
  const pod = ['-n', NAMESPACE, 'pod', 'speaker-other'] as const
  await api.apply({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name: 'speaker-other',
      namespace: NAMESPACE,
      labels: { app: 'metallb', component: 'speaker' },
    },
    spec: {
      nodeName,
      serviceAccountName: 'speaker',
      containers: [{ name: 'speaker', image: 'x' }],
    },
  })
  const status = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] }
  await api.kubectl('patch', ...pod, '--subresource=status', '-p', JSON.stringify({ status }))
  try {
    await work()
  } finally {
    await api.kubectl('delete', ...pod, '--force')
  }
}

test('plugin: drain labels the node and waits until it announces nothing; undrain removes the label', () =>
  withSpeakerOn('w2', async () => {
    const plan = await plugin('drainer', 'drain', 'w1', '--dry-run')
    assert.match(plan.out, /default\/web +172\.18\.0\.10/)
    assert.equal(await labelOf('w1'), '')
    const drained = plugin('drainer', 'drain', 'w1', '-o', 'json')
    await until('the label', async () => (await labelOf('w1')) === 'bellwether-drain')
    // As the speaker does after the handover.
    await api.kubectl('-n', NAMESPACE, 'delete', 'servicel2status', 'l2-web')
    const { exit, out, err } = await drained
    assert.equal(exit, 0, err)
    assert.equal((JSON.parse(out) as { drained: boolean }).drained, true, out)
    const undrained = await plugin('drainer', 'undrain', 'w1')
    assert.equal(undrained.exit, 0, undrained.out + undrained.err)
    assert.equal(await labelOf('w1'), '')
    await writeL2Status('w1', 'web')
  }))

test('plugin: a drain that times out lists the remaining Services, and the node stays excluded', () =>
  withSpeakerOn('w2', async () => {
    const { exit, out, err } = await plugin('drainer', 'drain', 'w1', '--timeout', '1s')
    assert.equal(exit, 1, out + err)
    assert.match(out, /default\/web/)
    assert.equal(await labelOf('w1'), 'bellwether-drain')
    await plugin('drainer', 'undrain', 'w1')
  }))

test('plugin: drain changes nothing if no other node is eligible', async () => {
  const patch = JSON.stringify({ spec: { externalTrafficPolicy: 'Local' } })
  await api.kubectl('patch', 'service', 'web', '-p', patch)
  const { exit, out, err } = await plugin('drainer', 'drain', 'node/w1')
  assert.equal(exit, 1, out + err)
  assert.match(out, /default\/web .*no eligible node has a live speaker/)
  assert.equal(await labelOf('w1'), '')
  await api.kubectl('patch', 'service', 'web', '-p', '{"spec":{"externalTrafficPolicy":"Cluster"}}')
})

test('plugin: undrain keeps the label of another tool', async () => {
  await api.kubectl('label', 'node', 'w2', `${LABEL}=mine`)
  const { exit, out, err } = await plugin('drainer', 'undrain', 'w2')
  assert.equal(exit, 1, out + err)
  assert.match(out, /kubectl label node w2/)
  assert.equal(await labelOf('w2'), 'mine')
  await api.kubectl('label', 'node', 'w2', `${LABEL}-`)
})

test('plugin: drain reports the missing permission of a viewer', async () => {
  const { exit, err } = await plugin('viewer', 'drain', 'w2')
  assert.equal(exit, 3, err)
  assert.match(err, /no permission to patch nodes/)
})

test('plugin: doctor recognizes the CRDs of this release', async () => {
  const { out } = await plugin('viewer', 'doctor', '-o', 'json')
  const { checks } = JSON.parse(out) as {
    checks: { name: string; status: string; text: string }[]
  }
  const crds = checks.filter(({ name }) => name === 'CRDs')
  assert.deepEqual(
    crds.map(({ status }) => status),
    ['ok'],
    crds[0]?.text,
  )
})

test('plugin: doctor finds a deleted ClusterRoleBinding of the controller', async () => {
  const name = 'controller-doctor'
  await api.apply({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, namespace: NAMESPACE, labels: { app: 'metallb', component: 'controller' } },
    spec: { serviceAccountName: 'controller', containers: [{ name, image: 'none' }] },
  })
  const readCheck = async () => {
    const { out } = await plugin('viewer', 'doctor', '-o', 'json')
    const { checks } = JSON.parse(out) as { checks: { name: string; text: string }[] }
    return checks.find((it) => it.name === 'permissions')?.text
  }
  try {
    assert.equal(await readCheck(), 'controller and speakers have theirs')
    await api.kubectl('delete', 'clusterrolebinding', 'metallb-system:controller')
    const missing = 'missing: controller: update services/status'
    await until('the missing permission', async () => (await readCheck()) === missing)
  } finally {
    await api.apply(read('manifests/parts/10-rbac.yaml'))
    await api.kubectl('delete', 'pod', name, '-n', NAMESPACE, '--grace-period=0', '--force')
  }
})

test('plugin: the built file runs without its package', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'bellwether-plugin-'))
  try {
    await buildPackage(folder)
    const manifest = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as {
      bin: Record<string, string>
    }
    assert.deepEqual(Object.keys(manifest.bin), [
      'kubectl-bellwether',
      'kubectl_complete-bellwether',
    ])
    // As docs/plugin.md installs them: two files in the PATH.
    const path = join(folder, 'bin')
    mkdirSync(path)
    for (const file of Object.values(manifest.bin)) renameSync(join(folder, file), join(path, file))
    rmSync(join(folder, 'package.json'))
    const env = {
      ...process.env,
      PATH: `${path}:${dirname(process.execPath)}:${process.env['PATH'] ?? ''}`,
      KUBECONFIG: kubeconfigs['viewer'],
      NO_COLOR: undefined,
    }
    const out = await must(['kubectl-bellwether', 'pools'], { env })
    assert.match(out, /172\.18\.0\.10 +ip-pool +default\/web/)
    assert.doesNotMatch(out, /\u001b/)
    assert.equal(await must(['kubectl_complete-bellwether', 'pools', ''], { env }), 'ip-pool\n:4\n')
  } finally {
    rmSync(folder, { recursive: true })
  }
})

test('plugin: npm installs the package', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'bellwether-plugin-'))
  try {
    const source = join(folder, 'package')
    await buildPackage(source)
    await must(['npm', 'install', '--global', '--offline', '--prefix', folder, source])
    const out = await must([join(folder, 'bin/kubectl-bellwether'), 'pools'], {
      env: { KUBECONFIG: kubeconfigs['viewer'] },
    })
    assert.match(out, /172\.18\.0\.10 +ip-pool +default\/web/)
  } finally {
    rmSync(folder, { recursive: true })
  }
})
